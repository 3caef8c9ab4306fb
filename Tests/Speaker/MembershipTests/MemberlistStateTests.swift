import Testing

@testable import Membership

/// How messages change the state of members.
struct MemberlistStateTests {
  private func accusation(
    _ node: String, by from: String = "x", _ incarnation: UInt32 = 1
  ) -> Accusation {
    Accusation(incarnation: incarnation, node: node, from: from)
  }

  // MARK: Alive

  @Test func `A member starts alive and announces itself`() throws {
    var bench = try Bench(metadata: [7])
    let own = try #require(bench.member("me"))
    #expect(own.state == .alive)
    #expect(own.incarnation == 1)
    #expect(own.metadata == [7])
    var fresh = try Memberlist(
      Memberlist.Configuration(name: "me", address: try address(Bench.own)))
    let actions = fresh.start(now: bench.now, using: &bench.generator)
    let timers = actions.compactMap { action -> Memberlist.Timer? in
      guard case .setTimer(let timer, let delay) = action else { return nil }
      #expect(delay >= .zero && delay <= .seconds(30))
      return timer
    }
    #expect(timers == [.probe, .gossip, .pushPull, .rejoin])
    #expect(actions.count == 4)
    #expect(fresh.queuedBroadcasts == 1)
    #expect(fresh.start(now: bench.now, using: &bench.generator) == [])
  }

  @Test func `An unknown member joins and its announcement is forwarded`() throws {
    var bench = try Bench()
    let alive = try Bench.alive("b", "10.0.0.2", incarnation: 3, metadata: [1])
    let effects = bench.hear(.alive(alive))
    let member = try #require(bench.member("b"))
    #expect(effects == [.event(.joined(member))])
    #expect(member.state == .alive)
    #expect(member.incarnation == 3)
    #expect(member.metadata == [1])
    #expect(bench.news == [.alive(alive)])
  }

  @Test func `Older and equal incarnations change nothing`() throws {
    var bench = try Bench(others: ["b"])
    #expect(bench.hear(.alive(try Bench.alive("b", "10.0.0.2", metadata: [9]))) == [])
    #expect(bench.hear(.alive(try Bench.alive("c", "10.0.0.3", incarnation: 0))) == [])
    #expect(bench.member("b")?.metadata == [])
    #expect(bench.member("c") == nil)
    #expect(bench.news == [])
  }

  @Test func `A newer incarnation is accepted but reported only if the contents changed`() throws {
    var bench = try Bench(others: ["b"])
    #expect(bench.hear(.alive(try Bench.alive("b", "10.0.0.2", incarnation: 2))) == [])
    let effects = bench.hear(
      .alive(try Bench.alive("b", "10.0.0.2", incarnation: 3, metadata: [5])))
    #expect(effects == [.event(.updated(try #require(bench.member("b"))))])
    #expect(bench.news.count == 1)
  }

  @Test func `An alive message without versions keeps the known versions`() throws {
    var bench = try Bench(others: ["b"])
    bench.hear(.alive(try Bench.alive("b", "10.0.0.2", incarnation: 2, versions: nil)))
    #expect(bench.member("b")?.incarnation == 2)
    #expect(bench.member("b")?.versions == ProtocolVersions())
  }

  @Test func `Impossible versions are ignored`() throws {
    for bytes in [[0, 5, 2], [1, 0, 2], [3, 2, 2]] as [[UInt8]] {
      var bench = try Bench()
      let versions = ProtocolVersions(bytes: [bytes[0], bytes[1], bytes[2], 0, 0, 0])
      let effects = bench.hear(.alive(try Bench.alive("b", "10.0.0.2", versions: versions)))
      #expect(effects == [.event(.ignored(.impossibleVersions("b"), from: nil))])
      #expect(bench.member("b") == nil)
    }
  }

