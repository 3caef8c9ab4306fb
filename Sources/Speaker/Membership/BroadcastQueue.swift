import Algorithms

/// The broadcasts waiting to be gossiped. A new broadcast about a member replaces the previous one about that member.
struct BroadcastQueue: Sendable {
  /// The sort key for transmission. Broadcasts with the fewest transmissions go first. Ties favor longer messages,
  /// which fill datagrams better, and then newer ones.
  private struct Rank: Comparable {
    var transmissionCount = 0
    var length: Int
    /// A sequence number that increases with each broadcast.
    var sequenceNumber: UInt64

    static func < (left: Rank, right: Rank) -> Bool {
      (left.transmissionCount, right.length, right.sequenceNumber)
        < (right.transmissionCount, left.length, left.sequenceNumber)
    }
  }

  private struct Broadcast {
    var rank: Rank
    var memberName: String
    var message: [UInt8]
  }

  /// The queued broadcasts, sorted by rank.
  private var broadcasts: [Broadcast] = []
  private var ranksByMember: [String: Rank] = [:]
  private var lastSequenceNumber: UInt64 = 0

  var isEmpty: Bool { broadcasts.isEmpty }
  var count: Int { broadcasts.count }

  /// Returns whether a broadcast about a member is still queued.
  func contains(_ name: String) -> Bool { ranksByMember[name] != nil }

  mutating func add(_ message: [UInt8], about name: String) {
    if let rank = ranksByMember[name] { broadcasts.remove(at: insertionIndex(of: rank)) }
    lastSequenceNumber += 1
    insert(
      Broadcast(
        rank: Rank(length: message.count, sequenceNumber: lastSequenceNumber), memberName: name,
        message: message))
  }

  private mutating func insert(_ broadcast: Broadcast) {
    ranksByMember[broadcast.memberName] = broadcast.rank
    broadcasts.insert(broadcast, at: insertionIndex(of: broadcast.rank))
  }

  /// Returns the index of a rank, or the index at which to insert it.
  private func insertionIndex(of rank: Rank) -> Int {
    broadcasts.partitioningIndex { $0.rank >= rank }
  }

  /// Returns as many messages as fit in a datagram of `limit` bytes, allowing `overhead` extra bytes per message.
  /// A message is removed from the queue after `transmitLimit` transmissions.
  mutating func take(limit: Int, overhead: Int, transmitLimit: Int) -> [[UInt8]] {
    var free = limit
    var taken: [Broadcast] = []
    var index = 0
    // Reserve one part of the compound message for the primary message that the broadcasts piggyback on.
    let maximumCount = CompoundMessage.maximumPartCount - 1
    while index < broadcasts.count, free > overhead, taken.count < maximumCount {
      guard broadcasts[index].message.count + overhead <= free else {
        index += 1
        continue
      }
      let broadcast = broadcasts.remove(at: index)
      ranksByMember[broadcast.memberName] = nil
      free -= broadcast.message.count + overhead
      taken.append(broadcast)
    }
    for var broadcast in taken where broadcast.rank.transmissionCount + 1 < transmitLimit {
      broadcast.rank.transmissionCount += 1
      insert(broadcast)
    }
    return taken.map(\.message)
  }
}
