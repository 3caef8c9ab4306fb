import SeededRandomness
import Testing

@testable import Membership

/// Whatever an attacker with the key claims about a live member, one gossip exchange restores the correct state.
struct HostileStatementTests {
  private static let incarnations: [UInt32] = [
    1, 2, 3, 1 << 16, 1 << 30 - 1, 1 << 30, 1 << 30 + 1, 1 << 31 - 1, 1 << 31, 1 << 31 + 1,
    3 << 30, .max - 1, .max,
  ]

  private static let truth: [UInt8] = [7]
  private static let hostile = "10.0.0.66"

  /// Returns a member `me` at 10.0.0.1, and another member at 10.0.0.9 that has `me` in its table.
  private func members(seed: UInt64) throws -> (member: Bench, other: Bench) {
    var other = try Bench(seed: seed)
    // Replace the state machine, because `Bench` always names its member `me`.
    var configuration = Memberlist.Configuration(name: "other", address: try address("10.0.0.9"))
    configuration.parameters.compresses = false
    other.core = try Memberlist(configuration)
    _ = other.core.start(now: other.now, using: &other.generator)
    other.hear(
      .alive(try Bench.alive("me", Bench.own, metadata: Self.truth)), from: Bench.own)
    other.drain()
    return (try Bench(metadata: Self.truth, seed: seed), other)
  }

  /// Delivers the other member's broadcasts to the member, and the member's responses and broadcasts back.
  private func exchange(_ member: inout Bench, _ other: inout Bench) {
    for news in other.news {
      for case .send(let answers, to: "10.0.0.9") in member.hear(news, from: "10.0.0.9") {
        for answer in answers { other.hear(answer, from: Bench.own) }
      }
    }
    for news in member.news { other.hear(news, from: Bench.own) }
  }

  private func expectTruth(_ other: Bench, _ said: [String]) {
    #expect(other.state("me") == .alive, "\(said)")
    #expect(other.member("me")?.metadata == Self.truth, "\(said)")
  }

  @Test(arguments: incarnations)
  func `Forged alive and dead messages with one incarnation are refuted`(incarnation: UInt32)
    throws
  {
    for accuser in ["x", "me"] {
      var (member, other) = try members(seed: 1)
      other.hear(
        .alive(try Bench.alive("me", Bench.own, incarnation: incarnation)), from: Self.hostile)
      other.hear(
        .dead(Accusation(incarnation: incarnation, node: "me", from: accuser)), from: Self.hostile)
      exchange(&member, &other)
      expectTruth(other, ["\(incarnation) \(accuser)"])
    }
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func `Any sequence of forged messages is refuted within one exchange`(seed: UInt64) throws {
    var generator = SeededGenerator(seed: seed)
    for _ in 0..<500 {
      var (member, other) = try members(seed: seed)
      var said: [String] = []
      for _ in 0..<Int.random(in: 1...8, using: &generator) {
        let incarnation = Self.incarnations.randomElement(using: &generator) ?? 1
        let message = try statement(incarnation, &generator)
        // Sometimes spoof the member's own address.
        let source = Int.random(in: 0..<4, using: &generator) == 0 ? Bench.own : Self.hostile
        let isForBoth = Bool.random(using: &generator)
        said.append("\(message) from \(source)\(isForBoth ? " to both" : "")")
        other.hear(message, from: source)
        if isForBoth { member.hear(message, from: Self.hostile) }
      }
      exchange(&member, &other)
      expectTruth(other, said)
    }
  }

  private func statement(
    _ incarnation: UInt32, _ generator: inout SeededGenerator
  ) throws -> Message {
    switch Int.random(in: 0..<4, using: &generator) {
    case 0: .suspect(Accusation(incarnation: incarnation, node: "me", from: "x"))
    case 1: .dead(Accusation(incarnation: incarnation, node: "me", from: "x"))
    case 2: .dead(Accusation(incarnation: incarnation, node: "me", from: "me"))
    default:
      .alive(try Bench.alive("me", Bench.own, incarnation: incarnation, metadata: [6, 6]))
    }
  }

  @Test func `A member is notified of a leave message that it did not send itself`() throws {
    let goodbye = Message.dead(Accusation(incarnation: 1, node: "b", from: "b"))
    for (source, isTold) in [(Self.hostile, true), ("10.0.0.2", false)] {
      var bench = try Bench(others: ["b"])
      let effects = bench.hear(goodbye, from: source)
      #expect(effects.contains(.send([goodbye], to: "10.0.0.2")) == isTold)
    }
  }
}
