import Announcement
import ControllerRuntime
import ServiceLifecycle

/// Starts the announcements once all objects have been read, and performs the steps of the shutdown.
struct SpeakerLifecycle: ServiceLifecycle.Service {
  let core: SpeakerCore
  let coreReconciler: CoreReconciler
  let configuration: ConfigurationReconciler
  let layer2: Layer2Reconciler
  let bgp: BGPReconciler?
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let handover: HandoverReconciler?
  let workload: WorkloadReader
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
    await coreReconciler.load()
    onReady(.configuration)
    try await handover?.waitForRules()
    try await layer2.waitUntilBackendIsReady()
    await coreReconciler.start()
    layer2.didCompleteInitialSync()
  }

  private func waitForBackends() async throws {
    try await layer2.waitUntilBackendIsReady()
    onReady(.sockets)
    await configuration.enableConfigurationCheck()
  }

  private func shutDown() async {
    core.submit(.terminate(isPodDeleted: workload.isPodDeletedInCache))
    await withDiscardingTaskGroup { group in
      for await step in coreReconciler.shutdownSteps.stream {
        switch step {
        case .readWorkload(let timeout):
          group.addTask { core.submit(.workload(await workload.read(within: timeout))) }
        case .leaveGossip:
          group.addTask {
            await gossip.leave()
            core.submit(.leftGossip)
          }
        case .closeSessions(let mode, let timeout):
          group.addTask { await bgp?.closeSessions(mode, within: timeout) }
        case .updateStatuses(let services, let timeout):
          group.addTask { await layer2.updateStatuses(of: services, within: timeout) }
        case .exit: return
        }
      }
    }
  }
}
