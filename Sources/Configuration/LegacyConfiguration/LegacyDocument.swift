package import KubernetesAPI
package import MetalLBAPI

/// The configuration of the ConfigMap era: the YAML under the data key `config` of the ConfigMap `config`.
///
/// Data flows both ways. The operator builds a document from `AddressPool` objects and writes ``yamlText()``, always in
/// the layout of the last generation (0.12). Controller, speaker and converter ``read(_:)`` documents of every
/// generation, 0.1 to 0.12, into the same values: only the reader knows older spellings (`cidr`, `advertisements`,
/// `communities`, the protocols `arp` and `ndp`, `arp-network`). ``LegacyPool`` converts itself to the current kinds,
/// so all other code has a single model.
///
/// The reader checks the shape: keys, types, and whether the current model can express it. `ClusterConfiguration`
/// checks the meaning of addresses and communities, once for all sources.
package struct LegacyDocument: Sendable, Hashable {
  package var peers: [LegacyPeer]
  /// Names for communities, in the order written. Read for users' files; the operator never writes any.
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

  /// The ConfigMap's name, unless a flag says otherwise.
  package static let configMapName = "config"
  /// The ConfigMap's data key that holds the document.
  package static let dataKey = "config"
  /// The label on a ConfigMap that the operator renders. A ConfigMap without it belongs to a user.
  package static let renderedByLabel = "metallb.io/rendered-by"
  package static let renderedByOperator = "metallb-operator"
}

/// A name for a community, such as `vpn-only` for `1234:1`.
package struct LegacyCommunity: Sendable, Hashable {
  package var name: String
  package var value: String

  package init(name: String, value: String) {
    self.name = name
    self.value = value
  }
}

/// One entry of `peers`: a router to hold a BGP session with.
package struct LegacyPeer: Sendable, Hashable {
  /// Its place in the list, from 0: entries have no names.
  package var index = 0
  package var myASN: UInt32
  package var peerASN: UInt32
  package var peerAddress: String
  package var sourceAddress: String?
  /// Nil means 179.
  package var peerPort: UInt16?
  /// Nil means 90 s.
  package var holdTime: Duration?
  /// Nil means a third of the hold time.
  package var keepaliveTime: Duration?
  package var routerID: String?
  /// Selectors of nodes, of which one must match; empty for all nodes.
  package var nodeSelectors: [LabelSelector]
  /// A secret: never in logs, events or error text.
  package var password: String?
  package var bfdProfile: String?
  package var ebgpMultiHop: Bool

  package init(myASN: UInt32, peerASN: UInt32, peerAddress: String) {
    self.myASN = myASN
    self.peerASN = peerASN
    self.peerAddress = peerAddress
    nodeSelectors = []
    ebgpMultiHop = false
  }
}

/// Without the password, so that no log line ever holds it.
extension LegacyPeer: CustomStringConvertible, CustomReflectable {
  package var description: String { "peer \(peerAddress) (AS \(peerASN))" }
  package var customMirror: Mirror { Mirror(self, children: ["peer": description]) }
}
