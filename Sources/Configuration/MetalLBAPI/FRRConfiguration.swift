package import KubernetesAPI

/// The API group of frr-k8s.
package let frrK8sGroup = "frrk8s.metallb.io"

/// `frrk8s.metallb.io/v1beta1 FRRConfiguration`: the FRR configuration that frr-k8s applies on the selected nodes.
///
/// In the frr-k8s modes, each speaker writes one for its node. The fields match the schema in `crds/`, except for
/// some that speakers never write, such as those for EVPN. The schema also preserves the fields of a newer frr-k8s.
package struct FRRConfiguration: KubernetesResource {
  package static let resource = ResourceKind(
    group: frrK8sGroup, version: "v1beta1", kind: "FRRConfiguration", plural: "frrconfigurations")

  package var metadata: ObjectMeta
  package var spec: Spec?

  package struct Spec: Codable, Sendable, Hashable {
    package var bgp: BGP?
    package var raw: Raw?
    /// The nodes that the configuration applies to. If omitted, it applies to all nodes.
    package var nodeSelector: LabelSelector?

    package init(bgp: BGP? = nil, nodeSelector: LabelSelector? = nil) {
      self.bgp = bgp
      self.nodeSelector = nodeSelector
    }
  }

  package struct BGP: Codable, Sendable, Hashable {
    package var routers: [Router]?
    package var bfdProfiles: [BFDProfileEntry]?

    package init(routers: [Router]? = nil, bfdProfiles: [BFDProfileEntry]? = nil) {
      self.routers = routers
      self.bfdProfiles = bfdProfiles
    }
  }

  /// A BGP instance. Each VRF has at most one.
  package struct Router: Codable, Sendable, Hashable {
    package var asn: UInt32
    package var id: String?
    package var vrf: String?
    package var neighbors: [Neighbor]?
    /// All prefixes that may be announced to neighbors.
    package var prefixes: [String]?
    package var imports: [Import]?

    package init(asn: UInt32) { self.asn = asn }
  }

  package struct Import: Codable, Sendable, Hashable {
    package var vrf: String?
  }

  /// Durations are strings in Go's format.
  package struct Neighbor: Codable, Sendable, Hashable {
    package var asn: UInt32?
    /// `internal` to accept a peer in the local AS, or `external` to accept a peer in any other AS.
    package var dynamicASN: String?
    package var localASN: UInt32?
    package var address: String?
    package var interface: String?
    package var sourceaddress: String?
    package var port: UInt16?
    /// The password. It must never appear in logs, events or error messages.
    package var password: String?
    package var passwordSecret: SecretReference?
    package var holdTime: String?
    package var keepaliveTime: String?
    package var connectTime: String?
    package var ebgpMultiHop: Bool?
    package var bfdProfile: String?
    package var enableGracefulRestart: Bool?
    package var dualStackAddressFamily: Bool?
    package var disableMP: Bool?
    package var toAdvertise: Advertise?
    package var toReceive: Receive?

    package init() {}
  }

  package struct Advertise: Codable, Sendable, Hashable {
    package var allowed: AllowedOutPrefixes?
    package var withLocalPref: [LocalPrefPrefixes]?
    package var withCommunity: [CommunityPrefixes]?
    /// Requires frr-k8s 0.0.27.
    package var withAsPathPrepend: [ASPathPrependPrefixes]?

    package init() {}
  }

  package struct AllowedOutPrefixes: Codable, Sendable, Hashable {
    package var prefixes: [String]?
    /// `filtered` (the default) or `all`.
    package var mode: String?

    package init(prefixes: [String]? = nil, mode: String? = nil) {
      self.prefixes = prefixes
      self.mode = mode
    }
  }

  package struct LocalPrefPrefixes: Codable, Sendable, Hashable {
    package var localPref: UInt32?
    package var prefixes: [String]?

    package init(localPref: UInt32, prefixes: [String]) {
      self.localPref = localPref
      self.prefixes = prefixes
    }
  }

  package struct CommunityPrefixes: Codable, Sendable, Hashable {
    package var community: String?
    package var prefixes: [String]?

    package init(community: String, prefixes: [String]) {
      self.community = community
      self.prefixes = prefixes
    }
  }

  package struct ASPathPrependPrefixes: Codable, Sendable, Hashable {
    /// The number of extra times to prepend the local ASN, from 1 to 10.
    package var asPathPrepend: Int?
    package var prefixes: [String]?

    package init(asPathPrepend: Int, prefixes: [String]) {
      self.asPathPrepend = asPathPrepend
      self.prefixes = prefixes
    }
  }

  package struct Receive: Codable, Sendable, Hashable {
    package var allowed: AllowedInPrefixes?
  }

  package struct AllowedInPrefixes: Codable, Sendable, Hashable {
    package var prefixes: [PrefixSelector]?
    package var mode: String?
  }

  package struct PrefixSelector: Codable, Sendable, Hashable {
    package var prefix: String?
    package var le: UInt32?
    package var ge: UInt32?
  }

  package struct Raw: Codable, Sendable, Hashable {
    package var priority: Int?
    package var rawConfig: String?

    package init() {}
  }

  package init(metadata: ObjectMeta, spec: Spec? = nil) {
    self.metadata = metadata
    self.spec = spec
  }
}

/// Omits the password, so that it never appears in logs.
extension FRRConfiguration.Neighbor: CustomStringConvertible, CustomReflectable {
  package var description: String { "neighbor \(address ?? interface ?? "")" }
  package var customMirror: Mirror { Mirror(self, children: ["neighbor": description]) }
}
