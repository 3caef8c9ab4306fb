import Announcement
import CoreMetrics
import KubernetesAPI
import MetalLBAPI
import Metrics
import NetworkAddresses
import Synchronization
import Timekeeping

/// Records how Services moved to this node, for status objects, metrics and user queries.
final class MoveRecorder: Sendable {
  private let rules: Layer2Rules
  private let statuses: NodeStatuses<ServiceL2Status>
  private let gossip: SpeakerGossip
  private let time: TimeSource
  private let factory: any MetricsFactory
  private let failover: Metrics.Timer
  private let memory: Mutex<MoveMemory>

  /// - Parameter statuses: The status objects of all nodes, which identify previous owners.
  init(
    rules: Layer2Rules, statuses: NodeStatuses<ServiceL2Status>, gossip: SpeakerGossip,
    metrics factory: any MetricsFactory, time: TimeSource
  ) {
    self.rules = rules
    self.statuses = statuses
    self.gossip = gossip
    self.time = time
    self.factory = factory
    failover = Metrics.Timer(label: "metallb_layer2_failover_seconds", factory: factory)
    memory = Mutex(MoveMemory(start: time.wall))
  }

  /// Records a decision about a Service. Call this after the change has been applied to the links.
  func note(
    _ change: Layer2Ownership.Change, of situation: ServiceSituation, in cluster: ClusterView
  ) {
    let now = (instant: time.now, time: time.wall)
    let move = memory.withLock { memory in
      memory.note(
        change, of: situation.key, now: now,
        departure: { [gossip] node in
          // A node without kube-proxy's rules counts as failed, although its speaker is running.
          if cluster.notServing.contains(node) { return Takeover.Departure() }
          // A member that is temporarily down may hand its addresses to other nodes. See `onRestart`.
          return cluster.members.contains(node) && cluster.away[node] == nil
            ? nil : gossip.departure(of: node)
        },
        isDrained: { [rules] node in
          let standing = try? rules.standing(of: situation, cluster: cluster)
          return standing?.refusals[node] == .draining
        })
    }
    if let move { count(move) }
  }

  /// Returns the previous owner for the status object of a Service that this node announces. The first call determines
  /// the result.
  func previous(of service: NamespacedName, _ addresses: [IPAddress]) -> ServiceL2Status.Previous? {
    // Read the store before taking the lock.
    let predecessor = statuses.otherNodes(about: service).first
    let (move, isNew) = memory.withLock { memory in
      let new = memory.explain(service, addresses, previous: predecessor)
      return (memory[service], new != nil)
    }
    guard let move else { return nil }
    if isNew { count(move) }
    return ServiceL2Status.Previous(
      node: move.previous, at: move.time.inWholeSeconds, cause: move.cause,
      gapMilliseconds: move.gap?.milliseconds)
  }

  /// Returns the recorded moves of a Service, or of all Services if `service` is nil.
  func recollection(of service: NamespacedName?) -> SpeakerAnswer.Recollection {
    let memory = memory.withLock { $0 }
    return SpeakerAnswer.Recollection(
      since: memory.start,
      moves: memory.moves.filter { service == nil || $0.service == service }.map { move in
        SpeakerAnswer.Move(
          service: move.service, addresses: move.addresses.map(\.description), from: move.previous,
          cause: move.cause, at: move.time, gapMilliseconds: move.gap?.milliseconds)
      })
  }

  private func count(_ move: Takeover) {
    for address in move.addresses {
      Counter(
        label: "metallb_layer2_takeovers_total",
        dimensions: [("ip", "\(address)"), ("cause", move.cause.lowercase)], factory: factory
      ).increment()
    }
    if let gap = move.gap { failover.record(duration: gap) }
  }
}

extension Duration {
  fileprivate var milliseconds: Int64 { Int64(self / .milliseconds(1)) }
}
