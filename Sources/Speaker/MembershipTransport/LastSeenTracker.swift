import Membership

/// Estimates when departed members were last alive, which gives an upper bound on how long their Service addresses were
/// unreachable.
///
/// Datagrams from any given member can be rare, but each member is probed about once per interval, or its heartbeats
/// are monitored. A member that becomes suspect was therefore alive a few intervals earlier.
struct LastSeenTracker {
  /// The longest expected gap between probes of a member, in probe intervals.
  private static let maximumUnprobedIntervals = 5

  private let probeInterval: Duration
  /// The time of the last datagram from each address. Only members are tracked, because any host can send datagrams.
  private var lastDatagramTimes: [MemberAddress: ContinuousClock.Instant] = [:]
  /// The time at which each member was last suspected, keyed by member name.
  private var lastSuspicionTimes: [String: ContinuousClock.Instant] = [:]

  init(probeInterval: Duration) { self.probeInterval = probeInterval }

  mutating func recordDatagram(from sender: MemberAddress, now: ContinuousClock.Instant) {
    if lastDatagramTimes[sender] != nil { lastDatagramTimes[sender] = now }
  }

  mutating func record(_ event: MembershipStateMachine.Event, now: ContinuousClock.Instant) {
    switch event {
    case .joined(let member), .updated(let member): lastDatagramTimes[member.address] = now
    case .suspected(let member, _): lastSuspicionTimes[member.name] = now
    // A leave message shows that the member was alive until now.
    case .left(let member) where member.state == .left: lastDatagramTimes[member.address] = now
    case .left, .nodeHealthChanged, .conflict, .refuted, .reachableOnlyOverTCP, .stalled,
      .peerJoined, .peerFailed, .ignored, .hasLeft:
      break
    }
  }

  /// Discards the entries of removed members. Returns the estimated time when each departed member was last alive,
  /// keyed by member name.
  mutating func pruneAndEstimateLastSeen(of members: [Member]) -> [String: ContinuousClock.Instant]
  {
    let addresses = Set(members.map(\.address))
    lastDatagramTimes = lastDatagramTimes.filter { addresses.contains($0.key) }
    let names = Set(members.map(\.name))
    lastSuspicionTimes = lastSuspicionTimes.filter { names.contains($0.key) }
    let departed = members.filter { !$0.state.isPresent }.compactMap { member in
      [
        lastDatagramTimes[member.address],
        lastSuspicionTimes[member.name].map { $0 - probeInterval * Self.maximumUnprobedIntervals },
      ]
      .compactMap(\.self).max().map { (member.name, $0) }
    }
    return Dictionary(departed) { first, _ in first }
  }
}
