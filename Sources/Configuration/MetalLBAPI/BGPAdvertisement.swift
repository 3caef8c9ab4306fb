package import KubernetesAPI

/// `metallb.io/v1beta1 BGPAdvertisement`: announces the addresses of pools to BGP peers.
package struct BGPAdvertisement: ConfigurationResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "BGPAdvertisement", plural: "bgpadvertisements")

  package var metadata: ObjectMeta
  /// If omitted, all nodes advertise all pools to all peers.
  package var spec: Spec?
  package var status: ConfigurationStatus?

  package struct Spec: Codable, Sendable, Hashable {
    /// The IPv4 aggregation length. Defaults to 32.
    package var aggregationLength: Int?
    /// The IPv6 aggregation length. Defaults to 128.
    package var aggregationLengthV6: Int?
    /// The LOCAL_PREF. If omitted or 0, none is set.
    package var localPref: UInt32?
    /// The number of times to prepend the local ASN to the AS path, from 1 to 10. Applies only to eBGP sessions.
    package var asPathPrepend: Int?
    /// Community literals, or names defined in a `Community` object.
    package var communities: [String]?
    package var ipAddressPools: [String]?
    package var ipAddressPoolSelectors: [LabelSelector]?
    package var nodeSelectors: [LabelSelector]?
    package var peers: [String]?
    package var serviceSelectors: [LabelSelector]?
    package var extensions: Extensions?

    package init() {}
  }

  /// Fields that upstream does not have. If they are omitted, the behavior matches upstream.
  package struct Extensions: Codable, Sendable, Hashable {
    /// The MULTI_EXIT_DISC. A router prefers the lowest value from the same neighboring AS. If omitted, none is sent.
    package var med: UInt32?
    /// With `Endpoints`, routers weight each node by its number of ready endpoints. Applies to Services with
    /// `externalTrafficPolicy: Local`.
    package var linkBandwidth: String?
    /// The maximum number of nodes that announce a Service, at least 1. If omitted, there is no limit.
    package var maxNextHops: Int?
    /// Route target and site of origin communities (RFC 4360), such as `rt:64512:7` and `soo:192.0.2.1:7`.
    package var extendedCommunities: [String]?

    package init() {}
  }

  package init(metadata: ObjectMeta, spec: Spec? = nil) {
    self.metadata = metadata
    self.spec = spec
  }
}
