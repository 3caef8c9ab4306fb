import KubernetesAPI
import MetalLBAPI

/// Whether the latest version of the workloads has been rolled out.
package enum RolloutState: Sendable, Hashable {
  case ready
  /// The rollout is in progress. The value is a user-facing description of what is missing.
  case waiting(String)
  /// The rollout has finished, but no node is eligible to run a DaemonSet's Pods.
  case noMatchingNodes

  /// Whether the latest version of every workload runs on all matching nodes.
  var isRolledOut: Bool {
    switch self {
    case .ready, .noMatchingNodes: true
    case .waiting: false
    }
  }

  /// Returns this state with additional unfinished steps. The result is `waiting` unless `steps` is empty.
  func addingPendingSteps(_ steps: [String]) -> RolloutState {
    guard !steps.isEmpty else { return self }
    var all = steps
    if case .waiting(let workloads) = self { all.append(workloads) }
    return .waiting(all.joined(separator: "; "))
  }

  /// Returns this state with the reasons why the rollout is waiting. Other states are returned unchanged.
  func addingCauses(_ causes: [String]) -> RolloutState {
    guard case .waiting(let workloads) = self else { return self }
    return .waiting(([workloads] + causes).joined(separator: "; "))
  }

  /// A workload's name and its live object, which is `nil` if the workload does not exist yet.
  enum Workload: Sendable, Hashable {
    case deployment(String, Deployment?)
    case daemonSet(String, DaemonSet?)
  }

  /// Creates the combined state of the workloads. The rollout is ready only if all of them are ready.
  init(_ workloads: [Workload]) {
    let waiting = workloads.compactMap(\.pendingDescription)
    self =
      !waiting.isEmpty
      ? .waiting(waiting.joined(separator: "; "))
      : workloads.contains(where: \.hasNoMatchingNodes) ? .noMatchingNodes : .ready
  }
}

extension RolloutState.Workload {
  /// A user-facing description of what the workload is waiting for, or `nil` once it is ready.
  fileprivate var pendingDescription: String? {
    let (subject, reason) =
      switch self {
      case .deployment(let name, let object): ("Deployment \(name)", Self.pendingReason(object))
      case .daemonSet(let name, let object): ("DaemonSet \(name)", Self.pendingReason(object))
      }
    return reason.map { subject + $0 }
  }

  fileprivate var hasNoMatchingNodes: Bool {
    guard case .daemonSet(_, let object) = self else { return false }
    return object?.status?.desiredNumberScheduled == 0
  }

  private static let missingMessage = " does not exist yet"
  private static let notObservedMessage = ": waiting for the spec update to be observed"

  private static func pendingReason(_ deployment: Deployment?) -> String? {
    guard let deployment else { return missingMessage }
    guard let status = deployment.status,
      status.observedGeneration == deployment.metadata.generation
    else { return notObservedMessage }
    let desired = deployment.spec?.replicas ?? 1
    let (ready, updated) = (status.readyReplicas ?? 0, status.updatedReplicas ?? 0)
    // The ready count includes old Pods, which keep running until their replacements are ready.
    let old = (status.replicas ?? 0) - updated
    // The second controller only marks Pods if the first one's node fails.
    let needed =
      PodMarking(controller: deployment) == nil ? desired...desired : min(desired, 1)...desired
    if needed.contains(ready), needed.contains(updated), old <= 0 { return nil }
    return ": \(ready)/\(desired) Pods ready, \(updated) up to date"
      + (old > 0 ? ", \(old) waiting to be replaced" : "")
  }

  private static func pendingReason(_ daemonSet: DaemonSet?) -> String? {
    guard let daemonSet else { return missingMessage }
    guard let status = daemonSet.status,
      status.observedGeneration == daemonSet.metadata.generation
    else { return notObservedMessage }
    let desired = status.desiredNumberScheduled
    let updated = status.updatedNumberScheduled ?? 0
    if status.currentNumberScheduled == desired, status.numberReady == desired, updated == desired {
      return nil
    }
    return """
      : \(status.numberReady)/\(desired) Pods ready, \(updated) up to date, \
      \(status.currentNumberScheduled) scheduled
      """
  }
}
