import Membership

/// The durations on which several parts of layer 2 ownership must agree. `OwnershipTimingTests` checks the relations
/// between them.
package enum OwnershipTiming {
  /// How long a speaker may take to restart. Until then, its node keeps its addresses and its place in connection
  /// handover, and the commands report no problem.
  package static let restartTimeout = MemberlistParameters.restartTimeout
  /// The longest outage of a node that moves no address, with the default gossip settings.
  package static let toleratedOutage = MemberlistParameters.defaultUnreachableTimeout

  // MARK: Startup and probes

  /// How long a new speaker waits for the speakers that are about to start.
  /// It counts toward `restartTimeout`.
  package static let startupGracePeriod = Duration.seconds(5)
  /// How long a speaker that started together with the others reports that more may follow. BGP sessions also get this
  /// much time to come up.
  /// It outlasts `startupGracePeriod`.
  package static let startupPeriod = Duration.seconds(10)
  /// How long a new speaker gives its monitor to report on the node before it takes addresses from other nodes.
  /// A probe can time out within it.
  package static let probeWindow = Duration.seconds(2)
  /// How long failed probes can delay the return of addresses to a node.
  /// It includes `probeWindow`.
  package static let returnLimit = Duration.seconds(90)
  /// How long a node that still serves traffic keeps its addresses while it is `NetworkUnavailable`. Calico sets that
  /// condition whenever its Pod restarts.
  package static let networkUnavailableTolerance = Duration.seconds(30)

  // MARK: Moves

  /// The maximum time to keep answering for an address after another node has become the leader.
  ///
  /// This node stops answering as soon as the new leader announces the address. A long timeout is therefore
  /// harmless, and helps if the new leader is busy or its first frames are lost.
  package static let transferTimeout = Duration.seconds(3)
  /// How long two nodes may both announce an address during a move. A longer overlap counts as a split brain.
  package static let toleratedOverlap = Duration.seconds(2)
  /// How long another node counts as answering for an address after its last frame. The node is probed every second.
  /// It outlasts a lost reply and `toleratedOverlap`.
  package static let observationLifetime = Duration.seconds(3)

  // MARK: Shutdown

  /// The time for the `leaving` flag to reach all members. A leave message that overtook the flag would look like a
  /// restart, and gossip discards a member's older messages.
  /// It covers three rounds of gossip.
  package static let leavingFlagDelay = Duration.milliseconds(600)
  /// How long to keep answering while other nodes take over.
  /// It includes `leavingFlagDelay` and `restartOverlap`, and does not exceed `toleratedOverlap`.
  package static let shutdownTransferTimeout = Duration.seconds(2)
  /// How long to keep answering before a restart, so that other speakers can start answering on this node's behalf.
  package static let restartOverlap = Duration.milliseconds(300)
}
