import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Determines whether the speakers get the NET_ADMIN capability, which their default failover settings need.
///
/// A DaemonSet deletes a Pod before it creates the replacement, so a rejected template would leave a node without a
/// speaker. The operator therefore tests the DaemonSet and one of its Pods with dry runs before it applies them.
extension Reconciliation {
  /// Returns the reason to render the speakers without NET_ADMIN, or `nil` to render them with it.
  ///
  /// - Parameter rendered: The objects for `input`, which has no rejection yet.
  func netAdminRejection(
    for input: RenderingInput, rendered: [RenderedObject], runningSpeakers running: DaemonSet?
  ) async throws -> String? {
    guard input.hasOptionalNetAdmin, let desired = speakers(in: rendered) else { return nil }
    let live = running.map { LiveWorkload($0) }
    if isUpToDate(desired), live?.hasAllPods == true { return nil }
    // OpenShift admits the capability only if the SCC allows it. A failure is reported when all objects are applied.
    if let scc = rendered.first(where: { ObjectKey($0) == sccKey }) { try? await apply(scc) }

    let error = try await rejection(of: desired, replacing: live)
    let admittedSince = exchange(&history.netAdminAdmittedSince, with: nil) ?? snapshot.now
    // Keep the first message, because a message that differs for each request would cause endless writes.
    if let recorded = live?.netAdminRejection {
      guard error == nil else { return recorded }
      history.netAdminAdmittedSince = admittedSince
      // A policy webhook that fails open admits everything while it is down.
      return snapshot.now - admittedSince < pollInterval * 30 ? recorded : nil
    }
    guard let error else { return nil }
    var reduced = input
    reduced.netAdminRejection = error.message
    if !error.isTransient, let fallback = speakers(in: try Workloads.render(reduced)),
      try await rejection(of: fallback, replacing: live) == nil
    {
      // Repeat the first dry run, in case it failed for an unrelated reason that has since been fixed.
      guard let repeated = try await rejection(of: desired, replacing: live) else { return nil }
      if !repeated.isTransient { return repeated.message }
    }
    // It is unclear whether the capability is the cause. Do not risk the speakers that run without it. New speakers get
    // it now, so that they need no restart later, unless none of their Pods gets created.
    guard let live else { return nil }
    guard live.createdCount > 0 else {
      let age = live.metadata.creationTimestamp.map(snapshot.wallClock.duration(since:)) ?? .zero
      return !live.hasAllPods && age >= .seconds(30) ? error.message : nil
    }
    let capabilities = live.template?.spec.container(of: .speaker)?.securityContext?.capabilities
    return capabilities?.add?.contains("NET_ADMIN") == true ? nil : error.message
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
