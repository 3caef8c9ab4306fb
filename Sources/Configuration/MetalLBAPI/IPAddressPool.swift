package import KubernetesAPI

/// `metallb.io/v1beta1 IPAddressPool`: addresses that can be assigned to Services.
package struct IPAddressPool: ConfigurationResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "IPAddressPool", plural: "ipaddresspools")
  /// The name of the ConfigMap where the controller records addresses from pools that set `retainFor`.
  package static let retentionConfigMapName = "metallb-retained-addresses"

  package var metadata: ObjectMeta
  package var spec: Spec
  package var status: Status?

  package struct Spec: Codable, Sendable, Hashable {
    /// The addresses, as CIDRs or hyphenated ranges.
    package var addresses: [String]
    /// Whether addresses are assigned automatically. Defaults to true.
    package var autoAssign: Bool?
    /// Whether IPv4 addresses that end in `.0` or `.255` are excluded. Defaults to false.
    package var avoidBuggyIPs: Bool?
    package var serviceAllocation: ServiceAllocation?
    package var extensions: Extensions?

    package init(
      addresses: [String], autoAssign: Bool? = nil, avoidBuggyIPs: Bool? = nil,
      serviceAllocation: ServiceAllocation? = nil
    ) {
      self.addresses = addresses
      self.autoAssign = autoAssign
      self.avoidBuggyIPs = avoidBuggyIPs
      self.serviceAllocation = serviceAllocation
    }
  }

  /// Fields that upstream does not have.
  package struct Extensions: Codable, Sendable, Hashable {
    /// The retention period for the addresses of a deleted Service, as a Go duration such as `24h`.
    package var retainFor: String?
    /// A raw value of ``ExternalIPsPolicy``. Defaults to `Ignore`.
    package var externalIPs: String?
    /// Additional load balancer classes to announce. Other controllers assign the addresses for these classes.
    package var announceForClasses: [String]?
    /// The names of the pools that this pool may overlap. It takes the shared addresses over from them.
    package var replaces: [String]?
    /// Whether `Local` Services with different selectors may share an address. Defaults to `Disabled`.
    package var localSharing: FeatureState?
  }

  /// The values of `spec.extensions.externalIPs`.
  package enum ExternalIPsPolicy: String, Sendable, Hashable {
    case ignore = "Ignore"
    /// A Service's `externalIPs` count as a request for those addresses.
    case request = "Request"
  }

  /// Restricts a pool to certain Services.
  package struct ServiceAllocation: Codable, Sendable, Hashable {
    /// The pool's priority. Lower values are tried first, except that pools with 0 or no priority are tried last.
    package var priority: Int?
    package var namespaces: [String]?
    package var namespaceSelectors: [LabelSelector]?
    package var serviceSelectors: [LabelSelector]?

    package init(
      priority: Int? = nil, namespaces: [String]? = nil, namespaceSelectors: [LabelSelector]? = nil,
      serviceSelectors: [LabelSelector]? = nil
    ) {
      self.priority = priority
      self.namespaces = namespaces
      self.namespaceSelectors = namespaceSelectors
      self.serviceSelectors = serviceSelectors
    }
  }

  package struct Status: AddressCounts, ReadinessStatus {
    package var assignedIPv4: Int64 = 0
    package var assignedIPv6: Int64 = 0
    package var availableIPv4: Int64 = 0
    package var availableIPv6: Int64 = 0
    package var observedGeneration: Int64?
    package var conditions: [Condition]?
    package var conflictsWith: [String]?

    package init() {}
  }

  package init(metadata: ObjectMeta, spec: Spec) {
    self.metadata = metadata
    self.spec = spec
  }
}

extension IPAddressPool.Extensions {
  /// Returns extensions in which only `replaces` is set.
  package static func replacing(_ pools: [String]) -> Self { Self(replaces: pools) }
}
