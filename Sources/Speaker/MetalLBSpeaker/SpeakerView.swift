import Announcement
import ClusterConfiguration

/// A snapshot of the configuration and the nodes, as the state machine sees them.
struct SpeakerView: Sendable, Hashable {
  /// The node that this process runs on.
  var node: String
  var configuration: ValidatedConfiguration
  var cluster: ClusterView

  /// Whether another speaker is alive and could take over addresses.
  var hasOtherMembers: Bool { cluster.nodes.contains { $0.key != node && $0.value.isMember } }
}
