import KubernetesAPI
import OperatorRendering

extension ReconcileSnapshot {
  /// The API server's error message for each component whose default priority class was rejected.
  var priorityClassRejections: [String: String] {
    var messages: [String: String] = [:]
    for component in [ComponentName.speaker, ComponentName.controller] {
      if case .classRejected(let message)? = workload(component)?.priorityAdmission {
        messages[component] = message
      }
    }
    return messages
  }

  /// Returns whether the namespace admits the default priority class and resource requests of a workload.
  ///
  /// The operator cannot inspect quota or admission rules, so it creates a sample Pod as a dry run. It does so before
  /// the first Pod is created, and again whenever Pods are missing. A rejection is recorded in an annotation on the
  /// workload.
  func priorityAdmission(
    of component: String, live: LiveWorkload?, input: RenderingInput,
    in cluster: any InstallationCluster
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
    // Try the default priority class and resource requests first, unless they were already rejected. Then try omitting them.
    let best = current == .unknown ? .admitted : current
    let fallbacks: [(String) -> PriorityAdmission] = [
      PriorityAdmission.requestRejected, PriorityAdmission.classRejected,
    ]
    var pod = samplePod(for: best)
    guard fallbacks.contains(where: { samplePod(for: $0("")) != pod }),
      let error = try await cluster.rejection(ofPod: pod.jsonValue())
    else { return best }
    guard !error.isRBACDenied else { return current }
    for fallback in fallbacks where !error.isTransient {
      let reduced = samplePod(for: fallback(""))
      guard reduced != pod else { continue }
      if try await cluster.rejection(ofPod: reduced.jsonValue()) == nil {
        // Repeat the rejected dry run, in case it failed for an unrelated reason that has since been fixed.
        guard let repeated = try await cluster.rejection(ofPod: pod.jsonValue()),
          !repeated.isTransient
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
