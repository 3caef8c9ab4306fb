import Testing

@testable import Membership

/// Tests how messages change the state of members.
struct MembershipStateTests {
  private func accusation(
    _ node: String, by from: String = "x", _ incarnation: UInt32 = 1
  ) -> Accusation {
    Accusation(incarnation: incarnation, node: node, accuser: from)
  }

  // MARK: Alive

  @Test func `A member starts alive and announces itself`() throws {
    var harness = try MembershipHarness(metadata: [7])
    let own = try #require(harness.member("me"))
    #expect(own.state == .alive)
    #expect(own.incarnation == 1)
    #expect(own.metadata == [7])
    var fresh = try MembershipStateMachine(
      MembershipStateMachine.Configuration(
        name: "me", address: try address(MembershipHarness.localHost)))
    let actions = fresh.start(now: harness.now, using: &harness.generator)
    let timers = actions.compactMap { action -> MembershipStateMachine.Timer? in
      guard case .setTimer(let timer, let delay) = action else { return nil }
      #expect(delay >= .zero && delay <= .seconds(30))
      return timer
    }
    #expect(timers == [.probe, .gossip, .pushPull, .rejoin])
    #expect(actions.count == 4)
    #expect(fresh.broadcastQueue.count == 1)
    #expect(fresh.start(now: harness.now, using: &harness.generator) == [])
  }

  @Test func `An unknown member joins and its announcement is forwarded`() throws {
    var harness = try MembershipHarness()
    let alive = try MembershipHarness.alive("b", "10.0.0.2", incarnation: 3, metadata: [1])
    let effects = harness.receiveDatagram(.alive(alive))
    let member = try #require(harness.member("b"))
    #expect(effects == [.event(.joined(member))])
    #expect(member.state == .alive)
    #expect(member.incarnation == 3)
    #expect(member.metadata == [1])
    #expect(harness.broadcasts == [.alive(alive)])
  }

