import Testing

@testable import Membership
@testable import MembershipTransport

struct LastSeenTrackerTests {
  private let start = ContinuousClock.now

  private func member(_ number: UInt8, _ state: MemberState = .alive) throws -> Member {
    Member(
      name: "node\(number)",
      address: try #require(MemberAddress(bytes: [10, 0, 0, number], port: 7946)), metadata: [],
      incarnation: 1, state: state, versions: ProtocolVersions())
  }

  @Test func `A dead member's last datagram is its last sign of life`() throws {
    var tracker = LastSeenTracker(probeInterval: .seconds(1))
    tracker.record(.joined(try member(1)), now: start)
    tracker.recordDatagram(from: try member(1).address, now: start + .seconds(10))
    // Datagrams from hosts that are not members are ignored.
    tracker.recordDatagram(from: try member(2).address, now: start + .seconds(10))
    tracker.record(.suspected(try member(1), by: "node3"), now: start + .seconds(12))
    let last = tracker.pruneAndEstimateLastSeen(of: [
      try member(1, .dead), try member(2, .dead), try member(3),
    ])
    #expect(last == ["node1": start + .seconds(10)])
  }

  @Test func `The last sign of life can be estimated from the suspicion`() throws {
    var tracker = LastSeenTracker(probeInterval: .seconds(1))
    tracker.record(.joined(try member(1)), now: start)
    tracker.record(.suspected(try member(1), by: "node3"), now: start + .seconds(60))
    #expect(
      tracker.pruneAndEstimateLastSeen(of: [try member(1, .dead)]) == [
        "node1": start + .seconds(55)
      ])
  }

  @Test func `A leave message is a sign of life`() throws {
    var tracker = LastSeenTracker(probeInterval: .seconds(1))
    tracker.record(.joined(try member(1)), now: start)
    tracker.record(.left(try member(1, .left)), now: start + .seconds(9))
    #expect(
      tracker.pruneAndEstimateLastSeen(of: [try member(1, .left)]) == ["node1": start + .seconds(9)]
    )
  }
}
