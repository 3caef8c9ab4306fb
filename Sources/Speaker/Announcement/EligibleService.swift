package import ClusterConfiguration
package import NetworkAddresses

/// A Service that this installation may announce over any protocol: MetalLB serves its class, and one pool contains its
/// addresses.
package struct EligibleService: Sendable, Hashable {
  package var facts: ServiceFacts
  package var pool: ConfiguredPool
  /// The addresses that belong to the pool, in the order of the status; at least one. Entries of other controllers, with
  /// host names or addresses of no pool, are left alone.
  package var addresses: [IPAddress]
  /// The first of ``addresses``: it decides for all of them.
  package var first: IPAddress
  /// Entries of the status that belong to no pool.
  package var ignoredEntries: [String] = []

  /// - Parameters:
  ///   - service: nil when the Service is gone.
  ///   - loadBalancerClass: the class of Services to handle; nil for those without a class.
  package init(
    _ service: ServiceFacts?, loadBalancerClass: String?, configuration: ValidatedConfiguration
  ) throws(Ineligibility) {
    guard let service else { throw .serviceDeleted }
    guard service.isLoadBalancer else { throw .notLoadBalancer }
    guard service.loadBalancerClass == loadBalancerClass else { throw .otherLoadBalancerClass }
    guard !service.addresses.isEmpty else {
      throw service.entriesWithoutAddress.isEmpty ? .noIPAllocated : .invalidIP
    }
    var found: ConfiguredPool?
    var addresses: [IPAddress] = []
    for address in service.addresses {
      guard let pool = configuration.pool(containing: address) else {
        ignoredEntries.append("\(address)")
        continue
      }
      guard pool.name == (found ?? pool).name else { throw .ipNotAllowed }
      found = pool
      addresses.append(address)
    }
    guard let found, let first = addresses.first else { throw .ipNotAllowed }
    facts = service
    pool = found
    self.addresses = addresses
    self.first = first
    ignoredEntries += service.entriesWithoutAddress
  }
}

/// Why no protocol announces a Service, in the order in which the reasons are checked.
package enum Ineligibility: Error, Hashable {
  case serviceDeleted
  case notLoadBalancer
  /// The Service belongs to another implementation.
  case otherLoadBalancerClass
  case noIPAllocated
  /// No entry of the status is an IP address.
  case invalidIP
  /// No pool contains any of the addresses, or several pools contain them.
  case ipNotAllowed
}

extension Ineligibility: CustomStringConvertible {
  package var row: ReasonRow {
    switch self {
    case .serviceDeleted: ReasonRow("serviceDeleted", "the Service was deleted", weight: .wanted)
    case .notLoadBalancer:
      ReasonRow("notLoadBalancer", "the Service is no longer of type LoadBalancer", weight: .wanted)
    case .otherLoadBalancerClass:
      ReasonRow(
        "otherLoadBalancerClass", "the Service has a different loadBalancerClass", weight: .wanted)
    case .noIPAllocated:
      ReasonRow("noIPAllocated", "the Service has no assigned address", weight: .wanted)
    case .invalidIP: ReasonRow("invalidIP", "the Service status has no valid IP address")
    case .ipNotAllowed:
      ReasonRow("ipNotAllowed", "the Service's addresses do not belong to exactly one pool")
    }
  }

  package var description: String { row.word }
}
