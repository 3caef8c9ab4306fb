import ClusterConfiguration
import ControllerRuntime
import FRR
import FRRControl
import KubernetesAPI
import KubernetesClient
import Logging
import ManualTime
import PrometheusMetrics
import ServiceLifecycle
import Synchronization
import Testing
import Timekeeping

@testable import MetalLBSpeaker

/// The manager is not started, so the test reconciles each key itself.
@Suite struct FRRResyncTests {
  private final class FakeFRRInstance: FRRInstance {
    let mode = IntegratedConfiguration.Consumer.frrK8s
    let minimumApplyInterval = Duration.zero
    let rejectionWindow = Duration.zero
    let defaultProblemObject = ConfigurationObject(
      reference: ObjectReference(
        apiVersion: "v1", kind: "Pod", namespace: "metallb-system", name: "speaker"))
    let sessionPollInterval: Duration? = nil
    let backgroundServices: [any ServiceLifecycle.Service] = []
    let watches: [Watch<FRRReconciler.Key>] = []
    let applyCount = Mutex(0)
    let previous = Mutex<InheritedConfiguration.Content?>(nil)
    /// The reconciler that receives a resync while the next configuration is applied.
    let resyncTarget = Mutex<FRRReconciler?>(nil)

    func readSessions() -> [FRRSessionState]? { nil }

    func currentConfiguration() -> InheritedConfiguration.Content? { previous.withLock { $0 } }

    func apply(_ configuration: IntegratedConfiguration) async throws -> Outcome {
      applyCount.withLock { $0 += 1 }
      let reconciler = resyncTarget.withLock { $0.take() }
      _ = try await reconciler?.reconcile(.resync)
      return .applied
    }

    func removeConfiguration() {}
  }

  private func makeReconciler(for frr: FakeFRRInstance) -> FRRReconciler {
    let (time, logger) = (TimeSource(clock: ManualClock()), Logger(label: "speaker"))
    let manager = Manager(time: time, logger: logger)
    let options = SpeakerOptions(namespace: "metallb-system", nodeName: "node1")
    let client = APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1"))
    let speaker = MetalLBSpeakerService(
      options: options, client: client,
      metrics: PrometheusRegistry(help: MetalLBSpeakerService.metricHelp),
      backends: SpeakerBackends(layer2: FakeLayer2Daemon()), time: time, logger: logger)
    let recorder = EventRecorder(
      client: client, component: "speaker", host: options.nodeName, time: time, logger: logger)
    let reconciler = FRRReconciler(
      manager: manager, frr: frr, options: options,
      informers: SpeakerInformers(client: client, options: options, time: time, logger: logger),
      core: .idle(manager: manager, options: options),
      events: AnnouncementEventRecorder(
        protocolName: "bgp", node: options.nodeName, metrics: speaker.metrics, recorder: recorder,
        logger: logger))
    reconciler.state.withLock { $0.peers = [] }
    return reconciler
  }

  @Test func `A partial configuration is applied once FRR's previous configuration is known`()
    async throws
  {
    let frr = FakeFRRInstance()
    let reconciler = makeReconciler(for: frr)
    reconciler.acceptPartialRoutes()
    _ = try await reconciler.reconcile(.configuration)
    let earlyCount = frr.applyCount.withLock { $0 }
    #expect(earlyCount == 0)
    frr.previous.withLock { $0 = .empty }
    _ = try await reconciler.reconcile(.configuration)
    let finalCount = frr.applyCount.withLock { $0 }
    #expect(finalCount == 1)
  }

  @Test func `A resync during an update causes exactly one more update`() async throws {
    let frr = FakeFRRInstance()
    let reconciler = makeReconciler(for: frr)
    reconciler.completeInitialRoutes()
    frr.resyncTarget.withLock { $0 = reconciler }
    for _ in 0..<3 { _ = try await reconciler.reconcile(.configuration) }
    let applyCount = frr.applyCount.withLock { $0 }
    #expect(applyCount == 2)
  }
}
