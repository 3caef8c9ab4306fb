/// Decides which nodes are dead, from the reports of all speakers.
///
/// ```
///  reports ─▶ claims, with the time of their arrival ─▶ more than half of all speakers? ─(agreementTime)─▶ dead
///                                                    └▶ more than a third of all nodes? ─▶ spared
/// ```
///
/// Every doubt speaks for the node, as a wrong verdict takes working Pods out of their Services. Without a verdict, Kubernetes
/// does the same 40 to 50 s later.
///
/// Clocks of nodes differ, so a report cannot tell its age. Therefore only claims count that arrived here a short time ago: a
/// speaker that has died cannot take its claims back.
struct DeadNodeVote: Sendable {
  typealias Instant = ContinuousClock.Instant

  struct Decision: Sendable, Hashable {
    /// The nodes whose Pods leave their Services.
    var dead: Set<String> = []
    /// All nodes that a speaker misses. Pods there are no replacement for others.
    var missed: Set<String> = []
    /// Whether so many nodes are missed that the fault is probably in the network between them.
    var isWide = false
    /// When to decide again, without news.
    var next: Instant?
  }

  private struct Claim: Hashable {
    var speaker: String
    var node: String
  }

  /// The time for which a claim counts. After it, Kubernetes has noticed, too.
  static let validity = Duration.seconds(30)
  /// The time for which the agreement about a node has to last. Speakers notice nodes that fail together one after the other.
  static let agreementTime = Duration.milliseconds(800)
  /// The time for which a node is spared after its return, so that a loose cable does not take Pods in and out.
  static let rest = Duration.seconds(60)

  /// The number of speakers.
  private var speakers = 0
  /// When each claim arrived.
  private var claims: [Claim: Instant] = [:]
  /// Since when more than half of all speakers agree about a node.
  private var agreed: [String: Instant] = [:]
  private var dead: Set<String> = []
  /// Nodes that get no verdict, with the time at which a speaker last missed them.
  private var spared: [String: Instant] = [:]

  /// - Parameter reports: the reports at the start of this process. They may be of any age, so their claims do not count.
  init(_ reports: [String: Set<String>], now: Instant) {
    update(reports, now: now)
    for claim in claims.keys { claims[claim] = now - Self.validity }
  }

  /// Whether no speaker misses a node.
  var isQuiet: Bool { claims.isEmpty }

  /// - Parameter reports: the nodes that each speaker takes for dead, by the speaker's node. Speakers with an empty list count, too.
  mutating func update(_ reports: [String: Set<String>], now: Instant) {
    speakers = reports.count
    // A node rests from the moment at which the last speaker stops missing it.
    for node in Set(claims.keys.map(\.node)) where spared[node] != nil { spared[node] = now }
    spared = spared.filter { now - $0.value < Self.rest }
    var present: [Claim: Instant] = [:]
    for (speaker, nodes) in reports {
      // A node without a speaker has left the cluster.
      for node in nodes where node != speaker && reports[node] != nil {
        let claim = Claim(speaker: speaker, node: node)
        present[claim] = claims[claim] ?? now
      }
    }
    claims = present
  }

  /// The kubelet of a node has written the status of a Pod, so the node lives.
  mutating func noteLife(of node: String, now: Instant) {
    dead.remove(node)
    spared[node] = now
  }

  mutating func decide(now: Instant) -> Decision {
    let valid = claims.filter { now - $0.value < Self.validity }.map(\.key)
    // The dead have no vote.
    let accused = majority(valid)
    let credible = valid.filter { !accused.contains($0.speaker) }
    let (condemned, missed) = (majority(credible), Set(credible.map(\.node)))
    for node in dead.subtracting(condemned) { spared[node] = now }
    dead.formIntersection(condemned)
    var decision = Decision(missed: missed, isWide: 3 * missed.count > speakers)
    guard !decision.isWide else {
      // Nodes that were cut off together come back one after the other, and the last one is not dead either.
      for node in missed { spared[node] = now }
      (agreed, dead) = ([:], [])
      return decision
    }
    let candidates = condemned.subtracting(dead).filter { spared[$0] == nil }
    agreed = agreed.filter { candidates.contains($0.key) }
    for node in candidates {
      let due = agreed[node, default: now] + Self.agreementTime
      if due <= now {
        agreed[node] = nil
        dead.insert(node)
      } else {
        agreed[node] = due - Self.agreementTime
        decision.next = min(decision.next ?? due, due)
      }
    }
    decision.dead = dead
    return decision
  }

  /// The nodes that more than half of all speakers miss.
  private func majority(_ claims: [Claim]) -> Set<String> {
    var votes: [String: Int] = [:]
    for claim in claims { votes[claim.node, default: 0] += 1 }
    return Set(votes.filter { 2 * $0.value > speakers }.keys)
  }
}
