import NetworkAddresses
import SeededRandomness
import Testing

@testable import BFD

/// A session table with a manual clock.
private struct Bench {
  var now = ContinuousClock.now
  var table = SessionTable()
  var generator = SeededGenerator(seed: 1)

  static let peer = IPAddress.v4(IPv4Address(rawValue: 0xc000_0202))
  static let own = IPAddress.v4(IPv4Address(rawValue: 0xc000_0201))

  mutating func set(_ sessions: SessionSettings...) -> [Action] {
    var actions: [Action] = []
    table.setSessions(sessions, now: now, using: &generator, into: &actions)
    return actions
  }

  /// Advances the clock and runs all timers that become due.
  mutating func advance(by duration: Duration = .zero) -> [Action] {
    var actions: [Action] = []
    let end = now + duration
    while let deadline = table.deadline, deadline <= end {
      now = max(now, deadline)
      table.advance(now: now, using: &generator, into: &actions)
    }
    now = end
    return actions
  }

  mutating func receive(
    _ state: BFDSessionState, from source: IPAddress = peer, to destination: IPAddress = own,
    kind: SessionKind = .singleHop, interface: Int32 = 2, timeToLive: Int32 = 255,
    vrf: String? = nil, yourDiscr: UInt32 = 0
  ) -> [Action] {
    var bytes: [UInt8] = []
    ControlPacket(state: state, myDiscr: 77, yourDiscr: yourDiscr).encode(into: &bytes)
    var actions: [Action] = []
    table.receive(
      bytes.span.bytes,
      .init(
        source: source, destination: destination, kind: kind, interface: interface,
        timeToLive: timeToLive, vrf: vrf),
      now: now, using: &generator, into: &actions)
    return actions
  }
}

extension [Action] {
  fileprivate var sent: [ControlPacket] {
    compactMap { if case .send(let packet, _, _) = $0 { packet } else { nil } }
  }

  fileprivate var kinds: [SessionKind] {
    compactMap { if case .send(_, _, let kind) = $0 { kind } else { nil } }
  }
}

struct SessionTableTests {
  private static let settings = SessionSettings(SessionKey(peer: Bench.peer))

  // MARK: Session lookup

  @Test func `A first packet finds its session by address, later ones by discriminator`() throws {
    var bench = Bench()
    _ = bench.set(Self.settings)
    let own = try #require(bench.advance().sent.first?.myDiscr)
    #expect(bench.receive(.down).sent.map(\.yourDiscr) == [77])
    #expect(bench.receive(.initialize, yourDiscr: own).sent.map(\.state) == [.up])
    #expect(bench.receive(.up, yourDiscr: own &+ 1) == [])
    #expect(bench.receive(.up, from: Bench.own, yourDiscr: own) == [])
    #expect(bench.receive(.down, from: Bench.own) == [])
    #expect(bench.table.dropped == [.noSession: 3])
  }

  @Test func `Sessions to one peer are distinguished by local address, interface and VRF`() {
    let other = IPAddress.v4(IPv4Address(rawValue: 0xc000_0203))
    var bench = Bench()
    bench.table.setInterfaces(["eth1": 3])
    let keys = [
      SessionKey(peer: Bench.peer, local: Bench.own), SessionKey(peer: Bench.peer, vrf: "red"),
      SessionKey(peer: Bench.peer, interface: "eth1"),
      SessionKey(peer: Bench.peer, interface: "eth9"),
    ]
    _ = bench.set(
      SessionSettings(keys[0]), SessionSettings(keys[1]), SessionSettings(keys[2]),
      SessionSettings(keys[3]))
    _ = bench.advance()
    #expect(bench.receive(.down, to: other) == [])
    _ = bench.receive(.down, to: other, vrf: "red")
    _ = bench.receive(.down, to: other, interface: 3)
    _ = bench.receive(.down, to: Bench.own, interface: 2)
    let begun = bench.table.statuses.filter { $0.state == .initialize }.map(\.key)
    #expect(Set(begun) == Set(keys.dropLast()))
  }

  // MARK: TTL

  @Test func `A single-hop session accepts only packets with TTL 255`() throws {
    var bench = Bench()
    _ = bench.set(Self.settings)
    #expect(bench.receive(.down, timeToLive: 254) == [])
    #expect(bench.table.dropped == [.timeToLive: 1])
    let status = try #require(bench.table.statuses.first)
    #expect(status.lastDrop == .init(reason: .timeToLive, timeToLive: 254))
    #expect(status.counters.dropped == 1)
    #expect(bench.receive(.down) != [])
  }

  @Test func `A multihop session accepts any TTL unless a minimum is set`() {
    var settings = Self.settings
    settings.kind = .multihop
    var bench = Bench()
    _ = bench.set(settings)
    #expect(bench.receive(.down, kind: .multihop, timeToLive: 64) != [])
    settings.minimumTimeToLive = 254
    bench = Bench()
    _ = bench.set(settings)
    #expect(bench.receive(.down, kind: .multihop, timeToLive: 253) == [])
    #expect(bench.receive(.down, kind: .multihop, timeToLive: 254) != [])
  }

  // MARK: Kind

