import KubernetesAPI
import KubernetesClient
import OperatorRendering

/// Determines whether the namespace admits the default priority class and CPU request of each workload.
///
/// The operator cannot inspect quota or admission rules, so this type creates a sample Pod as a dry
/// run. It does so before the first Pod is created, and again whenever Pods are missing. A rejection is recorded in an
/// annotation on the workload.
struct PriorityClassResolver: Sendable {
  let objects: OwnedObjects
  let client: APIClient
  let namespace: String

  /// Sets `input.priorityAdmissions` to the default priority settings that the namespace admits for each workload.
  ///
  /// - Parameter running: The DaemonSet of the running speakers, which may belong to a previous installation.
  func resolve(_ input: inout RenderingInput, runningSpeakers running: DaemonSet?) async throws {
    for component in LiveWorkload.components(of: input.backend) {
      let live =
        try component == ComponentName.speaker
        ? running.map { LiveWorkload($0) } : objects.workload(component, namespace: namespace)
      let admission = try await probeAdmission(of: component, live: live, input: input)
      input.priorityAdmissions[component] = admission
    }
  }

  /// The API server's error message for each component whose default priority class was rejected.
  var rejections: [String: String] {
    var messages: [String: String] = [:]
    for component in [ComponentName.speaker, ComponentName.controller] {
      let workload = try? objects.workload(component, namespace: namespace)
      if case .classRejected(let message)? = workload?.priorityAdmission {
        messages[component] = message
      }
    }
    return messages
  }

  private func probeAdmission(
    of component: String, live: LiveWorkload?, input: RenderingInput
  ) async throws -> PriorityAdmission {
    var current = live?.priorityAdmission ?? .unknown
    if case .classRejected = current {
      guard input.configuredPriorityClass(of: component) != nil else { return current }
      current = .unknown
    }
    if current != .unknown, live?.hasAllPods == true { return current }

    func samplePod(for admission: PriorityAdmission) -> Pod {
      var input = input
      input.priorityAdmissions[component] = admission
      return Workloads.dryRunPod(of: component, input)
    }
    // Try the default priority class and CPU request first, unless they were already rejected. Then try omitting them.
    let best = current == .unknown ? .admitted : current
    let fallbacks: [(String) -> PriorityAdmission] = [
      PriorityAdmission.requestRejected, PriorityAdmission.classRejected,
    ]
    var pod = samplePod(for: best)
    guard fallbacks.contains(where: { samplePod(for: $0("")) != pod }),
      let error = try await client.dryRun(pod: pod.jsonValue())
    else { return best }
    guard !error.isPodCreationForbidden else { return current }
    for fallback in fallbacks where !error.isTransient {
      let reduced = samplePod(for: fallback(""))
      guard reduced != pod else { continue }
      if try await client.dryRun(pod: reduced.jsonValue()) == nil {
        // Repeat the rejected dry run, in case it failed for an unrelated reason that has since been fixed.
        guard let repeated = try await client.dryRun(pod: pod.jsonValue()), !repeated.isTransient
        else { break }
        return fallback(repeated.message)
      }
      pod = reduced
    }
    // It is unclear whether the defaults caused the rejection. Leave workloads with existing Pods unchanged to avoid a
    // needless restart. New workloads get the defaults now, so that their Pods need no restart later.
    return (live?.createdCount ?? 0) > 0 ? current : best
  }
}