  @Test func `The same name at another address is a conflict`() throws {
    var bench = try Bench(others: ["b"])
    let member = try #require(bench.member("b"))
    let elsewhere = try Bench.alive("b", "10.0.0.99", incarnation: 8)
    let claimed = try address("10.0.0.99")
    #expect(bench.hear(.alive(elsewhere)) == [.event(.conflict(member, claimed: claimed))])
    bench.hear(.suspect(accusation("b")))
    #expect(
      bench.hear(.alive(elsewhere)).contains { effect in
        if case .event(.conflict) = effect { true } else { false }
      })
    #expect(bench.member("b")?.address == member.address)
  }

  @Test func `A name can be reused elsewhere immediately after a leave`() throws {
    var bench = try Bench(others: ["b"])
    bench.hear(.dead(accusation("b", by: "b", 5)))
    let effects = bench.hear(.alive(try Bench.alive("b", "10.0.0.99", incarnation: 1)))
    let member = try #require(bench.member("b"))
    #expect(effects == [.event(.joined(member))])
    #expect(member.address == (try address("10.0.0.99")))
    #expect(member.incarnation == 1)
  }

  @Test(arguments: [Duration.zero, .seconds(10)])
  func `A dead name can be reused elsewhere after the reclaim time`(reclaim: Duration) throws {
    var parameters = MemberlistParameters.lan
    parameters.deadNodeReclaim = reclaim
    var bench = try Bench(others: ["b"], parameters: parameters)
    bench.hear(.dead(accusation("b")))
    let elsewhere = Message.alive(try Bench.alive("b", "10.0.0.99", incarnation: 2))
    bench.wait(.seconds(10))
    bench.hear(elsewhere)
    #expect(bench.state("b") == .dead)
    bench.wait(.milliseconds(1))
    bench.hear(elsewhere)
    #expect(bench.state("b") == (reclaim == .zero ? .dead : .alive))
  }

  @Test(arguments: [MemberState.alive, .suspect, .dead])
  func `A name can move to its expected address immediately`(state: MemberState)
    throws
  {
    var bench = try Bench(others: ["b"])
    switch state {
    case .suspect: bench.hear(.suspect(accusation("b")))
    case .dead: bench.hear(.dead(accusation("b")))
    case .alive, .left: break
    }
    let (new, old) = (try address("10.0.0.99"), try address("10.0.0.2"))
    _ = bench.call { core, now, generator in
      core.setPeers([new], names: ["b": new], now: now, using: &generator)
    }
    let third = Message.alive(try Bench.alive("b", "10.0.0.98", incarnation: 9))
    bench.hear(third)
    #expect(bench.member("b")?.address == old)
    bench.hear(.alive(try Bench.alive("b", "10.0.0.99", incarnation: 1)))
    #expect(bench.member("b")?.address == new)
    #expect(bench.member("b")?.incarnation == 1)
    #expect(bench.state("b") == .alive)
    // Remaining gossip about the previous machine has no effect.
    bench.hear(.alive(try Bench.alive("b", "10.0.0.2", incarnation: 57)))
    #expect(bench.member("b")?.address == new)
    #expect(bench.state("b") == .alive)
  }

  @Test func `The size of the member table is limited`() throws {
    var bench = try Bench()
    for index in 0..<Limits.members - 1 {
      bench.hear(.alive(try Bench.alive("n\(index)", "10.1.0.1")))
    }
    #expect(bench.core.members.count == Limits.members)
    #expect(
      bench.hear(.alive(try Bench.alive("late", "10.1.0.1")))
        == [.event(.ignored(.tooManyMembers, from: nil))])
  }

  // MARK: Suspect

  @Test func `A suspicion is forwarded and the member is declared dead on timeout`() throws {
    var bench = try Bench(others: ["b"])
    let effects = bench.hear(.suspect(accusation("b")))
    let member = try #require(bench.member("b"))
    #expect(member.state == .suspect)
    #expect(
      effects == [
        .timer(.suspicion("b"), .seconds(4)), .event(.suspected(member, by: "x")),
      ])
    #expect(bench.news == [.suspect(accusation("b"))])

    #expect(
      bench.fire(.suspicion("b"), after: .milliseconds(3999))
        == [.timer(.suspicion("b"), .milliseconds(1))])
    let death = bench.fire(.suspicion("b"), after: .milliseconds(1))
    #expect(
      death == [
        .cancel(.suspicion("b")), .event(.left(try #require(bench.member("b")))),
      ])
    #expect(bench.state("b") == .dead)
    #expect(bench.news == [.dead(accusation("b", by: "me"))])
    // A stale timer has no effect.
    #expect(bench.fire(.suspicion("b")) == [])
  }

  @Test func `Confirmations shorten a suspicion and are forwarded`() throws {
    var bench = try Bench(others: ["b", "c", "d", "e"])
    #expect(bench.hear(.suspect(accusation("b"))).first == .timer(.suspicion("b"), .seconds(24)))
    #expect(bench.hear(.suspect(accusation("b"))) == [])
    bench.wait(.seconds(1))
    #expect(
      bench.hear(.suspect(accusation("b", by: "y")))
        == [.timer(.suspicion("b"), .milliseconds(10_381))])
    #expect(bench.news == [.suspect(accusation("b", by: "y"))])
    #expect(
      bench.hear(.suspect(accusation("b", by: "z"))) == [.timer(.suspicion("b"), .seconds(3))])
    #expect(bench.hear(.suspect(accusation("b", by: "w"))) == [])
    #expect(bench.news == [.suspect(accusation("b", by: "z"))])
  }

  @Test func `A late confirmation makes a suspicion expire immediately`() throws {
    var bench = try Bench(others: ["b", "c", "d", "e"])
    bench.hear(.suspect(accusation("b")))
    bench.wait(.seconds(12))
    #expect(bench.hear(.suspect(accusation("b", by: "y"))) == [.timer(.suspicion("b"), .zero)])
  }

  @Test func `A refutation clears a suspicion`() throws {
    var bench = try Bench(others: ["b"])
    bench.hear(.suspect(accusation("b")))
    #expect(bench.hear(.alive(try Bench.alive("b", "10.0.0.2"))) == [])
    #expect(bench.state("b") == .suspect)
    let effects = bench.hear(.alive(try Bench.alive("b", "10.0.0.2", incarnation: 2)))
    #expect(effects == [.cancel(.suspicion("b"))])
    #expect(bench.state("b") == .alive)
  }

  @Test func `Suspicions of unknown or dead members and of old incarnations are ignored`() throws {
    var bench = try Bench(others: ["b", "c"])
    bench.hear(.alive(try Bench.alive("c", "10.0.0.3", incarnation: 5)))
    bench.hear(.dead(accusation("b")))
    bench.drain()
    #expect(bench.hear(.suspect(accusation("nobody"))) == [])
    #expect(bench.hear(.suspect(accusation("b", by: "x", 9))) == [])
    #expect(bench.hear(.suspect(accusation("c", by: "x", 4))) == [])
    #expect(bench.news == [])
    #expect(bench.state("b") == .dead)
    #expect(bench.state("c") == .alive)
  }

  // MARK: Dead

  @Test func `A dead message is accepted and forwarded`() throws {
    var bench = try Bench(others: ["b"])
    bench.hear(.suspect(accusation("b")))
    let effects = bench.hear(.dead(accusation("b", by: "c")))
    #expect(
      effects == [
        .cancel(.suspicion("b")), .event(.left(try #require(bench.member("b")))),
      ])
    #expect(bench.state("b") == .dead)
    #expect(bench.news == [.dead(accusation("b", by: "c"))])
    // A duplicate has no effect.
    bench.drain()
    #expect(bench.hear(.dead(accusation("b", by: "c"))) == [])
    #expect(bench.news == [])
  }

  @Test func `A member that declares itself dead has left`() throws {
    var bench = try Bench(others: ["b"])
    let effects = bench.hear(.dead(accusation("b", by: "b")))
    #expect(bench.state("b") == .left)
    #expect(effects == [.event(.left(try #require(bench.member("b"))))])
  }

  @Test func `Dead messages about unknown members and old incarnations are ignored`() throws {
    var bench = try Bench(others: ["b"])
    bench.hear(.alive(try Bench.alive("b", "10.0.0.2", incarnation: 2)))
    bench.drain()
    #expect(bench.hear(.dead(accusation("nobody"))) == [])
    #expect(bench.hear(.dead(accusation("b"))) == [])
    #expect(bench.state("b") == .alive)
    #expect(bench.news == [])
  }

  @Test func `A dead member rejoins with a newer incarnation`() throws {
    var bench = try Bench(others: ["b"])
    bench.hear(.dead(accusation("b")))
    #expect(bench.hear(.alive(try Bench.alive("b", "10.0.0.2"))) == [])
    let effects = bench.hear(.alive(try Bench.alive("b", "10.0.0.2", incarnation: 2)))
    #expect(effects == [.event(.joined(try #require(bench.member("b"))))])
  }

  // MARK: Messages about the local member

  private func ownNews(_ incarnation: UInt32) throws -> [Message] {
    [.alive(try Bench.alive("me", Bench.own, incarnation: incarnation))]
  }

  @Test func `A member refutes suspect and dead messages about itself`() throws {
    for message in [Message.suspect(accusation("me")), .dead(accusation("me"))] {
      var bench = try Bench()
      #expect(bench.hear(message) == [.event(.refuted(incarnation: 2))])
      #expect(bench.state("me") == .alive)
      #expect(bench.core.healthScore == 1)
      #expect(bench.news == (try ownNews(2)))
    }
  }

  @Test func `A refutation uses a higher incarnation and old accusations are ignored`() throws {
    var bench = try Bench()
    #expect(
      bench.hear(.suspect(accusation("me", by: "x", 41))) == [.event(.refuted(incarnation: 42))])
    bench.drain()
    #expect(bench.hear(.suspect(accusation("me", by: "x", 41))) == [])
    #expect(bench.hear(.dead(accusation("me", by: "me", 7))) == [])
    #expect(bench.news == [])
  }

  @Test(arguments: [.max, .max - 1, 1 << 31 + 1, 1 << 30 + 1] as [UInt32])
  func `Accusations with an impossible incarnation change nothing`(incarnation: UInt32)
    throws
  {
    var bench = try Bench(others: ["b", "c"])
    for name in ["me", "b"] {
      let ignored = Bench.Effect.event(.ignored(.impossibleIncarnation(name), from: nil))
      // A member that forwards such an accusation about the local member has accepted it, so it gets a correction.
      let answers = name == "me" ? [try answer(to: incarnation)] : []
      for message in [
        Message.suspect(accusation(name, by: "c", incarnation)),
        .dead(accusation(name, by: "c", incarnation)),
      ] {
        #expect(bench.hear(message, from: "10.0.0.3") == [ignored] + answers)
      }
      #expect(bench.state(name) == .alive)
      #expect(bench.member(name)?.incarnation == 1)
    }
    #expect(bench.news == [])
  }

  /// The expected correction: a higher incarnation for other implementations, if there is one, and the real one.
  private func answer(to incarnation: UInt32, own: UInt32 = 1) throws -> Bench.Effect {
    let numbers = incarnation < .max ? [incarnation + 1, own] : [own]
    return .send(
      try numbers.map { .alive(try Bench.alive("me", Bench.own, incarnation: $0)) },
      to: "10.0.0.3")
  }

  @Test(arguments: [.max, .max - 1, 1 << 31 + 1] as [UInt32])
  func `A table with an impossible incarnation is ignored`(incarnation: UInt32) throws {
    for state in [MemberState.alive, .suspect, .dead, .left] {
      var bench = try Bench(others: ["b"])
      let rows = try [("me", Bench.own), ("b", "10.0.0.2")].map { name, host in
        PushPull.Row(
          name: name, address: try address(host), metadata: [7], incarnation: incarnation,
          state: state, versions: ProtocolVersions())
      }
      let stream = try bench.accept()
      _ = bench.receive(.pushPull(PushPull(isJoin: false, rows: rows)), on: stream)
      for name in ["me", "b"] {
        #expect(bench.state(name) == .alive)
        #expect(bench.member(name)?.incarnation == 1)
      }
      #expect(bench.news == [])
    }
  }

  @Test func `The highest valid accusation is refuted and the refutation is accepted`()
    throws
  {
    var (accused, other) = (try Bench(), try Bench(others: ["b"]))
    let highest: UInt32 = 1 << 30
    #expect(
      accused.hear(.dead(accusation("me", by: "x", highest)))
        == [.event(.refuted(incarnation: highest + 1))])
    // Further accusations are valid only relative to the member's new incarnation.
    #expect(
      accused.hear(.dead(accusation("me", by: "x", highest + 1)))
        == [.event(.refuted(incarnation: highest + 2))])
    #expect(
      other.hear(.alive(try Bench.alive("b", "10.0.0.2", incarnation: highest + 2))) == [])
    #expect(other.member("b")?.incarnation == highest + 2)
    // It can still die.
    other.hear(.dead(accusation("b", by: "b", highest + 2)))
    #expect(other.state("b") == .left)
  }

  @Test func `A forged maximum incarnation does not prevent later refutations`() throws {
    var bench = try Bench()
    let last = Message.alive(try Bench.alive("me", Bench.own, incarnation: .max, metadata: [1]))
    for _ in 0..<2 {
      #expect(bench.hear(last, from: "10.0.0.3").last == (try answer(to: .max)))
    }
    // The maximum can still be reached in several steps.
    for incarnation in [1 << 30, 2 << 30, 3 << 30, .max] as [UInt32] {
      bench.hear(.dead(accusation("me", by: "x", incarnation)))
    }
    #expect(bench.member("me")?.incarnation == 1)
    #expect(bench.state("me") == .alive)
  }

  @Test func `A member in the other IP family is ignored`() throws {
    var bench = try Bench(others: ["b"])
    let address = try #require(
      MemberAddress(bytes: [0x20, 1] + Array(repeating: 1, count: 14), port: 7946))
    let alive = Alive(
      incarnation: 1, node: "six", address: address, metadata: nil, versions: ProtocolVersions())
    #expect(bench.hear(.alive(alive)) == [.event(.ignored(.otherFamily("six"), from: nil))])
    #expect(bench.state("six") == nil)
    let effects = bench.call { core, now, generator in
      core.setPeers([address], now: now, using: &generator)
    }
    #expect(effects == [])
  }

  @Test func `An alive message about oneself is refuted only if newer or different`() throws {
    var bench = try Bench()
    #expect(bench.hear(.alive(try Bench.alive("me", Bench.own))) == [])
    #expect(
      bench.hear(.alive(try Bench.alive("me", Bench.own, metadata: [1])))
        == [.event(.refuted(incarnation: 2))])
    #expect(
      bench.hear(.alive(try Bench.alive("me", Bench.own, incarnation: 9)))
        == [.event(.refuted(incarnation: 10))])
    #expect(bench.hear(.alive(try Bench.alive("me", Bench.own, incarnation: 9))) == [])
    #expect(bench.news == (try ownNews(10)))
  }

  @Test func `Another host with the local member's name is a conflict`() throws {
    var bench = try Bench()
    let effects = bench.hear(.alive(try Bench.alive("me", "10.0.0.77", incarnation: 5)))
    let claimed = try address("10.0.0.77")
    #expect(effects == [.event(.conflict(try #require(bench.member("me")), claimed: claimed))])
    #expect(bench.news == [])
  }

  @Test func `Changed metadata gets a new incarnation, and has a limit`() throws {
    var bench = try Bench()
    let longest = [UInt8](repeating: 1, count: 512)
    #expect(
      bench.call { core, now, generator in
        (try? core.setMetadata(longest, now: now, using: &generator)) ?? []
      } == [])
    #expect(bench.member("me")?.metadata == longest)
    #expect(
      bench.news
        == [.alive(try Bench.alive("me", Bench.own, incarnation: 2, metadata: longest))])
    #expect(throws: Memberlist.ConfigurationError.metadataTooLong(513)) {
      try bench.core.setMetadata(longest + [1], now: bench.now, using: &bench.generator)
    }
    bench.drain()
    _ = bench.call { core, now, generator in
      (try? core.setMetadata(longest, now: now, using: &generator)) ?? []
    }
    #expect(bench.news == [])
  }

  @Test func `Other members are notified directly of changed metadata`() throws {
    var bench = try Bench(others: ["b", "c", "d"])
    let effects = bench.call { core, now, generator in
      (try? core.setMetadata([1], now: now, using: &generator)) ?? []
    }
    let news = Message.alive(try Bench.alive("me", Bench.own, incarnation: 2, metadata: [1]))
    let hosts = ["10.0.0.2", "10.0.0.3", "10.0.0.4"]
    #expect(Set(effects) == Set(hosts.map { .send([news], to: $0) }))
    #expect(bench.news == [news])
    // This also applies when other members still hold data from a previous process with this name.
    let old = Message.alive(try Bench.alive("me", Bench.own, incarnation: 7, metadata: [2]))
    let answer = Message.alive(try Bench.alive("me", Bench.own, incarnation: 8, metadata: [1]))
    #expect(
      Set(bench.hear(old))
        == Set(hosts.map { .send([answer], to: $0) } + [.event(.refuted(incarnation: 8))]))
  }

  @Test func `Invalid name, label and metadata lengths are rejected`() throws {
    var configuration = Memberlist.Configuration(name: "", address: try address(Bench.own))
    #expect(throws: Memberlist.ConfigurationError.badNameLength(0)) {
      try Memberlist(configuration)
    }
    configuration.name = String(repeating: "n", count: 513)
    #expect(throws: Memberlist.ConfigurationError.badNameLength(513)) {
      try Memberlist(configuration)
    }
    configuration.name = "n"
    configuration.label = String(repeating: "l", count: 256)
    #expect(throws: Memberlist.ConfigurationError.labelTooLong(256)) {
      try Memberlist(configuration)
    }
    configuration.label = ""
    configuration.metadata = [UInt8](repeating: 1, count: 513)
    #expect(throws: Memberlist.ConfigurationError.metadataTooLong(513)) {
      try Memberlist(configuration)
    }
  }

  // MARK: Leaving

  @Test func `A leave message is sent directly to all members and then gossiped`() throws {
    var bench = try Bench(others: ["b", "c", "d"])
    bench.hear(.dead(accusation("d")))
    bench.drain()
    let goodbye = Message.dead(accusation("me", by: "me"))
    let effects = bench.call { core, now, generator in
      core.leave(now: now, using: &generator)
    }
    #expect(
      Set(effects) == [
        .send([goodbye], to: "10.0.0.2"), .send([goodbye], to: "10.0.0.3"),
        .timer(.leave, .seconds(1)),
      ])
    #expect(bench.state("me") == .left)
    #expect(bench.news == [goodbye])
    // Two gossip rounds follow. The recipients are the two live members and the dead one.
    let gossip = bench.fire(.gossip, after: .milliseconds(100))
    #expect(
      gossip.filter { if case .send([goodbye], to: _) = $0 { true } else { false } }.count == 3)
    let last = bench.fire(.gossip, after: .milliseconds(100))
    #expect(last.suffix(2) == [.cancel(.leave), .event(.hasLeft)])
    #expect(bench.fire(.leave) == [])
    #expect(bench.call { core, now, generator in core.leave(now: now, using: &generator) } == [])
  }

  @Test func `Leaving takes no longer than a second`() throws {
    var bench = try Bench(others: ["b"])
    _ = bench.call { core, now, generator in core.leave(now: now, using: &generator) }
    #expect(bench.fire(.leave, after: .seconds(1)) == [.cancel(.leave), .event(.hasLeft)])
  }

  @Test func `A leaving member refutes nothing`() throws {
    var bench = try Bench(others: ["b"])
    _ = bench.call { core, now, generator in core.leave(now: now, using: &generator) }
    bench.drain()
    #expect(
      bench.hear(.alive(try Bench.alive("me", Bench.own, incarnation: 9))) == [
        .cancel(.leave), .event(.hasLeft),
      ])
    #expect(bench.hear(.suspect(accusation("me", by: "x", 9))) == [])
    #expect(bench.hear(.dead(accusation("me", by: "x", 9))) == [])
    #expect(bench.state("me") == .left)
  }
}
