import Membership

/// Estimates when departed members were last alive, which bounds how long their addresses had no owner.
///
/// In a small cluster, this member receives datagrams from every other member each second. In a large cluster they are
/// rare, but each member is probed by some other member about once per interval. A member that becomes suspect was
/// therefore alive a few intervals earlier.
struct SignsOfLife {
  /// The number of intervals that may pass without a probe of a member.
  private static let margin = 5

  private let probeInterval: Duration
  /// The time of the last datagram from each address. Only members are tracked, because any host can send datagrams.
  private var heard: [MemberAddress: ContinuousClock.Instant] = [:]
  /// The last suspicion of each member, by name.
  private var missed: [String: ContinuousClock.Instant] = [:]

  init(probeInterval: Duration) { self.probeInterval = probeInterval }

  mutating func noteDatagram(from sender: MemberAddress, now: ContinuousClock.Instant) {
    if heard[sender] != nil { heard[sender] = now }
  }

  mutating func note(_ event: Memberlist.Event, now: ContinuousClock.Instant) {
    switch event {
    case .joined(let member), .updated(let member): heard[member.address] = now
    case .suspected(let member, _): missed[member.name] = now
    // Leaving is a sign of life.
    case .left(let member) where member.state == .left: heard[member.address] = now
    case .left, .judged, .conflict, .refuted, .answersOnlyStreams, .paused, .peerJoined,
      .peerFailed,
      .ignored, .hasLeft:
      break
    }
  }

  /// Returns the last sign of life of each departed member by name, and discards the entries of removed members.
  mutating func last(of members: [Member]) -> [String: ContinuousClock.Instant] {
    let addresses = Set(members.map(\.address))
    heard = heard.filter { addresses.contains($0.key) }
    let names = Set(members.map(\.name))
    missed = missed.filter { names.contains($0.key) }
    let gone = members.filter { !$0.state.isPresent }.compactMap { member in
      [heard[member.address], missed[member.name].map { $0 - probeInterval * Self.margin }]
        .compactMap(\.self).max().map { (member.name, $0) }
    }
    return Dictionary(gone) { first, _ in first }
  }
}
