package import KubernetesAPI
package import MetalLBAPI

/// The legacy configuration: the YAML document under the data key `config` of the ConfigMap `config`.
///
/// The operator builds a document from `AddressPool` objects and writes it with ``yamlText()``, always in the last
/// version of the format (0.12). The controller, the speaker and the converter use ``read(_:skipsUnknownKeys:)``, which
/// parses every version from 0.1 to 0.12 into the same values. Only the reader handles older spellings (`cidr`,
/// `advertisements`, `communities`, the protocols `arp` and `ndp`, and `arp-network`). ``LegacyPool`` converts to the
/// current kinds, so all other code works with a single model.
///
/// The reader checks keys, types, and whether the current model can express the document. `ClusterConfiguration`
/// validates addresses and communities, in the same way for all sources.
package struct LegacyDocument: Sendable, Hashable {
  package var peers: [LegacyPeer]
  /// The community names, in the order written. They occur only in users' files; the operator never writes any.
  package var communities: [LegacyCommunity]
  package var pools: [LegacyPool]
  package var bfdProfiles: [BFDProfileEntry]

  package init(
    peers: [LegacyPeer] = [], communities: [LegacyCommunity] = [], pools: [LegacyPool] = [],
    bfdProfiles: [BFDProfileEntry] = []
  ) {
    self.peers = peers
    self.communities = communities
    self.pools = pools
    self.bfdProfiles = bfdProfiles
  }

  /// The default name of the ConfigMap, which a flag can override.
  package static let configMapName = "config"
  /// The ConfigMap's data key that holds the document.
  package static let dataKey = "config"
  /// The label that marks a ConfigMap as rendered by the operator. A ConfigMap without it is user-managed.
  package static let renderedByLabel = "metallb.io/rendered-by"
  package static let renderedByOperator = "metallb-operator"
}

/// A name for a community, such as `vpn-only` for `1234:1`.
package struct LegacyCommunity: Sendable, Hashable {
  package var name: String
  package var value: String
}

/// One entry of `peers`: a router to establish a BGP session with.
package struct LegacyPeer: Sendable, Hashable {
  /// The zero-based position in the list. Entries have no names.
  package var index = 0
  package var myASN: UInt32
  package var peerASN: UInt32
  package var peerAddress: String
  package var sourceAddress: String?
  /// The peer's TCP port. Defaults to 179.
  package var peerPort: UInt16?
  /// The hold time. Defaults to 90 s.
  package var holdTime: Duration?
  /// The keepalive interval. Defaults to a third of the hold time.
  package var keepaliveTime: Duration?
  package var routerID: String?
  /// A node must match at least one of these selectors. An empty list selects all nodes.
  package var nodeSelectors: [LabelSelector] = []
  /// The password. It must never appear in logs, events or error messages.
  package var password: String?
  package var bfdProfile: String?
  package var ebgpMultiHop = false
}

/// Omits the password, so that it never appears in logs.
extension LegacyPeer: CustomStringConvertible, CustomReflectable {
  package var description: String { "peer \(peerAddress) (AS \(peerASN))" }
  package var customMirror: Mirror { Mirror(self, children: ["peer": description]) }
}
