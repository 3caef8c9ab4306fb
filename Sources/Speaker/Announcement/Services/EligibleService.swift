package import ClusterConfiguration
import KubernetesAPI
package import NetworkAddresses

/// A Service that passes the announcement checks common to all protocols.
///
/// The Service's addresses belong to a single pool. Its load balancer class is either handled by this installation
/// or listed in the pool's `announceForClasses`.
package struct EligibleService: Sendable, Hashable {
  package var info: ServiceInfo
  package var pool: ConfiguredPool
  /// The addresses that belong to the pool, in the order of the status. Never empty. Entries from other controllers,
  /// such as hostnames or addresses outside all pools, are ignored.
  package var addresses: [IPAddress]
  /// The address that determines the election result for all ``addresses``: the first of the `sharingGroup`, or else
  /// the Service's own first address.
  package var primaryAddress: IPAddress
  /// The Service's ingress entries that belong to no pool.
  package var ignoredEntries: [String] = []
  /// All BGP peers of the configuration.
  var peers: [ConfiguredPeer]
  /// The ranks of the nodes if the Service shares its address with `Local` Services whose Pods are on other nodes.
  package internal(set) var sharingRanks: SharingRanks?

  /// The group in which the Service is elected, or nil if no other Service has only some of its addresses.
  var sharingGroup: SharingGroup?

  /// Checks that a Service is eligible, and throws the reason if it is not.
  ///
  /// - Parameters:
  ///   - service: The Service, or nil if it was deleted.
  ///   - loadBalancerClass: The class of Services to handle, or nil for Services without a class.
  ///   - servicesWithAddress: Returns the LoadBalancer Services that have an address in their status. It is called only for a Service
  ///     of another class.
  package init(
    _ service: ServiceInfo?, loadBalancerClass: String?, configuration: ValidatedConfiguration,
    servicesWithAddress: (IPAddress) -> [ServiceInfo] = { _ in [] }
  ) throws(Ineligibility) {
    guard let service else { throw .serviceDeleted }
    guard service.isLoadBalancer else { throw .notLoadBalancer }
    let isOwnClass = service.loadBalancerClass == loadBalancerClass
    guard
      isOwnClass
        || service.addresses.contains(where: {
          service.isAdmitted(by: configuration.pool(containing: $0))
        })
    else { throw .otherLoadBalancerClass }
    guard !service.addresses.isEmpty else {
      throw service.nonIPIngressEntries.isEmpty ? .noIPAllocated : .invalidIP
    }
    var found: ConfiguredPool?
    var addresses: [IPAddress] = []
    for address in service.addresses {
      guard let pool = configuration.pool(containing: address),
        isOwnClass || service.isAdmitted(by: pool)
      else {
        ignoredEntries.append("\(address)")
        continue
      }
      guard pool.name == (found ?? pool).name else { throw .ipNotAllowed }
      found = pool
      addresses.append(address)
    }
    guard let found, let first = addresses.first else { throw .ipNotAllowed }
    if !isOwnClass {
      // Services of MetalLB's own class take precedence. Among other Services, the oldest keeps the address.
      let isInUse = addresses.flatMap(servicesWithAddress).contains { other in
        other.loadBalancerClass == loadBalancerClass
          || other.isAdmitted(by: found) && other.isOlder(than: service)
      }
      guard !isInUse else { throw .addressOfOtherService }
    }
    info = service
    pool = found
    peers = configuration.peers
    // Several tables keep this array, so share its storage with the Service.
    self.addresses = addresses == service.addresses ? service.addresses : addresses
    self.primaryAddress = first
    ignoredEntries += service.nonIPIngressEntries
  }

  /// The pool's BGPAdvertisements that select the Service, regardless of which nodes they select.
  var bgpAdvertisements: [ConfiguredBGPAdvertisement] {
    pool.bgpAdvertisements.filter { $0.selectsService(labels: info.labels) }
  }

  /// Returns whether the routes of an advertisement lack a peer on a node although peers are configured.
  func lacksPeer(for advertisement: ConfiguredBGPAdvertisement, on node: NodeState?) -> Bool {
    !peers.isEmpty
      && !peers.contains { peer in
        (advertisement.peers.isEmpty || advertisement.peers.contains(peer.name))
          && peer.selectsNode(labels: node?.labels ?? [:])
      }
  }
}

extension ServiceInfo {
  /// Returns whether the pool allows this Service to be announced although it has a different `loadBalancerClass`.
  fileprivate func isAdmitted(by pool: ConfiguredPool?) -> Bool {
    pool?.announcesService(
      ofOtherClass: loadBalancerClass, namespace: key.namespace, labels: labels)
      ?? false
  }

  private var creationOrder: (Int64, NamespacedName) {
    (creationTimestamp?.microseconds ?? .max, key)
  }

  func isOlder(than other: ServiceInfo) -> Bool { creationOrder < other.creationOrder }
}

/// The reason why a Service cannot be announced over any protocol. The cases are listed in evaluation order.
package enum Ineligibility: Error, Hashable {
  case serviceDeleted
  case notLoadBalancer
  /// The Service belongs to another implementation.
  case otherLoadBalancerClass
  case noIPAllocated
  /// None of the Service's ingress entries is an IP address.
  case invalidIP
  /// None of the addresses belongs to a pool, or the addresses belong to different pools.
  case ipNotAllowed
  /// Another controller assigned the Service an address that a different Service already uses.
  case addressOfOtherService
}

extension Ineligibility: CustomStringConvertible {
  package var descriptor: ReasonDescriptor {
    switch self {
    case .serviceDeleted:
      ReasonDescriptor("serviceDeleted", "the Service was deleted", severity: .intentional)
    case .notLoadBalancer:
      ReasonDescriptor(
        "notLoadBalancer", "the Service is no longer of type LoadBalancer", severity: .intentional)
    case .otherLoadBalancerClass:
      ReasonDescriptor(
        "otherLoadBalancerClass", "the Service has a different loadBalancerClass",
        severity: .intentional)
    case .noIPAllocated:
      ReasonDescriptor(
        "noIPAllocated", "the Service has no assigned address", severity: .intentional)
    case .invalidIP: ReasonDescriptor("invalidIP", "the Service status has no valid IP address")
    case .ipNotAllowed:
      ReasonDescriptor("ipNotAllowed", "the Service's addresses do not belong to exactly one pool")
    case .addressOfOtherService:
      ReasonDescriptor("addressOfOtherService", "another Service already has the address")
    }
  }

  package var description: String { descriptor.code }
}