  @Test func `A session that is down adopts the kind of its peer`() throws {
    var bench = Bench()
    _ = bench.set(Self.settings)
    #expect(bench.advance().kinds == [.singleHop])
    #expect(bench.receive(.down, kind: .multihop, timeToLive: 64).kinds == [.multihop])
    let own = try #require(bench.advance(by: .seconds(1)).sent.first?.myDiscr)
    _ = bench.receive(.up, kind: .multihop, timeToLive: 64, yourDiscr: own)
    #expect(bench.table.statuses.map(\.state) == [.up])
    #expect(bench.table.statuses.map(\.kind) == [.multihop])
    // A session that is up ignores packets of the other kind.
    #expect(bench.receive(.down, kind: .singleHop) == [])
    #expect(bench.table.dropped == [.otherKind: 1])
    // Applying the same settings again does not restore the configured kind.
    #expect(bench.set(Self.settings) == [])
    #expect(bench.table.statuses.map(\.kind) == [.multihop])
  }

  @Test func `Changing the configured kind replaces the session`() {
    var bench = Bench()
    _ = bench.set(Self.settings)
    _ = bench.advance()
    _ = bench.receive(.down)
    var settings = Self.settings
    settings.kind = .multihop
    let actions = bench.set(settings)
    #expect(actions.sent.map(\.state) == [.adminDown])
    #expect(bench.advance(by: .milliseconds(200)).sent.map(\.state) == [.down])
    #expect(bench.table.statuses.map(\.kind) == [.multihop])
  }

  // MARK: Adding and removing sessions

  @Test func `Changing the intervals keeps a session up`() throws {
    var bench = Bench()
    _ = bench.set(Self.settings)
    _ = bench.advance()
    _ = bench.receive(.down)
    let own = try #require(bench.advance(by: .seconds(1)).sent.first?.myDiscr)
    _ = bench.receive(.up, yourDiscr: own)
    var settings = Self.settings
    settings.transmitInterval = .milliseconds(100)
    #expect(bench.set(settings).sent.map(\.isPoll) == [true])
    #expect(bench.table.statuses.map(\.state) == [.up])
  }

  @Test func `A removed session sends AdminDown and is then deleted`() {
    var bench = Bench()
    _ = bench.set(Self.settings)
    _ = bench.advance()
    _ = bench.receive(.down)
    var actions = bench.set()
    #expect(!bench.table.isEmpty)
    #expect(bench.receive(.down) == [])
    #expect(bench.table.dropped == [.administrativelyDown: 1])
    actions += bench.advance(by: .milliseconds(100))
    #expect(actions.sent.map(\.state) == [.adminDown, .adminDown, .adminDown])
    guard case .close = actions.last else {
      Issue.record("\(actions)")
      return
    }
    #expect(bench.table.isEmpty)
    #expect(bench.table.deadline == nil)
  }

  @Test func `Adding a session cancels the remaining AdminDown packets to its peer`() {
    var bench = Bench()
    _ = bench.set(Self.settings)
    _ = bench.advance()
    _ = bench.receive(.down)
    #expect(bench.set().sent.map(\.state) == [.adminDown])
    // The new session has a different key but the same peer.
    let again = SessionSettings(SessionKey(peer: Bench.peer, local: Bench.own))
    #expect(bench.set(again).sent == [])
    #expect(bench.advance(by: .milliseconds(500)).sent.map(\.state) == [.down])
    #expect(bench.table.statuses.map(\.key) == [again.key])
  }

  @Test func `The first of two sessions with the same key is used`() {
    var bench = Bench()
    var second = Self.settings
    second.detectMultiplier = 9
    _ = bench.set(Self.settings, second)
    #expect(bench.advance().sent.map(\.detectMult) == [3])
  }

  @Test func `Random packets cause no crash and at most two packets in response`() {
    var bench = Bench()
    _ = bench.set(Self.settings)
    let own = bench.advance().sent.first?.myDiscr ?? 0
    var generator = SeededGenerator(seed: 2)
    for _ in 0..<50_000 {
      var bytes = (0..<Int.random(in: 0...30, using: &generator)).map { _ in
        UInt8.random(in: 0...255, using: &generator)
      }
      if bytes.count >= 24 {
        (bytes[0], bytes[1], bytes[3]) = (0x20, bytes[1] & 0xfa, 24)
        if Bool.random(using: &generator) {
          withUnsafeBytes(of: own.bigEndian) { bytes.replaceSubrange(8..<12, with: $0) }
        }
      }
      var actions: [Action] = []
      bench.table.receive(
        bytes.span.bytes,
        .init(
          source: Bench.peer, destination: Bench.own, kind: .singleHop, interface: 2,
          timeToLive: Bool.random(using: &generator) ? 255 : 1),
        now: bench.now, using: &bench.generator, into: &actions)
      // No packet triggers more than one response and one state change.
      #expect(actions.sent.count <= 2)
      _ = bench.advance(by: .microseconds(100))
    }
    #expect(bench.table.dropped.count > 3)
  }
}

struct DeadlineHeapTests {
  @Test func `The earliest deadline comes first after any sequence of updates`() {
    let start = ContinuousClock.now
    var generator = SeededGenerator(seed: 1)
    var heap = DeadlineHeap()
    var model: [Int: ContinuousClock.Instant] = [:]
    for _ in 0..<20_000 {
      let slot = Int.random(in: 0..<50, using: &generator)
      let due =
        Int.random(in: 0..<4, using: &generator) == 0
        ? nil : start + .milliseconds(Int.random(in: 0..<100, using: &generator))
      heap.set(slot, due: due)
      model[slot] = due
      #expect(heap.first?.due == model.values.min())
      if let first = heap.first { #expect(model[first.slot] == first.due) }
    }
  }
}