  @Test func `Older and equal incarnations change nothing`() throws {
    var harness = try MembershipHarness(others: ["b"])
    #expect(
      harness.receiveDatagram(.alive(try MembershipHarness.alive("b", "10.0.0.2", metadata: [9])))
        == [])
    #expect(
      harness.receiveDatagram(.alive(try MembershipHarness.alive("c", "10.0.0.3", incarnation: 0)))
        == [])
    #expect(harness.member("b")?.metadata == [])
    #expect(harness.member("c") == nil)
    #expect(harness.broadcasts == [])
  }

  @Test func `A newer incarnation is accepted but reported only if the contents changed`() throws {
    var harness = try MembershipHarness(others: ["b"])
    #expect(
      harness.receiveDatagram(.alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: 2)))
        == [])
    let effects = harness.receiveDatagram(
      .alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: 3, metadata: [5])))
    #expect(effects == [.event(.updated(try #require(harness.member("b"))))])
    #expect(harness.broadcasts.count == 1)
  }

  @Test func `An alive message without versions keeps the known versions`() throws {
    var harness = try MembershipHarness(others: ["b"])
    harness.receiveDatagram(
      .alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: 2, versions: nil)))
    #expect(harness.member("b")?.incarnation == 2)
    #expect(harness.member("b")?.versions == ProtocolVersions())
  }

  @Test func `Impossible versions are ignored`() throws {
    for bytes in [[0, 5, 2], [1, 0, 2], [3, 2, 2]] as [[UInt8]] {
      var harness = try MembershipHarness()
      let versions = ProtocolVersions(bytes: [bytes[0], bytes[1], bytes[2], 0, 0, 0])
      let effects = harness.receiveDatagram(
        .alive(try MembershipHarness.alive("b", "10.0.0.2", versions: versions)))
      #expect(effects == [.event(.ignored(.invalidVersions("b"), from: nil))])
      #expect(harness.member("b") == nil)
    }
  }

  @Test func `The same name at another address is a conflict`() throws {
    var harness = try MembershipHarness(others: ["b"])
    let member = try #require(harness.member("b"))
    let elsewhere = try MembershipHarness.alive("b", "10.0.0.99", incarnation: 8)
    let claimed = try address("10.0.0.99")
    #expect(
      harness.receiveDatagram(.alive(elsewhere)) == [.event(.conflict(member, claimed: claimed))])
    harness.receiveDatagram(.suspect(accusation("b")))
    #expect(
      harness.receiveDatagram(.alive(elsewhere)).contains { effect in
        if case .event(.conflict) = effect { true } else { false }
      })
    #expect(harness.member("b")?.address == member.address)
  }

  @Test func `A name can be reused at another address immediately after a leave`() throws {
    var harness = try MembershipHarness(others: ["b"])
    harness.receiveDatagram(.dead(accusation("b", by: "b", 5)))
    let effects = harness.receiveDatagram(
      .alive(try MembershipHarness.alive("b", "10.0.0.99", incarnation: 1)))
    let member = try #require(harness.member("b"))
    #expect(effects == [.event(.joined(member))])
    #expect(member.address == (try address("10.0.0.99")))
    #expect(member.incarnation == 1)
  }

  @Test(arguments: [Duration.zero, .seconds(10)])
  func `A dead member's name can be reused after the reclaim time`(reclaim: Duration) throws {
    var parameters = MemberlistParameters.lan
    parameters.deadNodeReclaimTime = reclaim
    var harness = try MembershipHarness(others: ["b"], parameters: parameters)
    harness.receiveDatagram(.dead(accusation("b")))
    let elsewhere = Message.alive(try MembershipHarness.alive("b", "10.0.0.99", incarnation: 2))
    harness.advanceTime(by: .seconds(10))
    harness.receiveDatagram(elsewhere)
    #expect(harness.state("b") == .dead)
    harness.advanceTime(by: .milliseconds(1))
    harness.receiveDatagram(elsewhere)
    #expect(harness.state("b") == (reclaim == .zero ? .dead : .alive))
  }

  @Test(arguments: [MemberState.alive, .suspect, .dead])
  func `A name can be reused at its expected address immediately`(state: MemberState)
    throws
  {
    var harness = try MembershipHarness(others: ["b"])
    switch state {
    case .suspect: harness.receiveDatagram(.suspect(accusation("b")))
    case .dead: harness.receiveDatagram(.dead(accusation("b")))
    case .alive, .left: break
    }
    let (new, old) = (try address("10.0.0.99"), try address("10.0.0.2"))
    _ = harness.callStateMachine { stateMachine, now, generator in
      stateMachine.setPeers([new], names: ["b": new], now: now, using: &generator)
    }
    let third = Message.alive(try MembershipHarness.alive("b", "10.0.0.98", incarnation: 9))
    harness.receiveDatagram(third)
    #expect(harness.member("b")?.address == old)
    harness.receiveDatagram(.alive(try MembershipHarness.alive("b", "10.0.0.99", incarnation: 1)))
    #expect(harness.member("b")?.address == new)
    #expect(harness.member("b")?.incarnation == 1)
    #expect(harness.state("b") == .alive)
    // Stale gossip about the machine that previously used the name has no effect.
    harness.receiveDatagram(.alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: 57)))
    #expect(harness.member("b")?.address == new)
    #expect(harness.state("b") == .alive)
  }

  @Test func `The size of the member table is limited`() throws {
    var harness = try MembershipHarness()
    for index in 0..<Limits.maximumMembers - 1 {
      harness.receiveDatagram(.alive(try MembershipHarness.alive("n\(index)", "10.1.0.1")))
    }
    #expect(harness.stateMachine.members.count == Limits.maximumMembers)
    #expect(
      harness.receiveDatagram(.alive(try MembershipHarness.alive("late", "10.1.0.1")))
        == [.event(.ignored(.tooManyMembers, from: nil))])
  }

  // MARK: Suspect

  @Test func `A suspicion is forwarded and the member is declared dead on timeout`() throws {
    var harness = try MembershipHarness(others: ["b"])
    let effects = harness.receiveDatagram(.suspect(accusation("b")))
    let member = try #require(harness.member("b"))
    #expect(member.state == .suspect)
    #expect(
      effects == [
        .timer(.suspicion("b"), .seconds(4)), .event(.suspected(member, by: "x")),
      ])
    #expect(harness.broadcasts == [.suspect(accusation("b"))])

    #expect(
      harness.fire(.suspicion("b"), after: .milliseconds(3999))
        == [.timer(.suspicion("b"), .milliseconds(1))])
    let death = harness.fire(.suspicion("b"), after: .milliseconds(1))
    #expect(
      death == [
        .cancel(.suspicion("b")), .event(.left(try #require(harness.member("b")))),
      ])
    #expect(harness.state("b") == .dead)
    #expect(harness.broadcasts == [.dead(accusation("b", by: "me"))])
    // A stale timer has no effect.
    #expect(harness.fire(.suspicion("b")) == [])
  }

  @Test func `Confirmations shorten a suspicion and are forwarded`() throws {
    var harness = try MembershipHarness(others: ["b", "c", "d", "e"])
    #expect(
      harness.receiveDatagram(.suspect(accusation("b"))).first
        == .timer(.suspicion("b"), .seconds(24)))
    #expect(harness.receiveDatagram(.suspect(accusation("b"))) == [])
    harness.advanceTime(by: .seconds(1))
    #expect(
      harness.receiveDatagram(.suspect(accusation("b", by: "y")))
        == [.timer(.suspicion("b"), .milliseconds(10_381))])
    #expect(harness.broadcasts == [.suspect(accusation("b", by: "y"))])
    #expect(
      harness.receiveDatagram(.suspect(accusation("b", by: "z"))) == [
        .timer(.suspicion("b"), .seconds(3))
      ])
    #expect(harness.receiveDatagram(.suspect(accusation("b", by: "w"))) == [])
    #expect(harness.broadcasts == [.suspect(accusation("b", by: "z"))])
  }

  @Test func `A late confirmation makes a suspicion expire immediately`() throws {
    var harness = try MembershipHarness(others: ["b", "c", "d", "e"])
    harness.receiveDatagram(.suspect(accusation("b")))
    harness.advanceTime(by: .seconds(12))
    #expect(
      harness.receiveDatagram(.suspect(accusation("b", by: "y"))) == [
        .timer(.suspicion("b"), .zero)
      ])
  }

  @Test func `A refutation clears a suspicion`() throws {
    var harness = try MembershipHarness(others: ["b"])
    harness.receiveDatagram(.suspect(accusation("b")))
    #expect(harness.receiveDatagram(.alive(try MembershipHarness.alive("b", "10.0.0.2"))) == [])
    #expect(harness.state("b") == .suspect)
    let effects = harness.receiveDatagram(
      .alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: 2)))
    let member = try #require(harness.stateMachine.status(of: "b")?.member)
    #expect(effects == [.cancel(.suspicion("b")), .event(.updated(member))])
    #expect(harness.state("b") == .alive)
  }

  @Test func `Suspicions of unknown or dead members and of old incarnations are ignored`() throws {
    var harness = try MembershipHarness(others: ["b", "c"])
    harness.receiveDatagram(.alive(try MembershipHarness.alive("c", "10.0.0.3", incarnation: 5)))
    harness.receiveDatagram(.dead(accusation("b")))
    harness.drainBroadcasts()
    #expect(harness.receiveDatagram(.suspect(accusation("nobody"))) == [])
    #expect(harness.receiveDatagram(.suspect(accusation("b", by: "x", 9))) == [])
    #expect(harness.receiveDatagram(.suspect(accusation("c", by: "x", 4))) == [])
    #expect(harness.broadcasts == [])
    #expect(harness.state("b") == .dead)
    #expect(harness.state("c") == .alive)
  }

  // MARK: Dead

  @Test func `A dead message is accepted and forwarded`() throws {
    var harness = try MembershipHarness(others: ["b"])
    harness.receiveDatagram(.suspect(accusation("b")))
    let effects = harness.receiveDatagram(.dead(accusation("b", by: "c")))
    #expect(
      effects == [
        .cancel(.suspicion("b")), .event(.left(try #require(harness.member("b")))),
      ])
    #expect(harness.state("b") == .dead)
    #expect(harness.broadcasts == [.dead(accusation("b", by: "c"))])
    // A duplicate has no effect.
    harness.drainBroadcasts()
    #expect(harness.receiveDatagram(.dead(accusation("b", by: "c"))) == [])
    #expect(harness.broadcasts == [])
  }

  @Test func `A member that declares itself dead has left`() throws {
    var harness = try MembershipHarness(others: ["b"])
    let effects = harness.receiveDatagram(.dead(accusation("b", by: "b")))
    #expect(harness.state("b") == .left)
    #expect(effects == [.event(.left(try #require(harness.member("b"))))])
  }

  @Test func `Dead messages about unknown members and old incarnations are ignored`() throws {
    var harness = try MembershipHarness(others: ["b"])
    harness.receiveDatagram(.alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: 2)))
    harness.drainBroadcasts()
    #expect(harness.receiveDatagram(.dead(accusation("nobody"))) == [])
    #expect(harness.receiveDatagram(.dead(accusation("b"))) == [])
    #expect(harness.state("b") == .alive)
    #expect(harness.broadcasts == [])
  }

  @Test func `A dead member rejoins with a newer incarnation`() throws {
    var harness = try MembershipHarness(others: ["b"])
    harness.receiveDatagram(.dead(accusation("b")))
    #expect(harness.receiveDatagram(.alive(try MembershipHarness.alive("b", "10.0.0.2"))) == [])
    let effects = harness.receiveDatagram(
      .alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: 2)))
    #expect(effects == [.event(.joined(try #require(harness.member("b"))))])
  }

  // MARK: Messages about the local member

  private func localAliveBroadcasts(incarnation: UInt32) throws -> [Message] {
    [
      .alive(
        try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: incarnation))
    ]
  }

  @Test func `A member refutes suspect and dead messages about itself`() throws {
    for message in [Message.suspect(accusation("me")), .dead(accusation("me"))] {
      var harness = try MembershipHarness()
      #expect(harness.receiveDatagram(message) == [.event(.refuted(incarnation: 2))])
      #expect(harness.state("me") == .alive)
      #expect(harness.stateMachine.healthScore == 1)
      #expect(harness.broadcasts == (try localAliveBroadcasts(incarnation: 2)))
    }
  }

  @Test func `A refutation uses a higher incarnation and old accusations are ignored`() throws {
    var harness = try MembershipHarness()
    #expect(
      harness.receiveDatagram(.suspect(accusation("me", by: "x", 41))) == [
        .event(.refuted(incarnation: 42))
      ])
    harness.drainBroadcasts()
    #expect(harness.receiveDatagram(.suspect(accusation("me", by: "x", 41))) == [])
    #expect(harness.receiveDatagram(.dead(accusation("me", by: "me", 7))) == [])
    #expect(harness.broadcasts == [])
  }

  @Test(arguments: [.max, .max - 1, 1 << 31 + 1, 1 << 30 + 1] as [UInt32])
  func `Accusations with an impossible incarnation change nothing`(incarnation: UInt32)
    throws
  {
    var harness = try MembershipHarness(others: ["b", "c"])
    for name in ["me", "b"] {
      let ignored = MembershipHarness.Effect.event(.ignored(.invalidIncarnation(name), from: nil))
      // The sender has accepted the impossible incarnation. If the accusation is about the local member, the sender
      // gets a correction.
      let responses = name == "me" ? [try expectedCorrection(for: incarnation)] : []
      for message in [
        Message.suspect(accusation(name, by: "c", incarnation)),
        .dead(accusation(name, by: "c", incarnation)),
      ] {
        #expect(harness.receiveDatagram(message, from: "10.0.0.3") == [ignored] + responses)
      }
      #expect(harness.state(name) == .alive)
      #expect(harness.member(name)?.incarnation == 1)
    }
    #expect(harness.broadcasts == [])
  }

  /// Returns the expected correction: an alive message with a higher incarnation (unless it would overflow) for other
  /// implementations, followed by one with the real incarnation.
  private func expectedCorrection(for incarnation: UInt32, realIncarnation: UInt32 = 1) throws
    -> MembershipHarness.Effect
  {
    let numbers = incarnation < .max ? [incarnation + 1, realIncarnation] : [realIncarnation]
    return .send(
      try numbers.map {
        .alive(try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: $0))
      },
      to: "10.0.0.3")
  }

  @Test(arguments: [.max, .max - 1, 1 << 31 + 1] as [UInt32])
  func `A table with an impossible incarnation is ignored`(incarnation: UInt32) throws {
    for state in [MemberState.alive, .suspect, .dead, .left] {
      var harness = try MembershipHarness(others: ["b"])
      let rows = try [("me", MembershipHarness.localHost), ("b", "10.0.0.2")].map { name, host in
        PushPull.Row(
          name: name, address: try address(host), metadata: [7], incarnation: incarnation,
          state: state, versions: ProtocolVersions())
      }
      let stream = try harness.acceptStream()
      _ = harness.receive(.pushPull(PushPull(isJoin: false, rows: rows)), on: stream)
      for name in ["me", "b"] {
        #expect(harness.state(name) == .alive)
        #expect(harness.member(name)?.incarnation == 1)
      }
      #expect(harness.broadcasts == [])
    }
  }

  @Test func `The highest valid accusation is refuted and the refutation is accepted`()
    throws
  {
    var (accused, other) = (try MembershipHarness(), try MembershipHarness(others: ["b"]))
    let highest: UInt32 = 1 << 30
    #expect(
      accused.receiveDatagram(.dead(accusation("me", by: "x", highest)))
        == [.event(.refuted(incarnation: highest + 1))])
    // Later accusations are validated against the member's new incarnation.
    #expect(
      accused.receiveDatagram(.dead(accusation("me", by: "x", highest + 1)))
        == [.event(.refuted(incarnation: highest + 2))])
    #expect(
      other.receiveDatagram(
        .alive(try MembershipHarness.alive("b", "10.0.0.2", incarnation: highest + 2))) == [])
    #expect(other.member("b")?.incarnation == highest + 2)
    // The member can still leave.
    other.receiveDatagram(.dead(accusation("b", by: "b", highest + 2)))
    #expect(other.state("b") == .left)
  }

  @Test func `A forged maximum incarnation does not prevent later refutations`() throws {
    var harness = try MembershipHarness()
    let last = Message.alive(
      try MembershipHarness.alive(
        "me", MembershipHarness.localHost, incarnation: .max, metadata: [1]))
    for _ in 0..<2 {
      #expect(
        harness.receiveDatagram(last, from: "10.0.0.3").last == (try expectedCorrection(for: .max)))
    }
    // The maximum can still be reached in several steps.
    for incarnation in [1 << 30, 2 << 30, 3 << 30, .max] as [UInt32] {
      harness.receiveDatagram(.dead(accusation("me", by: "x", incarnation)))
    }
    #expect(harness.member("me")?.incarnation == 1)
    #expect(harness.state("me") == .alive)
  }

  @Test func `A member in the other IP family is ignored`() throws {
    var harness = try MembershipHarness(others: ["b"])
    let address = try #require(
      MemberAddress(bytes: [0x20, 1] + Array(repeating: 1, count: 14), port: 7946))
    let alive = Alive(
      incarnation: 1, node: "six", address: address, metadata: nil, versions: ProtocolVersions())
    #expect(
      harness.receiveDatagram(.alive(alive)) == [.event(.ignored(.otherFamily("six"), from: nil))])
    #expect(harness.state("six") == nil)
    let effects = harness.callStateMachine { stateMachine, now, generator in
      stateMachine.setPeers([address], now: now, using: &generator)
    }
    #expect(effects == [])
  }

  @Test func `An alive message about this member is refuted only if newer or different`() throws {
    var harness = try MembershipHarness()
    #expect(
      harness.receiveDatagram(
        .alive(try MembershipHarness.alive("me", MembershipHarness.localHost))) == [])
    #expect(
      harness.receiveDatagram(
        .alive(try MembershipHarness.alive("me", MembershipHarness.localHost, metadata: [1])))
        == [.event(.refuted(incarnation: 2))])
    #expect(
      harness.receiveDatagram(
        .alive(try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: 9)))
        == [.event(.refuted(incarnation: 10))])
    #expect(
      harness.receiveDatagram(
        .alive(try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: 9)))
        == [])
    #expect(harness.broadcasts == (try localAliveBroadcasts(incarnation: 10)))
  }

  @Test func `Another host with the local member's name is a conflict`() throws {
    var harness = try MembershipHarness()
    let effects = harness.receiveDatagram(
      .alive(try MembershipHarness.alive("me", "10.0.0.77", incarnation: 5)))
    let claimed = try address("10.0.0.77")
    #expect(effects == [.event(.conflict(try #require(harness.member("me")), claimed: claimed))])
    #expect(harness.broadcasts == [])
  }

  @Test func `Changing the metadata increases the incarnation, and its size is limited`() throws {
    var harness = try MembershipHarness()
    let longest = [UInt8](repeating: 1, count: 512)
    #expect(
      harness.callStateMachine { stateMachine, now, generator in
        (try? stateMachine.setMetadata(longest, now: now, using: &generator)) ?? []
      } == [])
    #expect(harness.member("me")?.metadata == longest)
    #expect(
      harness.broadcasts
        == [
          .alive(
            try MembershipHarness.alive(
              "me", MembershipHarness.localHost, incarnation: 2, metadata: longest))
        ])
    #expect(throws: MembershipStateMachine.ConfigurationError.metadataTooLong(513)) {
      try harness.stateMachine.setMetadata(
        longest + [1], now: harness.now, using: &harness.generator)
    }
    harness.drainBroadcasts()
    _ = harness.callStateMachine { stateMachine, now, generator in
      (try? stateMachine.setMetadata(longest, now: now, using: &generator)) ?? []
    }
    #expect(harness.broadcasts == [])
  }

  @Test func `Other members are notified directly of changed metadata`() throws {
    var harness = try MembershipHarness(others: ["b", "c", "d"])
    let effects = harness.callStateMachine { stateMachine, now, generator in
      (try? stateMachine.setMetadata([1], now: now, using: &generator)) ?? []
    }
    let message = Message.alive(
      try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: 2, metadata: [1]))
    let hosts = ["10.0.0.2", "10.0.0.3", "10.0.0.4"]
    #expect(Set(effects) == Set(hosts.map { .send([message], to: $0) }))
    #expect(harness.broadcasts == [message])
    // Members are also notified directly when they still hold metadata from a previous process with this name.
    let old = Message.alive(
      try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: 7, metadata: [2]))
    let refutation = Message.alive(
      try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: 8, metadata: [1]))
    #expect(
      Set(harness.receiveDatagram(old))
        == Set(hosts.map { .send([refutation], to: $0) } + [.event(.refuted(incarnation: 8))]))
  }

  @Test func `Invalid name, label and metadata lengths are rejected`() throws {
    var configuration = MembershipStateMachine.Configuration(
      name: "", address: try address(MembershipHarness.localHost))
    #expect(throws: MembershipStateMachine.ConfigurationError.invalidNameLength(0)) {
      try MembershipStateMachine(configuration)
    }
    configuration.name = String(repeating: "n", count: 513)
    #expect(throws: MembershipStateMachine.ConfigurationError.invalidNameLength(513)) {
      try MembershipStateMachine(configuration)
    }
    configuration.name = "n"
    configuration.label = String(repeating: "l", count: 256)
    #expect(throws: MembershipStateMachine.ConfigurationError.labelTooLong(256)) {
      try MembershipStateMachine(configuration)
    }
    configuration.label = ""
    configuration.metadata = [UInt8](repeating: 1, count: 513)
    #expect(throws: MembershipStateMachine.ConfigurationError.metadataTooLong(513)) {
      try MembershipStateMachine(configuration)
    }
  }

  // MARK: Leaving

  @Test func `A leave message is sent directly to all members and then gossiped`() throws {
    var harness = try MembershipHarness(others: ["b", "c", "d"])
    harness.receiveDatagram(.dead(accusation("d")))
    harness.drainBroadcasts()
    let leaveMessage = Message.dead(accusation("me", by: "me"))
    let effects = harness.callStateMachine { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    #expect(
      Set(effects) == [
        .send([leaveMessage], to: "10.0.0.2"), .send([leaveMessage], to: "10.0.0.3"),
        .timer(.leave, .seconds(1)),
      ])
    #expect(harness.state("me") == .left)
    #expect(harness.broadcasts == [leaveMessage])
    // Two gossip rounds follow. The recipients are the two live members and the dead one.
    let gossip = harness.fire(.gossip, after: .milliseconds(100))
    #expect(
      gossip.filter { if case .send([leaveMessage], to: _) = $0 { true } else { false } }.count == 3
    )
    let last = harness.fire(.gossip, after: .milliseconds(100))
    #expect(last.suffix(2) == [.cancel(.leave), .event(.hasLeft)])
    #expect(harness.fire(.leave) == [])
    #expect(
      harness.callStateMachine { stateMachine, now, generator in
        stateMachine.leave(now: now, using: &generator)
      } == [])
  }

  @Test func `Leaving takes no longer than a second`() throws {
    var harness = try MembershipHarness(others: ["b"])
    _ = harness.callStateMachine { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    #expect(harness.fire(.leave, after: .seconds(1)) == [.cancel(.leave), .event(.hasLeft)])
  }

  @Test func `A leaving member refutes nothing`() throws {
    var harness = try MembershipHarness(others: ["b"])
    _ = harness.callStateMachine { stateMachine, now, generator in
      stateMachine.leave(now: now, using: &generator)
    }
    harness.drainBroadcasts()
    #expect(
      harness.receiveDatagram(
        .alive(try MembershipHarness.alive("me", MembershipHarness.localHost, incarnation: 9))) == [
          .cancel(.leave), .event(.hasLeft),
        ])
    #expect(harness.receiveDatagram(.suspect(accusation("me", by: "x", 9))) == [])
    #expect(harness.receiveDatagram(.dead(accusation("me", by: "x", 9))) == [])
    #expect(harness.state("me") == .left)
  }
}
