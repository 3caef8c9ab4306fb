import SeededRandomness
import Testing

@testable import Membership

struct BroadcastQueueTests {
  private func makeMessage(repeating letter: Character, length: Int) -> [UInt8] {
    [UInt8](repeating: letter.asciiValue ?? 0, count: length)
  }

  /// Takes one datagram's worth of messages and returns their first letters.
  private func take(
    _ queue: inout BroadcastQueue, limit: Int = 1400, transmitLimit: Int = 4
  ) -> String {
    let taken = queue.take(limit: limit, overhead: 2, transmitLimit: transmitLimit)
    return String(taken.compactMap { $0.first.map { Character(Unicode.Scalar($0)) } })
  }

  @Test func `Broadcasts are ordered by fewest transmissions, then longest, then newest`() {
    var queue = BroadcastQueue()
    queue.add(makeMessage(repeating: "a", length: 10), about: "a")
    queue.add(makeMessage(repeating: "b", length: 20), about: "b")
    queue.add(makeMessage(repeating: "c", length: 10), about: "c")
    #expect(take(&queue) == "bca")
    queue.add(makeMessage(repeating: "d", length: 5), about: "d")
    #expect(take(&queue) == "dbca")
  }

  @Test func `A broadcast that does not fit waits while shorter ones are sent`() {
    var queue = BroadcastQueue()
    queue.add(makeMessage(repeating: "a", length: 100), about: "a")
    queue.add(makeMessage(repeating: "b", length: 60), about: "b")
    queue.add(makeMessage(repeating: "c", length: 30), about: "c")
    #expect(take(&queue, limit: 134) == "ac")
    #expect(take(&queue, limit: 133) == "bc")
    // Broadcast "c" has been sent most often, but it is included because only it fits alongside "a".
    #expect(take(&queue, limit: 134) == "ac")
    #expect(take(&queue, limit: 2) == "")
    #expect(take(&queue, limit: -5) == "")
    #expect(take(&queue, limit: 32) == "c")
  }

  @Test func `A broadcast is removed when it reaches the transmit limit`() {
    var queue = BroadcastQueue()
    queue.add(makeMessage(repeating: "a", length: 10), about: "a")
    for _ in 0..<4 {
      #expect(queue.contains("a"))
      #expect(take(&queue) == "a")
    }
    #expect(!queue.contains("a"))
    #expect(queue.isEmpty)
    #expect(take(&queue) == "")
  }

  @Test func `A new broadcast about a member replaces the previous one`() {
    var queue = BroadcastQueue()
    queue.add(makeMessage(repeating: "a", length: 10), about: "x")
    queue.add(makeMessage(repeating: "b", length: 9), about: "x")
    queue.add(makeMessage(repeating: "c", length: 9), about: "y")
    #expect(queue.count == 2)
    #expect(take(&queue) == "cb")
  }

  // MARK: Members

  private let now = ContinuousClock.now

  private func makeTable(states: [MemberState], seed: UInt64 = 1) throws -> MemberTable {
    var table = MemberTable()
    var generator = SeededGenerator(seed: seed)
    for (index, state) in states.enumerated() {
      let member = Member(
        name: "n\(index)", address: try address("10.0.0.\(index)"), metadata: [], incarnation: 1,
        state: state, versions: ProtocolVersions())
      table.insert(MemberTable.Record(member: member, stateChangeTime: now), using: &generator)
    }
    return table
  }

  @Test func `Every present member is probed once per round`() throws {
    var table = try makeTable(states: [.alive, .alive, .suspect, .dead, .left, .alive])
    var last: [String] = []
    for _ in 0..<5 {
      let round = (0..<3).map { _ in
        table.takeNextProbeTarget(except: "n0", now: now, retention: .seconds(30))?.member.name
      }
      #expect(Set(round) == ["n1", "n2", "n5"])
      if !last.isEmpty { #expect(round == last) }
      last = round.compactMap { $0 }
    }
  }

  @Test func `No member is probed when no other member is present`() throws {
    var alone = try makeTable(states: [.alive])
    #expect(alone.takeNextProbeTarget(except: "n0", now: now, retention: .zero) == nil)
    var withoutPeers = try makeTable(states: [.alive, .dead, .left])
    #expect(
      withoutPeers.takeNextProbeTarget(except: "n0", now: now, retention: .seconds(30)) == nil)
    #expect(withoutPeers.count == 3)
    var empty = MemberTable()
    #expect(empty.takeNextProbeTarget(except: "n0", now: now, retention: .zero) == nil)
  }

  @Test func `Only departed members are removed, and only after the retention period`() throws {
    var table = try makeTable(states: [.alive, .dead, .left, .suspect])
    for _ in 0..<4 {
      _ = table.takeNextProbeTarget(except: "n0", now: now + .seconds(30), retention: .seconds(30))
    }
    #expect(table.count == 4)
    for _ in 0..<4 {
      _ = table.takeNextProbeTarget(except: "n0", now: now + .seconds(31), retention: .seconds(30))
    }
    #expect(Set(table.allRecords.map(\.member.name)) == ["n0", "n3"])
    #expect(table["n1"] == nil)
  }

  @Test func `Random members are distinct and uniformly distributed`() throws {
    let table = try makeTable(states: Array(repeating: .alive, count: 10))
    var generator = SeededGenerator(seed: 7)
    var counts: [String: Int] = [:]
    for _ in 0..<10_000 {
      let chosen = table.randomRecords(3, using: &generator) { $0.member.name != "n0" }
        .map(\.member.name)
      #expect(Set(chosen).count == 3)
      for name in chosen { counts[name, default: 0] += 1 }
    }
    #expect(counts["n0"] == nil)
    for index in 1..<10 { #expect((3100...3570).contains(counts["n\(index)"] ?? 0)) }
    #expect(table.randomRecords(99, using: &generator) { _ in true }.count == 10)
    #expect(table.randomRecords(0, using: &generator) { _ in true }.isEmpty)
    #expect(table.randomRecords(3, using: &generator) { _ in false }.isEmpty)
  }

  @Test func `The broadcasts for a large datagram fit in one compound message with a ping`() throws
  {
    var queue = BroadcastQueue()
    for index in 0..<300 { queue.add(makeMessage(repeating: "a", length: 30), about: "\(index)") }
    let taken = queue.take(limit: 65_000, overhead: 2, transmitLimit: 1)
    let encoded = CompoundMessage.encode([makeMessage(repeating: "p", length: 30)] + taken)
    #expect(try CompoundMessage.decode(encoded.dropFirst()).count == taken.count + 1)
    #expect(queue.count == 300 - 254)
  }
}
