import Membership
import Testing

@testable import MembershipTransport

struct InitialJoinTests {
  private let peers: Set<MemberAddress>

  init() throws {
    peers = Set(
      try (1...3).map { try #require(MemberAddress(bytes: [10, 0, 0, $0], port: 7946)) })
  }

  private func peer(_ number: UInt8) throws -> MemberAddress {
    try #require(MemberAddress(bytes: [10, 0, 0, number], port: 7946))
  }

  @Test func `The join completes immediately without peers`() {
    var join = InitialJoin()
    #expect(!join.isComplete)
    #expect(join.begin([]) == .complete)
    #expect(join.isComplete)
  }

  @Test func `The join completes when all peers have responded or failed`() throws {
    var join = InitialJoin()
    #expect(join.begin(peers) == .waitAtMost(.seconds(3)))
    #expect(join.peerFailed(try peer(1)) == .wait)
    #expect(join.peerResponded(try peer(2)) == .waitAtMost(.milliseconds(500)))
    #expect(join.peerFailed(try peer(3)) == .complete)
  }

  @Test func `Only the first response shortens the wait`() throws {
    var join = InitialJoin()
    _ = join.begin(peers)
    #expect(join.peerResponded(try peer(1)) == .waitAtMost(.milliseconds(500)))
    #expect(join.peerResponded(try peer(2)) == .wait)
    #expect(!join.isComplete)
    #expect(join.timedOut() == .complete)
    #expect(join.isComplete)
  }

  @Test func `The join completes on timeout when no peer responds`() {
    var join = InitialJoin()
    _ = join.begin(peers)
    #expect(join.timedOut() == .complete)
  }

  @Test func `Events after completion have no effect`() throws {
    var join = InitialJoin()
    _ = join.begin([])
    #expect(join.begin(peers) == .wait)
    #expect(join.peerResponded(try peer(1)) == .wait)
    #expect(join.peerFailed(try peer(1)) == .wait)
    #expect(join.timedOut() == .wait)
    #expect(join.isComplete)
  }

  @Test func `Events from unknown peers or before the start are ignored`() throws {
    var join = InitialJoin()
    #expect(join.peerResponded(try peer(1)) == .wait)
    #expect(join.timedOut() == .wait)
    #expect(!join.isComplete)
    _ = join.begin(peers)
    #expect(join.peerFailed(try peer(9)) == .wait)
    #expect(!join.isComplete)
  }
}
