import Membership
import Testing

@testable import MembershipTransport

struct FirstJoinTests {
  private let timeouts = FirstJoin.Timeouts(
    afterFirstAnswer: .milliseconds(500), total: .seconds(3))
  private let peers: Set<MemberAddress>

  init() throws {
    peers = Set(
      try (1...3).map { try #require(MemberAddress(bytes: [10, 0, 0, $0], port: 7946)) })
  }

  private func peer(_ number: UInt8) throws -> MemberAddress {
    try #require(MemberAddress(bytes: [10, 0, 0, number], port: 7946))
  }

  @Test func `The join settles immediately without peers`() {
    var join = FirstJoin(timeouts: timeouts)
    #expect(!join.isSettled)
    #expect(join.begin([]) == .settled)
    #expect(join.isSettled)
  }

  @Test func `The join settles when all peers have responded or failed`() throws {
    var join = FirstJoin(timeouts: timeouts)
    #expect(join.begin(peers) == .waitAtMost(.seconds(3)))
    #expect(join.failed(try peer(1)) == .wait)
    #expect(join.answered(try peer(2)) == .waitAtMost(.milliseconds(500)))
    #expect(join.failed(try peer(3)) == .settled)
  }

  @Test func `Only the first response shortens the wait`() throws {
    var join = FirstJoin(timeouts: timeouts)
    _ = join.begin(peers)
    #expect(join.answered(try peer(1)) == .waitAtMost(.milliseconds(500)))
    #expect(join.answered(try peer(2)) == .wait)
    #expect(!join.isSettled)
    #expect(join.timeIsOver() == .settled)
    #expect(join.isSettled)
  }

  @Test func `The join settles on timeout when no peer responds`() {
    var join = FirstJoin(timeouts: timeouts)
    _ = join.begin(peers)
    #expect(join.timeIsOver() == .settled)
  }

  @Test func `Events after settling have no effect`() throws {
    var join = FirstJoin(timeouts: timeouts)
    _ = join.begin([])
    #expect(join.begin(peers) == .wait)
    #expect(join.answered(try peer(1)) == .wait)
    #expect(join.failed(try peer(1)) == .wait)
    #expect(join.timeIsOver() == .wait)
    #expect(join.isSettled)
  }

  @Test func `Events from unknown peers or before the start are ignored`() throws {
    var join = FirstJoin(timeouts: timeouts)
    #expect(join.answered(try peer(1)) == .wait)
    #expect(join.timeIsOver() == .wait)
    #expect(!join.isSettled)
    _ = join.begin(peers)
    #expect(join.failed(try peer(9)) == .wait)
    #expect(!join.isSettled)
  }
}
