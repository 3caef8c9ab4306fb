import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import MetalLBAPI
import PrometheusMetrics
import Testing
import Timekeeping

@testable import ControllerRuntime
@testable import MetalLBSpeaker

/// Tests a writer whose manager does not run, so that the test takes keys from the queue itself.
@Suite(.timeLimit(.minutes(3))) struct NodeStatusWriterTests {
  private typealias Writer = NodeStatusWriter<ServiceL2Status>

  /// Wants an object for only one subject, and fails to create it.
  private struct FailingSource: NodeStatusSource {
    typealias Object = ServiceL2Status
    struct Failure: Error {}

    let subject: NamespacedName

    func desiredStatus(of subject: NamespacedName) -> NodeStatusWriter<Object>.DesiredStatus {
      guard subject == self.subject else { return .absent }
      return .present(ServiceL2Status.makeStandbyStatus(for: subject, node: "node1", terms: [:]))
    }

    func mayCreate() async throws -> Bool { throw Failure() }
  }

  private func makeReconciler(_ options: SpeakerOptions, client: APIClient) -> StatusReconciler {
    let manager = Manager(logger: Logger(label: "speaker"))
    let (time, logger) = (manager.time, manager.logger)
    let informers = SpeakerInformers(client: client, options: options, time: time, logger: logger)
    let tracker = AnnouncementTracker(
      informers: informers,
      view: SpeakerViewStore(manager: manager, nodeStateQueue: manager.makeQueue()),
      kubeProxy: KubeProxyProber(
        node: options.nodeName, queue: manager.makeQueue(), informers: informers, time: time,
        fetchSyncStatus: { nil }, runProbe: { _ in .notSent }),
      metrics: SpeakerMetrics(factory: PrometheusRegistry.withHelpTexts(), node: options.nodeName),
      time: time)
    return StatusReconciler(
      queue: manager.makeQueue(), client: client,
      pod: CurrentPod("", namespace: options.namespace, client: client), tracker: tracker,
      time: time,
      logger: logger)
  }

  @Test func `A subject that fails leaves the backlog and is retried on its own`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let options = fixture.options(node: fixture.nodes[0])
      let reconciler = makeReconciler(options, client: fixture.client)
      let cache = NodeStatusCache<ServiceL2Status>(
        of: .ownNode, options: options, client: fixture.client, time: reconciler.time,
        logger: reconciler.logger)
      let writer = reconciler.makeWriter(for: cache)
      async let _ = cache.informer.run()

      writer.schedule(fixture.service)
      for index in 0..<AnnouncementBurst.backlogThreshold {
        writer.schedule(NamespacedName(namespace: fixture.namespace, name: "other-\(index)"))
      }
      writer.start(source: FailingSource(subject: fixture.service))

      var failed: [Writer.Work?] = []
      while reconciler.queue.count > 0, let key = await reconciler.queue.next() {
        do {
          if case .requeue = try await reconciler.reconcile(key) { reconciler.queue.add(key) }
        } catch is FailingSource.Failure {
          failed.append(key.work as? Writer.Work)
        }
        reconciler.queue.done(key)
      }
      // The first attempt is made by a backlog worker.
      #expect(failed.dropFirst() == [.subject(fixture.service)])
    }
  }
}
