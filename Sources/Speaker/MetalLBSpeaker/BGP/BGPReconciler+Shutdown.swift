import Announcement
import BFDTransport
import BGP
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import Synchronization
import Timekeeping

/// Drains the routes and closes the sessions when the speaker shuts down.
extension BGPReconciler {
  /// The timeout for closing all sessions, including the time that routers need to shift traffic to other nodes.
  private static let closeTimeout = Duration.seconds(3)
  /// How long to let routers shift traffic to other nodes before withdrawing routes. This is shorter than
  /// `closeTimeout`.
  private static let drainPeriod = Duration.milliseconds(2500)

  /// Stops making new announcements. Existing routes remain until the sessions close.
  func beginShutdown(within timeout: Duration, cause: ShutdownCause) {
    let view = viewStore.current
    state.withLock { ($0.isShuttingDown, $0.viewAtShutdown) = (true, view) }
  }

  func finishShutdown(within timeout: Duration, cause: ShutdownCause) async {
    let shutdown: BGPShutdownMode =
      switch cause {
      case .uninstalled: .withdraw
      case .departure(.nodeShutdown): .drain
      case .departure(.restart): await mayBeRebooting() ? await drainSharedRoutes() : .restart
      case .departure(.nodeDrain): await drainSharedRoutes()
      }
    await backend.shutDown(shutdown, within: Self.closeTimeout)
    // BFD stops last. Otherwise, some routers drop the routes that they retain for graceful restart.
    await bfdDaemon?.shutDown(.adminDown)
    let announcements = state.withLock { $0.announcements }
    for service in announcements.announcedServices {
      events.announcementRecorder.updateAnnouncedMetric(
        for: service, from: announcements[service]?.announcement?.addresses ?? [], to: [])
    }
  }

  /// Returns whether the node may be rebooting: the speaker is being stopped, but its Pod is not being deleted.
  ///
  /// This is the only sign that an uncordoned node is rebooting. If graceful restart were used, routers would keep
  /// sending traffic to the node for the whole restart time. A failed liveness probe is indistinguishable from a
  /// reboot, so it also withdraws the routes until the speaker is back. Upstream's native backend does the same.
  ///
  /// This check applies only to the native backend, because FRR outlives the speaker process.
  private func mayBeRebooting() async -> Bool {
    guard options.bgpType == .native else { return false }
    let result = try? await time.withTimeout(.seconds(1)) { [pod] in
      try await pod.existsAndIsNotTerminating()
    }
    return result == true
  }

  /// Withdraws the routes that other nodes also announce, and returns a shutdown mode that preserves the remaining
  /// routes.
  private func drainSharedRoutes() async -> BGPShutdownMode {
    let (view, announcements) = state.withLock { ($0.viewAtShutdown, $0.announcements) }
    guard let view else { return .restart }
    let announced = announcements.announcedServices
    let shared = announced.filter {
      announcements.policy.isAnnouncedElsewhere(
        informers.snapshot(of: $0, in: view), cluster: view.cluster)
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
