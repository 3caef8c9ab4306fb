import NetworkAddresses
import Synchronization

/// The number of frames sent for each address since startup. One thread counts, and others read.
final class SentFrames: Sendable {
  final class Tally: Sendable {
    let answers = Atomic(0)
    let gratuitous = Atomic(0)
  }

  private let tallies = Mutex<[IPAddress: Tally]>([:])

  /// The counter of an address, for the thread that counts.
  func tally(_ address: IPAddress) -> Tally {
    tallies.withLock { tallies in
      if let known = tallies[address] { return known }
      let made = Tally()
      tallies[address] = made
      return made
    }
  }

  func count(_ addresses: [IPAddress]) -> SentFrameCount {
    tallies.withLock { tallies in
      addresses.compactMap { tallies[$0] }.reduce(into: SentFrameCount()) { count, tally in
        count.answers += tally.answers.load(ordering: .relaxed)
        count.gratuitous += tally.gratuitous.load(ordering: .relaxed)
      }
    }
  }
}

/// The number of frames sent for a set of addresses since startup.
package struct SentFrameCount: Sendable, Hashable {
  /// Replies to ARP requests and neighbor solicitations.
  package var answers = 0
  /// Gratuitous ARP packets and unsolicited advertisements.
  package var gratuitous = 0

  package init(answers: Int = 0, gratuitous: Int = 0) {
    self.answers = answers
    self.gratuitous = gratuitous
  }
}
