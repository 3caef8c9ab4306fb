import CompactCollections
import NetworkAddresses
import Synchronization

/// The number of frames sent for each address. One thread updates the counts, and other threads read them.
final class SentFrameCounters: Sendable {
  final class Tally: Sendable {
    let replies = Atomic(0)
    let gratuitousFrames = Atomic(0)
  }

  private let tallies = Mutex<CompactDictionary<IPAddress, Tally>>([:])

  /// Returns the counters for an address, creating them if needed. The event loop thread updates these counters.
  func tally(for address: IPAddress) -> Tally {
    tallies.withLock { tallies in
      if let existing = tallies[address] { return existing }
      let created = Tally()
      tallies[address] = created
      return created
    }
  }

  func removeTally(for address: IPAddress) { tallies.withLock { $0[address] = nil } }

  func total(for addresses: [IPAddress]) -> SentFrameCount {
    tallies.withLock { tallies in
      addresses.compactMap { tallies[$0] }.reduce(into: SentFrameCount()) { count, tally in
        count.replies += tally.replies.load(ordering: .relaxed)
        count.gratuitousFrames += tally.gratuitousFrames.load(ordering: .relaxed)
      }
    }
  }
}

/// The number of frames sent for a set of addresses.
package struct SentFrameCount: Sendable, Hashable {
  /// Replies to ARP requests and neighbor solicitations.
  package var replies = 0
  /// Gratuitous ARP packets and unsolicited advertisements.
  package var gratuitousFrames = 0
}
