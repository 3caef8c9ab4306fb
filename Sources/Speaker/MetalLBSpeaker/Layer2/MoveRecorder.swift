import Announcement
import CoreMetrics
import KubernetesAPI
import MetalLBAPI
import Metrics
import NetworkAddresses
import Synchronization
import Timekeeping

/// Remembers how Services came to this node: for status objects, metrics and users.
final class MoveRecorder: Sendable {
  private let rules: Layer2Rules
  private let statuses: NodeStatuses<ServiceL2Status>
  private let gossip: SpeakerGossip
  private let time: TimeSource
  private let factory: any MetricsFactory
  private let failover: Metrics.Timer
  private let memory: Mutex<MoveMemory>

  /// - Parameter statuses: of all nodes, which name previous owners.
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

  /// Notes a decision about a Service, after the links have the change.
  func note(
    _ change: Layer2Ownership.Change, of situation: ServiceSituation, in cluster: ClusterView
  ) {
    let now = (instant: time.now, time: time.wall)
    let move = memory.withLock { memory in
      memory.note(
        change, of: situation.key, now: now,
        departure: { [gossip] node in
          // A member may be away and leave its addresses to others: see `onRestart`.
          cluster.members.contains(node) && cluster.away[node] == nil
            ? nil : gossip.departure(of: node)
        },
        isDrained: { [rules] node in
          let standing = try? rules.standing(of: situation, cluster: cluster)
          return standing?.refusals[node] == .draining
        })
    }
    if let move { count(move) }
  }

  /// The previous owner for the status object of a Service that is announced here. The first call fixes it.
  func previous(of service: NamespacedName, _ addresses: [IPAddress]) -> ServiceL2Status.Previous? {
    // This is outside of the lock, as it reads a store.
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

  /// - Parameter service: nil for all.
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
