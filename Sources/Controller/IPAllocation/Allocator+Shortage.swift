import NetworkAddresses

/// Explains why automatic allocation has found no address.
extension Allocator {
  /// Returns the error that explains why a pool has no available addresses of the chosen families.
  func shortage(for request: ServiceRequest, in pool: Int, _ choice: FamilyChoice)
    -> AllocationError
  {
    let name = table.pool(pool).name
    let missing = choice.families.filter { !table.hasFamily($0, pool: pool) }
    guard missing.isEmpty else { return .poolMissingFamilies(pool: name, missing) }
    let exhausted = choice.families.filter { firstAvailableSlot(for: request, in: pool, $0) == nil }
    return conflict(for: request, in: pool, families: exhausted)
      ?? .poolExhausted(pool: name, exhausted)
  }

  /// Returns a more specific error than "pool exhausted", if there is one.
  ///
  /// First checks one address per family for a conflict: the pool's only address or, in a larger pool, the first
  /// address with the Service's sharing key. Then checks the addresses that automatic allocation skips.
  func conflict(
    for request: ServiceRequest, in pool: Int, families: [AddressFamily]
  ) -> AllocationError? {
    for family in families {
      let shared = request.sharing.flatMap { holders.firstSlot(sharedBy: $0, in: pool, family) }
      guard
        let address = table.soleAddress(of: pool, family) ?? shared.map({ table.address(at: $0) })
      else { continue }
      if quarantinedAddresses.contains(address) { return .quarantined(address) }
      do {
        try holders.check(address, in: pool, for: request)
      } catch {
        return error
      }
    }
    return exclusionError(in: pool, families)
  }

  /// Returns the error that explains why no eligible pool has addresses of these families.
  func exhaustionError(for families: [AddressFamily], pinnedPools pinned: [Int])
    -> AllocationError
  {
    guard !pinned.isEmpty || !table.unpinnedPools.isEmpty else { return .noEligiblePool }
    let offers = { (expected: [AddressFamily]) in
      let offered = { (pool: Int) in expected.allSatisfy { table.hasFamily($0, pool: pool) } }
      return pinned.contains(where: offered) || table.unpinnedPools.contains(where: offered)
    }
    let missing = families.filter { !offers([$0]) }
    guard missing.isEmpty else { return .noPoolWithFamilies(missing) }
    return offers(families) ? .exhausted(families) : .noPoolWithBothFamilies
  }

  /// Returns an error that names an unassigned address in the pool that is reserved or used externally. Returns `nil`
  /// if there is no such address.
  func exclusionError(in pool: Int, _ families: [AddressFamily]) -> AllocationError? {
    if let address = firstUnassignedAddress(of: externalUsers.addresses, in: pool, families),
      let user = externalUsers[address].min()
    {
      return .usedExternally(address, by: user)
    }
    let inNetwork = families.lazy.compactMap { table.firstFreeReservedSlot(in: pool, $0) }.first
    let address =
      inNetwork.map { table.address(at: $0) }
      ?? firstUnassignedAddress(of: reservedAddresses, in: pool, families)
    return address.map { .onlyReservedLeft($0) }
  }

  /// Returns the lowest of these addresses that is in the pool and has no holder.
  func firstUnassignedAddress(
    of addresses: some Collection<IPAddress>, in pool: Int, _ families: [AddressFamily]
  ) -> IPAddress? {
    addresses.lazy.filter { address in
      families.contains(address.family) && services(on: address).isEmpty
        && table.slot(of: address).map { table.pool(of: $0) } == pool
    }.min()
  }
}
