package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// A pool of addresses with its advertisements.
package struct ConfiguredPool: Sendable, Hashable {
  package var name: String
  /// The object that configures the pool.
  package var source: ConfigurationObject
  /// The address ranges, in the order written. They never overlap, either within a pool or across pools.
  package var ranges: [AddressRange]
  /// Whether the pool is used for Services that do not request a specific pool or address.
  package var autoAssign: Bool
  /// Whether IPv4 addresses that end in `.0` or `.255` are excluded.
  package var avoidBuggyIPs: Bool
  /// The Services that the pool is restricted to, or nil if it is unrestricted.
  package var serviceAllocation: ServiceAllocation?
  /// The layer 2 advertisements. If empty, the pool is not announced on layer 2.
  package var l2Advertisements: [ConfiguredL2Advertisement]
  /// The BGP advertisements. If empty, the pool is not announced over BGP.
  package var bgpAdvertisements: [ConfiguredBGPAdvertisement]
  package var extensions = Extensions()
  /// The names of the pools that this pool replaces. Services that request those pools keep their addresses in this pool.
  package var formerNames: [String] = []
  /// The ``formerNames`` whose pools no longer exist or still list addresses of this pool. Advertisements and requests
  /// for new addresses can refer to this pool by these names.
  package var inheritedNames: [String] = []

  /// The settings that upstream does not have.
  package struct Extensions: Sendable, Hashable {
    /// The retention period for the addresses of a deleted Service. Nil if they are released immediately.
    package var retainFor: Duration?
    package var externalIPs = IPAddressPool.ExternalIPsPolicy.ignore
    /// Additional load balancer classes to announce. Other controllers assign the addresses for these classes.
    package var announceForClasses: Set<String> = []
    /// Whether `Local` Services with different selectors may share an address.
    package var allowsLocalSharing = false
  }

  /// The Services that a pool is restricted to.
  package struct ServiceAllocation: Sendable, Hashable {
    /// The priority. Lower values are preferred, except that 0 comes last.
    package var priority: Int
    /// The namespaces that the pool serves; nil for all. The set is empty if the selectors match no namespace, in which
    /// case no Service can use the pool.
    package var namespaces: Set<String>?
    /// A Service must match at least one of these selectors. An empty list selects all Services.
    package var serviceSelectors: [LabelSelector] = []
  }

  package init(
    name: String, source: ConfigurationObject, ranges: [AddressRange], autoAssign: Bool = true,
    avoidBuggyIPs: Bool = false, serviceAllocation: ServiceAllocation? = nil,
    l2Advertisements: [ConfiguredL2Advertisement] = [],
    bgpAdvertisements: [ConfiguredBGPAdvertisement] = []
  ) {
    self.name = name
    self.source = source
    self.ranges = ranges
    self.autoAssign = autoAssign
    self.avoidBuggyIPs = avoidBuggyIPs
    self.serviceAllocation = serviceAllocation
    self.l2Advertisements = l2Advertisements
    self.bgpAdvertisements = bgpAdvertisements
  }

  /// Returns whether ``serviceAllocation`` admits a Service with this metadata.
  package func isAvailable(to service: ObjectMeta) -> Bool {
    isAvailable(toNamespace: service.namespace ?? "", labels: service.labels)
  }

  private func isAvailable(toNamespace namespace: String, labels: [String: String]) -> Bool {
    guard let allocation = serviceAllocation else { return true }
    return allocation.namespaces?.contains(namespace) ?? true
      && allocation.serviceSelectors.matches(labels)
  }

  /// Returns whether speakers announce this pool's addresses for a Service that another controller handles.
  package func announcesService(
    ofOtherClass name: String?, namespace: String, labels: [String: String]
  ) -> Bool {
    name.map(extensions.announceForClasses.contains) == true
      && isAvailable(toNamespace: namespace, labels: labels)
  }

  package var families: Set<AddressFamily> { Set(ranges.map(\.family)) }
}
