/// The durations on which several parts of layer 2 ownership must agree.
///
/// `Announcement` adds those that gossip does not use. `OwnershipTimingTests` checks the relations between them.
package enum OwnershipTiming {
  /// How long a speaker may take to restart. Until then, its node keeps its addresses and its place in connection
  /// handover, and the commands report no problem.
  package static let restartTimeout = Duration.seconds(30)
  /// The longest outage of a node that moves no address, with the default gossip settings.
  package static let toleratedOutage = Duration.seconds(3)
}
