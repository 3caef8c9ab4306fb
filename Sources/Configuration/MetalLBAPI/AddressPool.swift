package import KubernetesAPI

/// `metallb.io/v1beta1 AddressPool`: addresses and the protocol that announces them, as used by legacy, ConfigMap-based
/// operators. v1alpha1 has the same fields.
package struct AddressPool: ConfigurationResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "AddressPool", plural: "addresspools")

  package var metadata: ObjectMeta
  package var spec: Spec
  package var status: Status?

  package struct Spec: Codable, Sendable, Hashable {
    /// The announcement protocol: `layer2` or `bgp`.
    package var `protocol`: String
    /// The addresses, as single IPs, CIDRs or hyphenated ranges.
    package var addresses: [String]
    /// Whether addresses are assigned automatically. Defaults to true.
    package var autoAssign: Bool?
    package var bgpAdvertisements: [BGPAdvertisement]?
    package var extensions: Extensions?

    package init(protocol: String, addresses: [String], autoAssign: Bool? = nil) {
      self.protocol = `protocol`
      self.addresses = addresses
      self.autoAssign = autoAssign
    }
  }

  /// Fields that upstream does not have.
  package struct Extensions: Codable, Sendable, Hashable {
    /// The names of the pools that this pool may overlap. It takes the shared addresses over from them.
    package var replaces: [String]?
  }

  package struct BGPAdvertisement: Codable, Sendable, Hashable {
    /// The IPv4 aggregation length. Defaults to 32.
    package var aggregationLength: Int?
    /// The IPv6 aggregation length. Defaults to 128.
    package var aggregationLengthV6: Int?
    package var localPref: UInt32?
    /// Communities in the form `16bit:16bit`.
    package var communities: [String]?

    package init() {}
  }

  package struct Status: ReadinessStatus {
    package var observedGeneration: Int64?
    package var conditions: [Condition]?
    package var conflictsWith: [String]?
    package var extensions: StatusExtensions?

    package init() {}
  }

  /// Fields that upstream does not have. The controller writes them, and the operator writes the rest of the status.
  package struct StatusExtensions: AddressCounts, Codable, Sendable, Hashable {
    package var assignedIPv4: Int64 = 0
    package var assignedIPv6: Int64 = 0
    package var availableIPv4: Int64 = 0
    package var availableIPv6: Int64 = 0

    package init() {}
  }

  package init(metadata: ObjectMeta, spec: Spec) {
    self.metadata = metadata
    self.spec = spec
  }
}
