package import ClusterConfiguration
import KubernetesAPI
package import NetworkAddresses

/// A Service that this installation may announce over any protocol: one pool contains its addresses, and MetalLB serves its
/// class or the pool lists that class in `announceForClasses`.
package struct EligibleService: Sendable, Hashable {
  package var facts: ServiceFacts
  package var pool: ConfiguredPool
  /// The addresses that belong to the pool, in the order of the status. Never empty. Entries from other controllers,
  /// such as hostnames or addresses outside all pools, are ignored.
  package var addresses: [IPAddress]
  /// The first of ``addresses``, which determines the election result for all of them.
  package var first: IPAddress
  /// Entries of the status that belong to no pool.
  package var ignoredEntries: [String] = []

  /// Checks that a Service is eligible, and throws the reason if it is not.
  ///
  /// - Parameters:
  ///   - service: The Service, or nil if it was deleted.
  ///   - loadBalancerClass: The class of Services to handle, or nil for Services without a class.
  ///   - holders: Returns the LoadBalancer Services that have an address in their status. It is called only for a Service
  ///     of another class.
  package init(
    _ service: ServiceFacts?, loadBalancerClass: String?, configuration: ValidatedConfiguration,
    holders: (IPAddress) -> [ServiceFacts] = { _ in [] }
  ) throws(Ineligibility) {
    guard let service else { throw .serviceDeleted }
    guard service.isLoadBalancer else { throw .notLoadBalancer }
    let isOwn = service.loadBalancerClass == loadBalancerClass
    guard
      isOwn
        || service.addresses.contains(where: {
          service.isAdmitted(by: configuration.pool(containing: $0))
        })
    else { throw .otherLoadBalancerClass }
    guard !service.addresses.isEmpty else {
      throw service.entriesWithoutAddress.isEmpty ? .noIPAllocated : .invalidIP
    }
    var found: ConfiguredPool?
    var addresses: [IPAddress] = []
    for address in service.addresses {
      guard let pool = configuration.pool(containing: address),
        isOwn || service.isAdmitted(by: pool)
      else {
        ignoredEntries.append("\(address)")
        continue
      }
      guard pool.name == (found ?? pool).name else { throw .ipNotAllowed }
      found = pool
      addresses.append(address)
    }
    guard let found, let first = addresses.first else { throw .ipNotAllowed }
    if !isOwn {
      // MetalLB's own assignments take precedence. Among other Services, the oldest keeps the address.
      let isTaken = addresses.flatMap(holders).contains { other in
        other.loadBalancerClass == loadBalancerClass
          || other.isAdmitted(by: found) && other.isOlder(than: service)
      }
      guard !isTaken else { throw .addressOfOtherService }
    }
    facts = service
    pool = found
    self.addresses = addresses
    self.first = first
    ignoredEntries += service.entriesWithoutAddress
  }
}

extension ServiceFacts {
  /// Returns whether the pool announces its addresses for this Service of another class.
  fileprivate func isAdmitted(by pool: ConfiguredPool?) -> Bool {
    pool?.announces(otherClass: loadBalancerClass, namespace: key.namespace, labels: labels)
      ?? false
  }

  private var age: (Int64, NamespacedName) { (created?.microseconds ?? .max, key) }

  fileprivate func isOlder(than other: ServiceFacts) -> Bool { age < other.age }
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
  /// None of the addresses belongs to a pool, or the addresses belong to different pools.
  case ipNotAllowed
  /// Another controller assigned the Service an address that a different Service already uses.
  case addressOfOtherService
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
    case .addressOfOtherService:
      ReasonRow("addressOfOtherService", "another Service already has the address")
    }
  }

  package var description: String { row.word }
}
