import MetalLBAPI

/// Determines which nodes are dead from the reports of all speakers.
///
/// ```
///  reports ─▶ claims, with the time of their arrival ─▶ more than half of all speakers? ─(confirmationDelay)─▶ dead
///                                                    └▶ more than a third of all nodes? ─▶ exempt
/// ```
///
/// If the reports are inconclusive, a node is treated as alive, because a false positive removes working Pods from
/// their Services. If the vote does not declare a failed node dead, Kubernetes removes the Pods 40 to 50 s later
/// anyway.
///
/// Node clocks differ, so a report's age cannot be determined from its content. A claim is one speaker's report that
/// one node is dead. Only claims that this process received recently are counted, because a speaker that has died
/// cannot retract its claims.
struct DeadNodeVote: Sendable {
  typealias Instant = ContinuousClock.Instant

  struct Decision: Sendable, Hashable {
    /// The nodes whose Pods are removed from their Services.
    var deadNodes: Set<String> = []
    /// The nodes that at least one speaker reports as dead. Their Pods do not count as healthy endpoints.
    var suspectedNodes: Set<String> = []
    /// Whether so many nodes are reported as dead that a network failure is the more likely cause.
    var isWidespreadFailure = false
    /// The time at which to reevaluate the vote if no new reports arrive.
    var nextDeadline: Instant?
  }

  private struct Claim: Hashable {
    var speaker: String
    var node: String
  }

  /// How long a claim counts as a vote. For longer outages, Kubernetes detects the failure itself.
  static let claimLifetime = Duration.seconds(30)
  /// How long a majority must hold before a node is declared dead. Speakers detect simultaneous node failures one at a
  /// time, so the delay allows the remaining reports to arrive.
  static let confirmationDelay = Duration.milliseconds(800)
  /// The hold-down period before a recovered node can be declared dead again. It prevents a flapping link from making
  /// endpoints flap.
  static let exemptionPeriod = Duration.seconds(60)

  /// The number of speakers.
  private var speakerCount = 0
  /// The arrival time of each claim.
  private var claimArrivalTimes: [Claim: Instant] = [:]
  /// When the vote to declare each node dead reached a majority, keyed by node name.
  private var majoritySince: [String: Instant] = [:]
  /// The dead nodes, each with the time at which its sessions stop waiting for its return.
  private(set) var endsOfPatience: [String: Instant] = [:]
  private var deadNodes: Set<String> { Set(endsOfPatience.keys) }
  /// The nodes that are exempt from being declared dead, each with the start time of its exemption period.
  private var exemptSince: [String: Instant] = [:]

  /// Creates a vote from the reports that exist at startup. Their age is unknown, so their claims are not counted.
  init(_ reports: [String: Set<String>], now: Instant) {
    update(reports, now: now)
    for claim in claimArrivalTimes.keys { claimArrivalTimes[claim] = now - Self.claimLifetime }
  }

  /// Replaces the speakers' reports of dead nodes.
  ///
  /// - Parameter reports: The nodes that each speaker considers dead, keyed by the speaker's node. Include speakers
  ///   with an empty set, because they count toward the total.
  mutating func update(_ reports: [String: Set<String>], now: Instant) {
    speakerCount = reports.count
    // A node's exemption period starts when the last speaker stops reporting it as dead.
    for node in Set(claimArrivalTimes.keys.map(\.node)) where exemptSince[node] != nil {
      exemptSince[node] = now
    }
    exemptSince = exemptSince.filter { now - $0.value < Self.exemptionPeriod }
    var arrivalTimes: [Claim: Instant] = [:]
    for (speaker, nodes) in reports {
      // A node without a speaker has left the cluster.
      for node in nodes where node != speaker && reports[node] != nil {
        let claim = Claim(speaker: speaker, node: node)
        arrivalTimes[claim] = claimArrivalTimes[claim] ?? now
      }
    }
    claimArrivalTimes = arrivalTimes
  }

  /// Records that a node is alive because its kubelet has written a Pod's status.
  mutating func markAlive(_ node: String, now: Instant) {
    endsOfPatience[node] = nil
    exemptSince[node] = now
  }

  mutating func decide(now: Instant) -> Decision {
    let valid = claimArrivalTimes.filter { now - $0.value < Self.claimLifetime }.map(\.key)
    // Ignore a speaker's claims if a majority reports that speaker as dead.
    let reportedDead = nodesWithMajority(in: valid)
    let credible = valid.filter { !reportedDead.contains($0.speaker) }
    let (confirmed, suspected) = (nodesWithMajority(in: credible), Set(credible.map(\.node)))
    for node in deadNodes.subtracting(confirmed) { exemptSince[node] = now }
    endsOfPatience = endsOfPatience.filter { confirmed.contains($0.key) }
    var decision = Decision(
      suspectedNodes: suspected, isWidespreadFailure: 3 * suspected.count > speakerCount)
    guard !decision.isWidespreadFailure else {
      // Exempt all suspected nodes. They recover from a partition one at a time, so the last node to recover would
      // otherwise look like a single failed node.
      for node in suspected { exemptSince[node] = now }
      (majoritySince, endsOfPatience) = ([:], [:])
      return decision
    }
    let candidates = confirmed.subtracting(deadNodes).filter { exemptSince[$0] == nil }
    majoritySince = majoritySince.filter { candidates.contains($0.key) }
    for node in candidates {
      let due = majoritySince[node, default: now] + Self.confirmationDelay
      if due <= now {
        majoritySince[node] = nil
        endsOfPatience[node] = due - Self.confirmationDelay + FailoverReport.patience
      } else {
        majoritySince[node] = due - Self.confirmationDelay
        decision.nextDeadline = min(decision.nextDeadline ?? due, due)
      }
    }
    decision.deadNodes = deadNodes
    return decision
  }

  /// Returns the nodes that more than half of all speakers report as dead.
  private func nodesWithMajority(in claims: [Claim]) -> Set<String> {
    var votes: [String: Int] = [:]
    for claim in claims { votes[claim.node, default: 0] += 1 }
    return Set(votes.filter { 2 * $0.value > speakerCount }.keys)
  }
}
