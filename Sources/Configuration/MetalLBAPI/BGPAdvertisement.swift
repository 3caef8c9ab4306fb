package import KubernetesAPI

/// `metallb.io/v1beta1 BGPAdvertisement`: announces the addresses of pools to BGP peers.
package struct BGPAdvertisement: KubernetesResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "BGPAdvertisement", plural: "bgpadvertisements")

  package var metadata: ObjectMeta
  /// Absent means all pools to all peers from all nodes.
  package var spec: Spec?

  package struct Spec: Codable, Sendable, Hashable {
    /// Absent means 32.
    package var aggregationLength: Int32?
    /// Absent means 128.
    package var aggregationLengthV6: Int32?
    /// Absent and 0 mean that none is set.
    package var localPref: UInt32?
    /// Literals or names of `Community` entries.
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
    /// 1 to 10 additional copies of the local AS number in the AS path. For eBGP sessions only.
    package var asPathPrepend: Int32?
    /// The MULTI_EXIT_DISC. A router prefers the lowest value from the same neighboring AS. If omitted, none is sent.
    package var med: UInt32?
    /// `Endpoints`: routers weigh the nodes by their ready endpoints. For Services with `externalTrafficPolicy: Local`.
    package var linkBandwidth: String?
    /// The maximum number of nodes that announce a Service, at least 1. If omitted, there is no limit.
    package var maxNextHops: Int32?
    /// The states in which a node is considered to be draining and hands its Services over to other nodes. The values
    /// are the same as in ``L2Advertisement``.
    package var drainOn: [String]?
    /// `rt:64512:7` and `soo:192.0.2.1:7`: route targets and sites of origin (RFC 4360).
    package var extendedCommunities: [String]?

    package init() {}
  }

  package init(metadata: ObjectMeta, spec: Spec? = nil) {
    self.metadata = metadata
    self.spec = spec
  }
}
