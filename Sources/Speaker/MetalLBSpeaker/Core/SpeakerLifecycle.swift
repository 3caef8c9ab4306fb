import Announcement
import ConfigurationWatch
import ControllerRuntime
import ServiceLifecycle
import Timekeeping

/// Starts the announcements once all objects have been read, and performs the steps of the shutdown.
struct SpeakerLifecycle: ServiceLifecycle.Service {
  let core: SpeakerCore
  let coreReconciler: CoreReconciler
  let configuration: ConfigurationReconciler
  let layer2: Layer2Reconciler
  let bgp: BGPReconciler?
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let nodeRules: NodeRulesReconciler
  let workload: WorkloadReader
  let stateWriter: ConfigurationStateWriter
  let onReady: @Sendable (MetalLBSpeakerService.ReadinessCheck) -> Void

  /// Runs until graceful shutdown or cancellation.
  func run() async {
    // Startup throws only if it is canceled.
    await withDiscardingTaskGroup { group in
      group.addTask { try? await cancelWhenGracefulShutdown { try await start() } }
      group.addTask { try? await cancelWhenGracefulShutdown { try await waitForBackends() } }
      group.addTask { try? await cancelWhenGracefulShutdown { try await waitForConfiguration() } }
    }
    try? await gracefulShutdown()
    await shutDown()
  }

  private func start() async throws {
    try await informers.waitForSync()
    await configuration.loadConfiguration()
    try await gossip.waitForMembership()
    await coreReconciler.load()
    try await layer2.waitForRecordedOwners()
    onReady(.configuration)
    try await nodeRules.waitForHandover()
    try await layer2.interfacesLoaded.wait()
    await coreReconciler.start()
    layer2.didCompleteInitialSync()
  }

  /// A speaker that lacks part of its configuration announces the rest, but is not ready, so that a rollout pauses.
  private func waitForConfiguration() async throws {
    try await coreReconciler.configurationCompleted.wait()
    // The next node must keep its sessions in frr-k8s until this node has replaced its own.
    try await bgp?.takeoverFinished.wait()
    onReady(.caches)
  }

  private func waitForBackends() async throws {
    try await layer2.interfacesLoaded.wait()
    await coreReconciler.handleSubmittedInputs()
    gossip.interfacesPublished.open()
    onReady(.sockets)
    await configuration.enableConfigurationCheck()
  }

  /// Does nothing if the DaemonSet cannot be read. With upstream's RBAC rules, the controller might not delete the
  /// objects if no replacement starts. After a failure, they are deleted with the Pod.
  private func releaseStatuses(within timeout: Duration) async {
    _ = try? await workload.time.withTimeout(timeout) {
      guard let daemonSet = await workload.daemonSetReference(within: timeout) else { return }
      try await stateWriter.release(to: daemonSet)
    }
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
        case .releaseStatuses(let timeout): group.addTask { await releaseStatuses(within: timeout) }
        case .updateStatuses(let services, let timeout):
          group.addTask { await layer2.updateStatuses(of: services, within: timeout) }
        case .exit: return
        }
      }
    }
  }
}
