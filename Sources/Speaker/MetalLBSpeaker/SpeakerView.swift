import Announcement
import ClusterConfiguration
import NetworkAddresses

/// A snapshot of the inputs that are common to the announcement decisions for all Services.
struct SpeakerView: Sendable, Hashable {
  /// The node that this process runs on.
  var node: String
  var configuration: ValidatedConfiguration
  var cluster: ClusterView
  /// The most recent gossip metadata received from other nodes.
  var peerMetadata: PeerMetadataCache
  /// The IP addresses of each Node, keyed by node name.
  var nodeAddresses: [String: [IPAddress]]
  /// The nodes that run no speaker. Their ARP and NDP replies can come only from the kernel, so a reply indicates an
  /// address conflict.
  var nodesWithoutSpeaker: Set<String> = []
  /// The earlier configurations that still apply to the addresses that ``configuration`` no longer covers.
  var formerConfigurations = FormerConfigurations()

  /// Whether another speaker is alive and could take over addresses.
  var hasOtherMembers: Bool { cluster.members.contains { $0 != node } }
}
