/// All known members, including the local one, and the order in which they are probed.
struct MemberTable: Sendable {
  struct Record: Sendable {
    var member: Member
    /// The metadata as received, which is passed on unchanged.
    var wireMetadata: [UInt8]?
    var wireVersions: ProtocolVersions?
    /// The time when the state last changed.
    var stateChangeTime: ContinuousClock.Instant
    /// The active suspicion while the state is `suspect`.
    var suspicion: Suspicion?
  }

  private var records: [String: Record] = [:]
  private var probeOrder: [String] = []
  private var nextProbeIndex = 0

  var count: Int { probeOrder.count }

  subscript(name: String) -> Record? {
    get { records[name] }
    /// Modifies an existing member only. Use ``insert(_:using:)`` to add a member.
    _modify {
      yield &records[name]
    }
  }

  /// All records in probe order, which is also their order in a push/pull message.
  var allRecords: some Sequence<Record> { probeOrder.lazy.compactMap { records[$0] } }

  /// Inserts a member at a random position in the probe order. On average, its first probe comes half a round later.
  mutating func insert(_ record: Record, using generator: inout some RandomNumberGenerator) {
    assert(records[record.member.name] == nil, "a member must have only one record")
    records[record.member.name] = record
    probeOrder.append(record.member.name)
    probeOrder.swapAt(.random(in: probeOrder.indices, using: &generator), probeOrder.count - 1)
  }

  /// Returns the next member to probe, visiting each present member once per round.
  ///
  /// At the end of a round, members that have been gone for longer than `retention` are removed.
  mutating func takeNextProbeTarget(
    except localName: String, now: ContinuousClock.Instant, retention: Duration
  ) -> Record? {
    for _ in 0...probeOrder.count {
      if nextProbeIndex >= probeOrder.count {
        removeExpired(now: now, retention: retention)
        nextProbeIndex = 0
      }
      guard nextProbeIndex < probeOrder.count else { return nil }
      let name = probeOrder[nextProbeIndex]
      nextProbeIndex += 1
      if name != localName, let record = records[name], record.member.state.isPresent {
        return record
      }
    }
    return nil
  }

  private mutating func removeExpired(now: ContinuousClock.Instant, retention: Duration) {
    probeOrder.removeAll { name in
      guard let record = records[name], !record.member.state.isPresent,
        now - record.stateChangeTime > retention
      else { return false }
      records[name] = nil
      return true
    }
  }

  /// Returns up to `limit` distinct members that satisfy the predicate, chosen uniformly at random.
  func randomRecords(
    _ limit: Int, using generator: inout some RandomNumberGenerator,
    where isIncluded: (Record) -> Bool
  ) -> [Record] {
    var chosen: [Record] = []
    // A partial Fisher-Yates shuffle that stores only the swapped positions.
    var moved: [Int: Int] = [:]
    for index in probeOrder.indices {
      guard chosen.count < limit else { break }
      let other = Int.random(in: index..<probeOrder.count, using: &generator)
      let position = moved[other] ?? other
      moved[other] = moved[index] ?? index
      if let record = records[probeOrder[position]], isIncluded(record) { chosen.append(record) }
    }
    return chosen
  }
}
