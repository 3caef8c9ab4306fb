import Testing

@testable import Membership
@testable import MembershipTransport

struct SignsOfLifeTests {
  private let start = ContinuousClock.now

  private func member(_ number: UInt8, _ state: MemberState = .alive) throws -> Member {
    Member(
      name: "node\(number)",
      address: try #require(MemberAddress(bytes: [10, 0, 0, number], port: 7946)), metadata: [],
      incarnation: 1, state: state, versions: ProtocolVersions())
  }

  @Test func `A dead member's last datagram is its last sign of life`() throws {
    var signs = SignsOfLife(probeInterval: .seconds(1))
    signs.note(.joined(try member(1)), now: start)
    signs.noteDatagram(from: try member(1).address, now: start + .seconds(10))
    // Datagrams from hosts that are not members are ignored.
    signs.noteDatagram(from: try member(2).address, now: start + .seconds(10))
    signs.note(.suspected(try member(1), by: "node3"), now: start + .seconds(12))
    let last = signs.last(of: [try member(1, .dead), try member(2, .dead), try member(3)])
    #expect(last == ["node1": start + .seconds(10)])
  }

  @Test func `The last sign of life can be estimated from the suspicion`() throws {
    var signs = SignsOfLife(probeInterval: .seconds(1))
    signs.note(.joined(try member(1)), now: start)
    signs.note(.suspected(try member(1), by: "node3"), now: start + .seconds(60))
    #expect(signs.last(of: [try member(1, .dead)]) == ["node1": start + .seconds(55)])
  }

  @Test func `A leave message is a sign of life`() throws {
    var signs = SignsOfLife(probeInterval: .seconds(1))
    signs.note(.joined(try member(1)), now: start)
    signs.note(.left(try member(1, .left)), now: start + .seconds(9))
    #expect(signs.last(of: [try member(1, .left)]) == ["node1": start + .seconds(9)])
  }
}
