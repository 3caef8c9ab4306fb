import NetworkAddresses

/// The checks that all addresses of a Service must pass.
extension Allocator {
  /// Returns the slots of the addresses. Throws unless all addresses are assignable and belong to the same pool.
  func placement(
    of addresses: [IPAddress], requestedPool: String? = nil
  ) throws(AllocationError) -> Placement {
    var placement: Placement?
    for address in addresses {
      guard let slot = table.slot(of: address) else { throw .notInAnyPool(address) }
      let pool = table.pool(of: slot)
      if let first = placement?.first, table.pool(of: first) != pool {
        throw .differentPools(
          addresses[0], pool: table.pool(table.pool(of: first)).name,
          address, otherPool: table.pool(pool).name)
      }
      if table.avoids(address, pool: pool) {
        throw .avoidedAddress(address, pool: table.pool(pool).name)
      }
      if quarantinedAddresses.contains(address) { throw .quarantined(address) }
      if let requestedPool, table.pool(pool).name != requestedPool {
        throw .notInRequestedPool(address, owner: table.pool(pool).name, requested: requestedPool)
      }
      if placement == nil {
        placement = Placement(first: slot)
      } else {
        placement?.additionalSlots.append(slot)
      }
    }
    guard let placement else { throw .familyMismatch(addresses: addresses, expected: []) }
    return placement
  }

  /// Checks that the Service may hold the addresses at these slots.
  func checkCanHold(_ request: ServiceRequest, at placement: Placement) throws(AllocationError) {
    try checkServiceAllocation(request, pool: table.pool(of: placement.first))
    for slot in placement.all where !table.isFree(slot) {
      try holders.check(table.address(at: slot), in: table.pool(of: slot), for: request)
    }
  }

  /// Throws unless the pool's `serviceAllocation` matches the Service's namespace and labels.
  func checkServiceAllocation(_ request: ServiceRequest, pool: Int) throws(AllocationError) {
    let pool = table.pool(pool)
    guard let allocation = pool.serviceAllocation else { return }
    guard allocation.matches(namespace: request.service.namespace) else {
      throw .namespaceNotAllowed(pool: pool.name, namespace: request.service.namespace)
    }
    guard allocation.matches(labels: request.labels) else {
      throw .labelsNotSelected(pool: pool.name)
    }
  }
}
