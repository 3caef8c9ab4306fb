import Announcement
import ClusterConfiguration
import NetworkAddresses

/// A snapshot of the inputs that the decisions about all Services share.
struct SpeakerView: Sendable, Hashable {
  /// The node that this process runs on.
  var node: String
  var configuration: ValidatedConfiguration
  var cluster: ClusterView
  /// The last gossip metadata of other nodes.
  var peerMetadata: PeerMetadataCache
  /// The addresses of every Node, by name.
  var addresses: [String: [IPAddress]]
  /// The nodes whose ARP and NDP replies can come only from their kernel, so that a reply indicates an address conflict.
  var nodesWithoutSpeaker: Set<String> = []
  /// The addresses that are configured on this node, or nil until they have been read.
  var configuredAddresses: Set<IPAddress>?

  /// Whether another speaker is alive, to which addresses can be handed over.
  var hasOtherMembers: Bool { cluster.members.contains { $0 != node } }
}
