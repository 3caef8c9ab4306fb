import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Determines which optional capabilities the speakers get.
///
/// A DaemonSet deletes a Pod before it creates the replacement, so a rejected template would leave a node without a
/// speaker. The operator therefore tests the DaemonSet and one of its Pods with dry runs before it applies them.
extension Reconciliation {
  /// Returns the capabilities to render the speakers without, and the reasons.
  ///
  /// - Parameter rendered: The objects for `input`, which has no rejections yet.
  func capabilityRejections(
    for input: RenderingInput, rendered: [RenderedObject], runningSpeakers running: DaemonSet?
  ) async throws -> CapabilityRejections {
    let optional = input.optionalCapabilities
    guard !optional.isEmpty, let desired = speakers(in: rendered) else { return [:] }
    let live = running.map { LiveWorkload($0) }
    if isUpToDate(desired), live?.hasAllPods == true { return [:] }
    // OpenShift admits a capability only if the SCC allows it. A failure is reported when all objects are applied.
    if let scc = rendered.first(where: { ObjectKey($0) == sccKey }) { try? await apply(scc) }

    let recorded = (live?.capabilityRejections ?? [:]).filter { optional.contains($0.key) }
    let admittedSince = exchange(&history.capabilitiesAdmittedSince, with: [:])
    var rejections: CapabilityRejections = [:]
    if let error = try await rejection(of: desired, replacing: live) {
      let all = Dictionary(uniqueKeysWithValues: optional.map { ($0, error.message) })
      guard !error.isTransient, let causes = try await narrow(all, for: input, replacing: live)
      else { return recorded.merging(precautions(among: all, for: live)) { first, _ in first } }
      rejections = causes
    }
    for (capability, message) in recorded {
      if rejections[capability] == nil {
        let since = admittedSince[capability] ?? snapshot.now
        history.capabilitiesAdmittedSince[capability] = since
        // A policy webhook that fails open admits everything while it is down.
        if snapshot.now - since >= pollInterval * 30 { continue }
      }
      // Keep the first message, because a message that differs for each request would cause endless writes.
      rejections[capability] = message
    }
    return rejections
  }

  /// Starts without all the suspected capabilities, and adds them back one at a time.
  ///
  /// - Returns: The capabilities that are rejected, or `nil` if the dry runs fail for another reason.
  private func narrow(
    _ suspects: CapabilityRejections, for input: RenderingInput, replacing live: LiveWorkload?
  ) async throws -> CapabilityRejections? {
    func dryRun(without rejections: CapabilityRejections) async throws -> KubernetesError? {
      var reduced = input
      reduced.capabilityRejections = rejections
      guard let daemonSet = speakers(in: try Workloads.render(reduced)) else { return nil }
      return try await rejection(of: daemonSet, replacing: live)
    }
    guard try await dryRun(without: suspects) == nil else { return nil }
    var rejections = suspects
    for capability in input.optionalCapabilities {
      rejections[capability] = nil
      guard let error = try await dryRun(without: rejections) else { continue }
      if error.isTransient { return nil }
      rejections[capability] = error.message
    }
    return rejections
  }

  /// Returns the capabilities to withhold while it is unclear whether they cause a rejection.
  ///
  /// Speakers that run without a capability are not put at risk. New speakers get all capabilities, so that they need no
  /// restart later, unless none of their Pods gets created.
  private func precautions(among suspects: CapabilityRejections, for live: LiveWorkload?)
    -> CapabilityRejections
  {
    guard let live else { return [:] }
    guard live.createdCount > 0 else {
      let age = live.metadata.creationTimestamp.map(snapshot.wallClock.duration(since:)) ?? .zero
      return !live.hasAllPods && age >= .seconds(30) ? suspects : [:]
    }
    let granted = live.template?.spec.container(of: .speaker)?.securityContext?.capabilities?.add
    return suspects.filter { granted?.contains($0.key.rawValue) != true }
  }

  private func speakers(in rendered: [RenderedObject]) -> RenderedObject? {
    rendered.first { ObjectKey($0) == snapshot.key(DaemonSet.resource, ComponentName.speaker) }
  }

  /// Returns the error with which the API server rejects a DaemonSet or its Pods, or `nil` if it admits both.
  private func rejection(of daemonSet: RenderedObject, replacing live: LiveWorkload?) async throws
    -> KubernetesError?
  {
    let pod = try daemonSet.value.samplePod(
      of: ObjectKey(daemonSet), uid: live?.metadata.uid ?? "sample")
    let error = try await cluster.rejection {
      try await cluster.admit(daemonSet)
      if let pod { try await cluster.admit(pod: pod) }
    }
    // The API server checks quotas last, and a quota need not have room for an additional Pod.
    return error?.serverMessage.reportsExceededQuota == true ? nil : error
  }
}
