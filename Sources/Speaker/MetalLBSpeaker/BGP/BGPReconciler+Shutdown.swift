import Announcement
import BFDTransport
import BGP
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import Timekeeping

/// Drains the routes and closes the sessions when the speaker shuts down.
extension BGPReconciler {
  /// The timeout for closing all sessions, including the time that routers need to shift traffic to other nodes.
  private static let closeTimeout = Duration.seconds(3)
  /// How long to let routers shift traffic to other nodes before withdrawing routes. This is shorter than
  /// `closeTimeout`.
  private static let drainPeriod = Duration.milliseconds(2500)

  func shutDown(cause: ShutdownCause) async {
    let shutdown: BGPShutdownMode =
      switch cause {
      case .uninstalled: .withdraw
      case .departure(.nodeShutdown): .drain
      case .departure(.restart): await isExpectedBack() ? .restart : await drainSharedRoutes()
      case .departure(.nodeDrain): await drainSharedRoutes()
      }
    await backend.shutDown(shutdown, within: Self.closeTimeout)
    // BFD stops last. Otherwise, some routers drop the routes that they retain for graceful restart.
    await bfdDaemon?.shutDown(.adminDown)
    let announcements = core.read { $0.bgp }
    for service in announcements.announcedServices {
      events.announcementRecorder.updateAnnouncedMetric(
        for: service, from: announcements[service]?.announcement?.addresses ?? [], to: [])
    }
  }

  /// Returns whether the speaker knows that its Pod is being replaced.
  ///
  /// Otherwise, the node may be rebooting, and routers would keep sending traffic to it for the whole restart time. An
  /// unreachable API server and a failed liveness probe are indistinguishable from a reboot, so they also withdraw the
  /// routes until the speaker is back. Upstream's native backend does the same.
  ///
  /// This check applies only to the native backend, because FRR outlives the speaker process.
  private func isExpectedBack() async -> Bool {
    let cached = informers.speakerPods?.all?.first { $0.metadata.name == options.podName }
    if options.bgpType != .native || cached?.metadata.deletionTimestamp != nil { return true }
    let isRunning = try? await time.withTimeout(.seconds(1)) { [pod] in
      try await pod.existsAndIsNotTerminating()
    }
    return isRunning == false
  }

  /// Withdraws the routes that other nodes also announce, and returns a shutdown mode that preserves the remaining
  /// routes.
  private func drainSharedRoutes() async -> BGPShutdownMode {
    let announcements = core.read { $0.bgp }
    guard let view = core.view else { return .restart }
    let announced = announcements.announcedServices
    let shared = announced.filter {
      announcements.policy.isAnnouncedElsewhere(
        core.snapshot(of: $0), cluster: view.cluster)
    }
    guard !shared.isEmpty else { return .restart }
    guard shared.count < announced.count else { return .drain }
    for service in shared {
      backend.setRoutes(
        announcements[service]?.announcement?.draining.routes ?? [], of: RouteSource(service))
    }
    try? await time.sleep(for: Self.drainPeriod)
    for service in shared { backend.setRoutes([], of: RouteSource(service)) }
    return .restart
  }
}
