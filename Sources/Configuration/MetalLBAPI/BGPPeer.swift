package import KubernetesAPI

/// `metallb.io/v1beta2 BGPPeer`: a router to establish BGP sessions with. ``BGPPeerConversion`` reads and writes
/// v1beta1.
package struct BGPPeer: ConfigurationResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta2", kind: "BGPPeer", plural: "bgppeers")

  package var metadata: ObjectMeta
  package var spec: Spec
  package var status: ConfigurationStatus?

  /// Durations are strings in Go's format, such as `90s` or `1m30s`.
  package struct Spec: Codable, Sendable, Hashable {
    package var myASN: UInt32
    /// The peer's ASN. Must be omitted or 0 if `dynamicASN` is set.
    package var peerASN: UInt32?
    /// `internal` to accept a peer in the local AS, or `external` to accept a peer in any other AS.
    package var dynamicASN: String?
    /// The ASN to present to this peer instead of `myASN`.
    package var localASN: UInt32?
    /// The peer's IP address. Empty for an unnumbered session, which sets `interface` instead.
    package var peerAddress: String?
    package var interface: String?
    package var sourceAddress: String?
    /// The peer's TCP port. Defaults to 179.
    package var peerPort: UInt16?
    package var holdTime: String?
    package var keepaliveTime: String?
    package var connectTime: String?
    package var routerID: String?
    /// The nodes that connect to the peer. An empty list selects all nodes.
    package var nodeSelectors: [LabelSelector]?
    /// The password. It must never appear in logs, events or error messages.
    package var password: String?
    package var passwordSecret: SecretReference?
    package var bfdProfile: String?
    package var enableGracefulRestart: Bool?
    package var ebgpMultiHop: Bool?
    package var vrf: String?
    /// Accepted for compatibility, but has no effect.
    package var disableMP: Bool?
    package var dualStackAddressFamily: Bool?
    package var extensions: Extensions?

    package init(myASN: UInt32, peerASN: UInt32? = nil, peerAddress: String? = nil) {
      self.myASN = myASN
      self.peerASN = peerASN
      self.peerAddress = peerAddress
    }
  }

  /// Fields that upstream does not have. If they are omitted, the behavior matches upstream.
  package struct Extensions: Codable, Sendable, Hashable {
    /// The maximum number of hops to the peer, from 1 to 254. Packets from farther away are dropped (RFC 5082).
    package var ttlSecurityHops: Int?
    /// `Active` (the default) or `ActiveAndPassive`, which also lets the peer initiate the connection and requires the
    /// native backend.
    package var connectionMode: ConnectionMode?
    /// The restart time of graceful restart, from `1s` to `4095s` (RFC 4724 §3). Defaults to `15s`.
    package var gracefulRestartTime: String?
    /// `DefaultRoute` (the default) or `Peer`, which sends replies to the peer's requests back through the peer.
    package var returnPath: ReturnPath?
  }

  package init(metadata: ObjectMeta, spec: Spec) {
    self.metadata = metadata
    self.spec = spec
  }

  /// The schema does not require a spec. A peer without one gets the ASN 0, so that validation reports it.
  package init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: CodingKeys.self)
    metadata = try container.decode(ObjectMeta.self, forKey: .metadata)
    spec = try container.decodeIfPresent(Spec.self, forKey: .spec) ?? Spec(myASN: 0)
    status = try container.decodeIfPresent(ConfigurationStatus.self, forKey: .status)
  }
}

/// `core/v1 SecretReference`. A BGPPeer uses only the name, because the Secret must be in MetalLB's namespace.
package struct SecretReference: Codable, Sendable, Hashable {
  package var name: String?
  package var namespace: String?

  package init(name: String? = nil, namespace: String? = nil) {
    self.name = name
    self.namespace = namespace
  }
}

/// Omits the password, so that it never appears in logs.
extension BGPPeer.Spec: CustomStringConvertible, CustomReflectable {
  package var description: String {
    "peer \(peerAddress ?? interface ?? "") (AS \(peerASN.map(String.init) ?? dynamicASN ?? "?"))"
  }
  package var customMirror: Mirror { Mirror(self, children: ["peer": description]) }
}
