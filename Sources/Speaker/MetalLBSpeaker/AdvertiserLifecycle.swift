import Announcement
import Layer2
import ServiceLifecycle

/// Starts the advertisers once the first ``SpeakerView`` has been loaded, and coordinates their shutdown.
///
/// On shutdown, every advertiser first stops making new announcements. The speaker then leaves the gossip cluster, and
/// each advertiser keeps announcing until other nodes have taken over.
struct AdvertiserLifecycle: ServiceLifecycle.Service {
  /// How long to keep announcing during a graceful shutdown while other nodes take over.
  private static let handoverTimeout = Duration.seconds(2)

  let coordinator: AnnouncementCoordinator
  let viewReconciler: SpeakerViewReconciler
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let hostRules: HostRulesReconciler?
  let shutdownInspector: ShutdownInspector
  let onReady: @Sendable (MetalLBSpeakerService.ReadinessCheck) -> Void

  /// Runs until graceful shutdown or cancellation.
  func run() async {
    // Startup throws only if it is canceled.
    await withDiscardingTaskGroup { group in
      group.addTask { try? await cancelWhenGracefulShutdown { try await loadView() } }
      group.addTask { try? await cancelWhenGracefulShutdown { try await waitForBackends() } }
    }
    try? await gracefulShutdown()
    await shutDown()
  }

  private func loadView() async throws {
    try await informers.waitForSync()
    onReady(.caches)
    try await gossip.waitForMembership()
    await viewReconciler.load()
    onReady(.configuration)
    try await hostRules?.waitForHandoverRules()
    coordinator.start()
  }

  private func waitForBackends() async throws {
    for advertiser in coordinator.advertisers { try await advertiser.waitUntilBackendIsReady() }
    onReady(.sockets)
    await viewReconciler.enableConfigurationCheck()
  }

  private func shutDown() async {
    coordinator.stop()
    // Publish `isStopping` first. Determining the shutdown cause takes seconds if the API server is unreachable,
    // and the node may power off in the meantime.
    gossip.updateMetadata { $0.servingStatus.isStopping = true }
    let cause = await shutdownInspector.determineCause(viewReconciler.store.current)
    let timeout =
      viewReconciler.store.current?.hasOtherMembers == true ? Self.handoverTimeout : .zero
    for advertiser in coordinator.advertisers {
      advertiser.beginShutdown(within: timeout, cause: cause)
    }
    // Clear the MAC addresses so that other speakers do not wait for this speaker to return.
    if cause != .departure(.restart) {
      gossip.updateMetadata { $0.interfaceMACAddresses = NodeMACAddresses() }
    }
    await gossip.leave()
    await withDiscardingTaskGroup { group in
      for advertiser in coordinator.advertisers {
        group.addTask { await advertiser.finishShutdown(within: timeout, cause: cause) }
      }
    }
  }
}
