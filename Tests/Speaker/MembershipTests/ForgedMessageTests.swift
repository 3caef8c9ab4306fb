import SeededRandomness
import Testing

@testable import Membership

/// Checks that one gossip exchange restores a live member's state, no matter which messages an attacker forges with the
/// key.
struct ForgedMessageTests {
  private static let boundaryIncarnations: [UInt32] = [
    1, 2, 3, 1 << 16, 1 << 30 - 1, 1 << 30, 1 << 30 + 1, 1 << 31 - 1, 1 << 31, 1 << 31 + 1,
    3 << 30, .max - 1, .max,
  ]

  private static let realMetadata: [UInt8] = [7]
  private static let attackerHost = "10.0.0.66"

  /// Returns a member `me` at 10.0.0.1, and another member at 10.0.0.9 that has `me` in its table.
  private func makeMembers(seed: UInt64) throws -> (
    member: MembershipHarness, other: MembershipHarness
  ) {
    var other = try MembershipHarness(seed: seed)
    // Replace the state machine, because `MembershipHarness` always names its member `me`.
    var configuration = MembershipStateMachine.Configuration(
      name: "other", address: try address("10.0.0.9"))
    configuration.parameters.isCompressionEnabled = false
    other.stateMachine = try MembershipStateMachine(configuration)
    _ = other.stateMachine.start(now: other.now, using: &other.generator)
    other.receiveDatagram(
      .alive(
        try MembershipHarness.alive("me", MembershipHarness.localHost, metadata: Self.realMetadata)),
      from: MembershipHarness.localHost)
    other.drainBroadcasts()
    return (try MembershipHarness(metadata: Self.realMetadata, seed: seed), other)
  }

  /// Delivers the other member's broadcasts to the member, and the member's responses and broadcasts back.
  private func exchangeGossip(_ member: inout MembershipHarness, _ other: inout MembershipHarness) {
    for message in other.broadcasts {
      for case .send(let responses, to: "10.0.0.9") in member.receiveDatagram(
        message, from: "10.0.0.9")
      {
        for response in responses {
          other.receiveDatagram(response, from: MembershipHarness.localHost)
        }
      }
    }
    for message in member.broadcasts {
      other.receiveDatagram(message, from: MembershipHarness.localHost)
    }
  }

  private func expectStateRestored(in other: MembershipHarness, history: [String]) {
    #expect(other.state("me") == .alive, "\(history)")
    #expect(other.member("me")?.metadata == Self.realMetadata, "\(history)")
  }

  @Test(arguments: boundaryIncarnations)
  func `Forged alive and dead messages with equal incarnations are refuted`(incarnation: UInt32)
    throws
  {
    for accuser in ["x", "me"] {
      var (member, other) = try makeMembers(seed: 1)
      other.receiveDatagram(
        .alive(
          try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: incarnation)),
        from: Self.attackerHost)
      other.receiveDatagram(
        .dead(Accusation(incarnation: incarnation, node: "me", accuser: accuser)),
        from: Self.attackerHost)
      exchangeGossip(&member, &other)
      expectStateRestored(in: other, history: ["\(incarnation) \(accuser)"])
    }
  }

  @Test(arguments: 0..<sampleSize(of: 20 as UInt64))
  func `Any sequence of forged messages is refuted within one exchange`(seed: UInt64) throws {
    var generator = SeededGenerator(seed: seed)
    for _ in 0..<500 {
      var (member, other) = try makeMembers(seed: seed)
      var history: [String] = []
      for _ in 0..<Int.random(in: 1...8, using: &generator) {
        let incarnation = Self.boundaryIncarnations.randomElement(using: &generator) ?? 1
        let message = try forgedMessage(incarnation, &generator)
        // Sometimes spoof the member's own address.
        let source =
          Int.random(in: 0..<4, using: &generator) == 0
          ? MembershipHarness.localHost : Self.attackerHost
        let isForBoth = Bool.random(using: &generator)
        history.append("\(message) from \(source)\(isForBoth ? " to both" : "")")
        other.receiveDatagram(message, from: source)
        if isForBoth { member.receiveDatagram(message, from: Self.attackerHost) }
      }
      exchangeGossip(&member, &other)
      expectStateRestored(in: other, history: history)
    }
  }

  private func forgedMessage(
    _ incarnation: UInt32, _ generator: inout SeededGenerator
  ) throws -> Message {
    switch Int.random(in: 0..<4, using: &generator) {
    case 0: .suspect(Accusation(incarnation: incarnation, node: "me", accuser: "x"))
    case 1: .dead(Accusation(incarnation: incarnation, node: "me", accuser: "x"))
    case 2: .dead(Accusation(incarnation: incarnation, node: "me", accuser: "me"))
    default:
      .alive(
        try MembershipHarness.alive(
          "me", MembershipHarness.localHost, incarnation: incarnation, metadata: [6, 6]))
    }
  }

  @Test func `A member is notified of a leave message that it did not send itself`() throws {
    let leaveMessage = Message.dead(Accusation(incarnation: 1, node: "b", accuser: "b"))
    for (source, isCorrected) in [(Self.attackerHost, true), ("10.0.0.2", false)] {
      var harness = try MembershipHarness(others: ["b"])
      let effects = harness.receiveDatagram(leaveMessage, from: source)
      #expect(effects.contains(.send([leaveMessage], to: "10.0.0.2")) == isCorrected)
    }
  }
}
