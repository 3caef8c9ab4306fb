import KubernetesAPI

/// Whether the latest version of the workloads has been rolled out.
enum Readiness: Sendable, Hashable {
  case ready
  /// The rollout is in progress. The value is a user-facing description of what is missing.
  case waiting(String)
  /// Everything is ready, but there is no node for a DaemonSet.
  case withoutNodes

  /// Whether the latest version of every workload runs on all matching nodes.
  var isSettled: Bool {
    switch self {
    case .ready, .withoutNodes: true
    case .waiting: false
    }
  }

  /// Returns the readiness with descriptions of further steps that have not finished.
  func waiting(for steps: [String]) -> Readiness {
    guard !steps.isEmpty else { return self }
    var all = steps
    if case .waiting(let workloads) = self { all.append(workloads) }
    return .waiting(all.joined(separator: "; "))
  }

  /// A workload with its live object; `nil` if that does not exist yet.
  enum Workload: Sendable, Hashable {
    case deployment(String, Deployment?)
    case daemonSet(String, DaemonSet?)
  }

  /// Combines the readiness of the workloads, all of which must be ready.
  init(_ workloads: [Workload]) {
    let waiting = workloads.compactMap(\.awaited)
    self =
      !waiting.isEmpty
      ? .waiting(waiting.joined(separator: "; "))
      : workloads.contains(where: \.isWithoutNodes) ? .withoutNodes : .ready
  }
}

extension Readiness.Workload {
  /// A user-facing description of what the workload is waiting for, or nil once it is ready.
  fileprivate var awaited: String? {
    let (what, reason) =
      switch self {
      case .deployment(let name, let object): ("Deployment \(name)", Self.reason(object))
      case .daemonSet(let name, let object): ("DaemonSet \(name)", Self.reason(object))
      }
    return reason.map { what + $0 }
  }

  fileprivate var isWithoutNodes: Bool {
    guard case .daemonSet(_, let object) = self else { return false }
    return object?.status?.desiredNumberScheduled == 0
  }

  private static let absent = " does not exist yet"
  private static let outdated = ": waiting for the spec update to be observed"

  private static func reason(_ deployment: Deployment?) -> String? {
    guard let deployment else { return absent }
    guard let status = deployment.status,
      status.observedGeneration == deployment.metadata.generation
    else { return outdated }
    let wanted = deployment.spec?.replicas ?? 1
    let (ready, updated) = (status.readyReplicas ?? 0, status.updatedReplicas ?? 0)
    if ready == wanted, updated == wanted { return nil }
    return ": \(ready)/\(wanted) Pods ready, \(updated) up to date"
  }

  private static func reason(_ daemonSet: DaemonSet?) -> String? {
    guard let daemonSet else { return absent }
    guard let status = daemonSet.status,
      status.observedGeneration == daemonSet.metadata.generation
    else { return outdated }
    let wanted = status.desiredNumberScheduled
    let updated = status.updatedNumberScheduled ?? 0
    if status.currentNumberScheduled == wanted, status.numberReady == wanted, updated == wanted {
      return nil
    }
    return """
      : \(status.numberReady)/\(wanted) Pods ready, \(updated) up to date, \
      \(status.currentNumberScheduled) scheduled
      """
  }
}
