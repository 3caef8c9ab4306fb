import Announcement
import ControllerRuntime
import KubernetesAPI
import Layer2
import Layer2Transport
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Probes the Services of other nodes, and publishes through gossip which absent owners no longer serve traffic. This
/// is the I/O layer around ``ServingProbes``.
final class ServingProber: Sendable {
  private typealias Probe = ServingProbes.Probe

  private let synQueue: WorkQueue<Probe>
  private let healthCheckQueue: WorkQueue<Probe>
  private let membershipQueue: WorkQueue<SingleKey>
  private let announcer: any AddressAnnouncing
  private let runProbe: TCPProbe.Runner
  private let informers: SpeakerInformers
  private let gossip: SpeakerGossip
  private let view: ViewFollower
  private let loadBalancerClass: String?
  private let recorder: EventRecorder
  private let time: TimeSource
  private let logger: Logger
  private let probes = Mutex(ServingProbes())

  init(_ context: AdvertiserContext, announcer: any AddressAnnouncing) {
    self.announcer = announcer
    runProbe = context.runProbe
    informers = context.informers
    gossip = context.gossip
    view = context.view
    loadBalancerClass = context.options.handledClass
    recorder = context.recorder
    time = context.time
    logger = context.logger
    synQueue = WorkQueue(time: time)
    healthCheckQueue = WorkQueue(time: time)
    membershipQueue = WorkQueue(time: time)
    gossip.onChange { [membershipQueue] in membershipQueue.add(SingleKey("absences")) }
  }

  var services: [any ServiceLifecycle.Service] {
    [
      Controller(
        name: "absences", queue: membershipQueue, logger: logger,
        reconcile: { [self] _ in updateAbsences() }),
      // The announcer sends one SYN probe at a time.
      Controller(
        name: "synProbes", queue: synQueue, logger: logger,
        reconcile: { [self] in await reconcile($0) }),
      Controller(
        name: "healthCheckProbes", queue: healthCheckQueue, workers: 8, logger: logger,
        reconcile: { [self] in await reconcile($0) }),
    ]
  }

  /// Updates a Service.
  ///
  /// - Parameter owner: The owner of the Service if this node is next in the election order, and nil otherwise.
  func follow(_ situation: ServiceSituation, owner: String?, in cluster: ClusterView) {
    // Without graceful restart, a node never keeps its addresses while its speaker is down.
    let isNeeded = cluster.extensions.isSuperset(of: [.gracefulRestart, .servingChecks])
    let target = isNeeded ? owner.flatMap { ServingProbes.Target(situation, owner: $0) } : nil
    schedule(probes.withLock { $0.setTarget(target, of: situation.key) }, priority: 0)
  }

  private func updateAbsences() -> ReconcileResult {
    let absences = gossip.servingSummary?.absences ?? [:]
    schedule(update { $0.setAbsences(absences) }, priority: 1)
    return .done
  }

  private func schedule(_ due: [Probe], priority: Int) {
    for probe in due {
      (probe.kind == .syn ? synQueue : healthCheckQueue).add(probe, priority: priority)
    }
  }

  private func reconcile(_ probe: Probe) async -> ReconcileResult {
    guard probes.withLock({ $0.contains(probe) }) else { return .done }
    var result = await send(probe)
    // Targets are updated with a delay, and a Service that has just changed is expected to fail.
    if !isCurrent(probe.target) { result = .notSent }
    let now = time.now
    let owner = probe.target.owner
    let (delay, hasFailed) = update { probes in
      let hadFailed = probes.failedOwners.contains(owner)
      let delay = probes.record(result, of: probe, now: now)
      return (delay, !hadFailed && probes.failedOwners.contains(owner))
    }
    if hasFailed { report(probe.target) }
    return delay.map { .requeue(after: $0) } ?? .done
  }

  /// Changes the state, and publishes the failed owners if they have changed.
  private func update<Value: Sendable>(_ change: (inout ServingProbes) -> Value) -> Value {
    probes.withLock { probes in
      let before = probes.failedOwners
      let value = change(&probes)
      let failed = probes.failedOwners
      // Hold the lock so that changes are published in order.
      if failed != before { gossip.tell { $0.serving.setFailedOwners(failed) } }
      return value
    }
  }

  private func isCurrent(_ target: ServingProbes.Target) -> Bool {
    guard let view = view.current else { return false }
    let situation = informers.situation(of: target.service, in: view, loadBalancerClass)
    return ServingProbes.Target(situation, owner: target.owner) == target
  }

  private func send(_ probe: Probe) async -> ProbeResult {
    let target = probe.target
    switch probe.kind {
    case .healthCheck:
      let addresses = view.current?.cluster.nodes[target.owner]?.addresses ?? []
      guard let address = addresses.first(where: { $0.family == target.address.family }) else {
        return .notSent
      }
      return await runProbe(TCPProbe(address: address, port: probe.port, path: "/healthz"))
    case .syn:
      guard let links = gossip.metadata(of: target.owner)?.links else { return .notSent }
      var question = LinkQuestion(
        addresses: [target.address], ports: [probe.port], interfaces: target.interfaces)
      question.node = links
      let results = await announcer.inquire(question).connections.map { connection -> ProbeResult in
        switch connection.outcome {
        case .open: .success
        case .refused: .refused
        case .silent: .timedOut
        }
      }
      // There is one result per link.
      return [.success, .refused, .timedOut].first(where: results.contains) ?? .notSent
    }
  }

  private func report(_ target: ServingProbes.Target) {
    logger.warning(
      "a node whose speaker is down no longer serves traffic; moving its addresses",
      metadata: [LogKey.node: "\(target.owner)", LogKey.service: "\(target.service)"])
    guard let node = informers.nodes.store[NamespacedName(namespace: "", name: target.owner)] else {
      return
    }
    recorder.record(
      .warning, reason: EventReason.nodeNotServing.rawValue,
      "the speaker on node \"\(target.owner)\" is down and Service \(target.service) no longer responds through that node, so other nodes take over its addresses",
      on: node)
  }
}
