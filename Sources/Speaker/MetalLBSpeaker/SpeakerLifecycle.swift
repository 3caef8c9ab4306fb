import Announcement
import ServiceLifecycle

/// Starts the announcements once all objects have been read, and coordinates the shutdown.
///
/// On shutdown, the speaker first stops making new announcements. It then leaves the gossip cluster, and keeps
/// announcing until other nodes have taken over.
struct SpeakerLifecycle: ServiceLifecycle.Service {
  /// How long to keep announcing during a graceful shutdown while other nodes take over.
  private static let transferTimeout = Duration.seconds(2)

  let core: SpeakerCore
  let configuration: ConfigurationReconciler
  let layer2: Layer2Reconciler
  let bgp: BGPReconciler?
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let handover: HandoverReconciler?
  let shutdownInspector: ShutdownInspector
  let onReady: @Sendable (MetalLBSpeakerService.ReadinessCheck) -> Void

  /// Runs until graceful shutdown or cancellation.
  func run() async {
    // Startup throws only if it is canceled.
    await withDiscardingTaskGroup { group in
      group.addTask { try? await cancelWhenGracefulShutdown { try await start() } }
      group.addTask { try? await cancelWhenGracefulShutdown { try await waitForBackends() } }
    }
    try? await gracefulShutdown()
    await shutDown()
  }

  private func start() async throws {
    try await informers.waitForSync()
    onReady(.caches)
    await configuration.loadConfiguration()
    try await gossip.waitForMembership()
    core.load()
    onReady(.configuration)
    try await handover?.waitForRules()
    try await layer2.waitUntilBackendIsReady()
    await core.start()
    layer2.didCompleteInitialSync()
  }

  private func waitForBackends() async throws {
    try await layer2.waitUntilBackendIsReady()
    onReady(.sockets)
    await configuration.enableConfigurationCheck()
  }

  private func shutDown() async {
    // Tell the other speakers first. Determining the shutdown cause takes seconds if the API server is unreachable,
    // and the node may power off in the meantime.
    core.handle(.terminate)
    let cause = await shutdownInspector.determineCause(core.view)
    let timeout = core.view?.hasOtherMembers == true ? Self.transferTimeout : .zero
    layer2.beginShutdown(within: timeout, cause: cause)
    await gossip.leave()
    await withDiscardingTaskGroup { group in
      group.addTask { await layer2.finishShutdown(within: timeout, cause: cause) }
      group.addTask { await bgp?.shutDown(cause: cause) }
    }
  }
}
