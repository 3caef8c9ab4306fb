import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Handles addresses that are set on a Service by users or by other controllers, such as Gateway implementations.
extension ServiceConvergence {
  /// The maximum number of address warnings per Service. Kubernetes does not limit how many addresses a Service lists.
  private static let maximumWarnings = 8

  /// Prevents the Service's `externalIPs` from being allocated to other Services. If the Service belongs to another
  /// class, the same applies to the addresses in its status.
  mutating func recordExternalUse(of service: Service) {
    var addresses = service.parsedExternalIPs
    let key = ServiceKey(service.namespacedName)
    // A Service that changed its class may still show the addresses that this controller assigned.
    if !isManaged(service), service.spec?.type == .loadBalancer,
      allocator.assignment(of: key) == nil
    {
      addresses += service.ingressIPs.compactMap { IPAddress($0) }
    }
    allocator.setExternalUse(addresses, by: key, labels: service.metadata.labels)
  }

  /// Returns a copy of `request` that requests the Service's `externalIPs`.
  ///
  /// The request is unchanged if it already specifies addresses, a pool or several addresses per family, or if the
  /// pool does not accept `externalIPs` as requests. If the `externalIPs` cover only one of two IP families, the other
  /// family is added later.
  func applyingExternalIPs(of service: Service, to request: ServiceRequest) -> ServiceRequest {
    let candidates = requestedExternalIPs(of: service, in: request)
    guard let first = candidates.first else { return request }
    let second = candidates.first {
      $0.family != first.family && allocator.pool(of: $0) == allocator.pool(of: first)
    }
    var request = request
    request.requestedAddresses = second.map { [first, $0] } ?? [first]
    if second == nil { request.families = .single(first.family) }
    return request
  }

  /// Gives a Service that holds one of its `externalIPs` the others of that family too, as far as they are available in
  /// the same pool. A Service has several if it serves merged Gateways.
  mutating func addExternalIPs(
    of service: Service, _ request: ServiceRequest, to assignment: Allocator.Assignment
  ) -> Allocator.Assignment {
    var assignment = assignment
    let candidates = requestedExternalIPs(of: service, in: request)
    for address in candidates
    where request.sharing == nil && !assignment.addresses.contains(address) {
      let held = assignment.addresses.filter { $0.family == address.family }
      guard held.contains(where: candidates.contains),
        held.count < ServiceIntent.maximumAddressesPerFamily
      else { continue }
      assignment = (try? allocator.addExternalAddress(address, request)) ?? assignment
    }
    return assignment
  }

  /// Returns the `externalIPs` that count as a request.
  private func requestedExternalIPs(of service: Service, in request: ServiceRequest) -> [IPAddress]
  {
    request.externalAddresses.filter { address in
      guard let pool = configuration.pool(containing: address) else { return false }
      return request.families.families.contains(address.family)
        && pool.extensions.externalIPs == .request && pool.isAvailable(to: service.metadata)
    }
  }

  private func holderName(of address: IPAddress, shownTo service: Service) -> String? {
    let audience = audience(of: ServiceKey(service.namespacedName))
    return allocator.services(on: address).first.map(audience.name(of:))
  }

  /// Returns warnings for the `externalIPs` that appear to be meant for MetalLB but are not announced.
  func externalIPWarnings(for service: Service, assigned: [IPAddress]) -> [ServiceEvent] {
    let unassigned = service.parsedExternalIPs.filter { !assigned.contains($0) }
    return unassigned.prefix(Self.maximumWarnings).compactMap { address in
      let cause: String
      if let pool = configuration.pool(containing: address) {
        cause =
          if !pool.isAvailable(to: service.metadata) {
            "the serviceAllocation of pool \"\(pool.name)\" excludes this Service"
          } else if let holder = holderName(of: address, shownTo: service) {
            "it is assigned to \(holder); use a different address"
          } else if pool.extensions.externalIPs == .request {
            "the Service already has or requests other addresses; to switch to this one, request it with the metallb.io/loadBalancerIPs annotation"
          } else {
            "pool \"\(pool.name)\" ignores externalIPs; set spec.extensions.externalIPs to Request in the pool and recreate the Service, or request the address with the metallb.io/loadBalancerIPs annotation"
          }
      } else if configuration.pools.contains(where: { $0.extensions.externalIPs == .request }) {
        cause = "it is not in any pool; add it to a pool, or use an address of a pool"
      } else {
        return nil
      }
      return ServiceEvent(
        .addressNotAnnounced, "\(address) in spec.externalIPs is not announced: \(cause)")
    }
  }

  /// Returns a warning for each unannounced address in the Service's status. Applies only if a pool lists the
  /// Service's class in `announceForClasses`.
  func otherClassWarnings(for service: Service) -> [ServiceEvent] {
    guard let name = service.spec?.loadBalancerClass,
      configuration.pools.contains(where: { $0.extensions.announceForClasses.contains(name) })
    else { return [] }
    let addresses = service.ingressIPs.compactMap { IPAddress($0) }
    return addresses.prefix(Self.maximumWarnings).compactMap { address in
      let cause: String
      if let pool = configuration.pool(containing: address) {
        if !pool.extensions.announceForClasses.contains(name) {
          cause = "add \(name) to spec.extensions.announceForClasses in pool \"\(pool.name)\""
        } else if !pool.isAvailable(to: service.metadata) {
          cause = "the serviceAllocation of pool \"\(pool.name)\" excludes this Service"
        } else if let holder = holderName(of: address, shownTo: service) {
          cause = "it is assigned to \(holder); use a different address"
        } else {
          return nil
        }
      } else {
        cause = "it is not in any pool; add it to a pool, or use an address of a pool"
      }
      return ServiceEvent(
        .addressNotAnnounced, "\(address) in status.loadBalancer is not announced: \(cause)")
    }
  }
}
