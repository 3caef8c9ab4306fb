import Announcement
import ClusterConfiguration

/// A snapshot of the configuration and the nodes, as the state machine sees them.
struct SpeakerView: Sendable, Hashable {
  /// The node that this process runs on.
  var node: String
  var configuration: ValidatedConfiguration
  var cluster: ClusterView
}
