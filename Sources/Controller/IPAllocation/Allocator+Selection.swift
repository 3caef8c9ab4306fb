import CompactCollections
import NetworkAddresses

extension Allocator {
  /// Chooses the addresses for a Service. The result can be claimed without further checks.
  ///
  /// - Parameter held: The addresses that the Service held before this allocation. It can keep them even if they are
  ///   retained for another Service or listed in the external IPs of another Service.
  func chooseAddresses(
    for request: ServiceRequest, held: [IPAddress] = []
  ) throws(AllocationError) -> Placement {
    let placement = try unorderedPlacement(for: request, held: held)
    if held.isEmpty, case .key(let key, let replacement, let intended)? = request.misspelling {
      let meant = intended.flatMap { try? unorderedPlacement(for: $0, held: []) }?.all ?? []
      guard placement.all.allSatisfy(meant.contains) else {
        throw .misspelledRequest(key: key, replacement: replacement)
      }
    }
    return ordered(placement, for: request, held: held)
  }

  /// Decides which address of a pair comes first. Upstream's speakers elect the node for both by the first one.
  ///
  /// Services that share an address therefore list the same one first. Otherwise, an existing order is kept, and a new
  /// pair lists IPv4 first.
  private func ordered(_ placement: Placement, for request: ServiceRequest, held: [IPAddress])
    -> Placement
  {
    guard placement.additionalSlots.count == 1 else { return placement }
    let slots = placement.all
    let pair = table.addresses(at: placement)
    guard pair[0].family != pair[1].family else { return placement }
    let previous = held.isEmpty ? previousAddresses(for: request) : held
    // A Service that is recreated with an additional family has no order to keep.
    let hasOrder = previous.count > 1 || !held.isEmpty || !request.preferredAddresses.isEmpty
    let isContinued = hasOrder && previous.contains(where: pair.contains)
    let sharedFirst = pair.first { holders.isShareable($0) && isListedFirst($0, bySharersOf: $0) }
    let family = sharedFirst?.family ?? (isContinued ? previous[0].family : .ipv4)
    return pair[0].family == family
      ? placement : Placement(first: slots[1], additionalSlots: [slots[0]])
  }

  private func isListedFirst(_ first: IPAddress, bySharersOf address: IPAddress) -> Bool {
    holders.allSharers(of: address) { claims[$0]?.addresses.first == first }
  }

  private func unorderedPlacement(
    for request: ServiceRequest, held: [IPAddress]
  ) throws(AllocationError) -> Placement {
    if !request.requestedAddresses.isEmpty {
      return try requestedPlacement(for: request, held: held)
    }
    if let preferred = preferredPlacement(for: request, held: held) {
      return pair(outranking: preferred, for: request) ?? preferred
    }
    do throws(AllocationError) {
      return try newPlacement(for: request)
    } catch {
      if let placement = placementFromRetainedAddresses(for: request) { return placement }
      throw error.details.reason == .poolsFull ? retentionError(for: request) ?? error : error
    }
  }

  /// Returns new addresses of both families if `preferred` has only one. A previous address never outranks the request.
  func pair(outranking preferred: Placement, for request: ServiceRequest) -> Placement? {
    guard !hasAllFamilies(preferred, for: request), let other = try? newPlacement(for: request)
    else { return nil }
    return hasAllFamilies(other, for: request) ? other : nil
  }

  /// Chooses addresses regardless of those that the Service had before.
  private func newPlacement(for request: ServiceRequest) throws(AllocationError) -> Placement {
    guard let name = request.requestedPool else { return try automaticPlacement(for: request) }
    guard let pool = table.index(ofPool: name) else { throw .unknownPool(name) }
    if !request.alternativePools.isEmpty {
      var pools = [pool] + request.alternativePools.compactMap { table.index(ofPool: $0) }
      pools.removeAll { (try? checkServiceAllocation(request, pool: $0)) == nil }
      if let found = placement(for: request, inFirstOf: pools) { return found }
    }
    return try firstPlacement(for: request, in: pool)
  }

  /// Chooses the first available of the Service's replacement and its retained, preferred, restored and released
  /// addresses. If an IP family is still missing, adds an address of that family from the same pool.
  ///
  /// A released address counts only if a new Service would get a pool of the same rank.
  func preferredPlacement(for request: ServiceRequest, held: [IPAddress] = []) -> Placement? {
    let retained = retentions[request.service]?.addresses ?? []
    var released = releasedAddresses(of: request.service)
    if !released.isEmpty, request.requestedPool == nil {
      let rank = (try? automaticPlacement(for: request)).map { table.rank(of: $0.first) }
      released.removeAll { table.pool(containing: $0)?.rank != rank }
    }
    let candidates =
      replacement(for: request.service) + retained + request.preferredAddresses
      + restoredAddresses(for: request) + released
    var slots: [PoolSlot] = []
    var counts = PerFamily(ipv4: 0, ipv6: 0)
    for address in candidates where counts[address.family] < request.addressesPerFamily {
      guard let slot = selectableSlot(of: address, for: request), !slots.contains(slot),
        table.pool(of: slot) == table.pool(of: slots.first ?? slot),
        held.contains(address)
          || (try? checkNotWithheld(address, from: request.service, isRequested: false))
            != nil
      else { continue }
      slots.append(slot)
      counts[address.family] += 1
    }
    guard let first = slots.first else { return nil }
    // If the first address has to be replaced, its replacement also comes first.
    let kept = table.address(at: first)
    slots += request.families.families.filter { counts[$0] == 0 }.compactMap { family in
      let comesFirst = family == candidates.first?.family
      return firstAvailableSlot(
        for: request, in: table.pool(of: first), family, after: comesFirst ? nil : kept)
    }
    return Placement(slots).flatMap { hasRequiredFamilies($0, for: request) ? $0 : nil }
  }

  /// Returns the slot of an address that can be allocated to the Service automatically, or `nil` for any other
  /// address. Retentions and external uses are not checked.
  func selectableSlot(of address: IPAddress, for request: ServiceRequest) -> PoolSlot? {
    guard request.families.families.contains(address.family), !reservedAddresses.contains(address),
      let placement = try? placement(of: [address], inPoolsOf: request),
      (try? checkCanHold(request, at: placement)) != nil
    else { return nil }
    let allowsAutoAssign =
      table.pool(table.pool(of: placement.first)).autoAssign
      || restoredAddresses(for: request).contains(address)
    let isAutomatic = allowsAutoAssign && !table.isReserved(placement.first)
    return isAutomatic || request.requestedPool != nil ? placement.first : nil
  }

  /// Returns whether the placement has all IP families that the Service requires.
  func hasRequiredFamilies(_ placement: Placement, for request: ServiceRequest) -> Bool {
    guard case .requireDual = request.families else { return true }
    return hasAllFamilies(placement, for: request)
  }

  private func hasAllFamilies(_ placement: Placement, for request: ServiceRequest) -> Bool {
    Set(table.addresses(at: placement).map(\.family)).count == request.families.families.count
  }

  /// Returns a pool's first available addresses for a Service that does not request specific addresses. If none are
  /// available, throws an error that explains why.
  func firstPlacement(
    for request: ServiceRequest, in pool: Int
  ) throws(AllocationError) -> Placement {
    try checkServiceAllocation(request, pool: pool)
    let found = request.families.firstResult { placement(for: request, in: pool, $0) }
    if let found { return found }
    throw shortage(for: request, in: pool, request.families.preferredChoice)
  }

  private func requestedPlacement(
    for request: ServiceRequest, held: [IPAddress]
  ) throws(AllocationError) -> Placement {
    let expected = request.families.families
    let addresses = request.requestedAddresses
    guard addresses.count == expected.count, Set(addresses.map(\.family)) == Set(expected) else {
      throw .familyMismatch(addresses: addresses, expected: expected)
    }
    if let pool = request.requestedPool, table.index(ofPool: pool) == nil {
      throw .unknownPool(pool)
    }
    let ordered = expected.compactMap { family in addresses.first { $0.family == family } }
    let placement = try placement(of: ordered, inPoolsOf: request)
    try checkCanHold(request, at: placement)
    for address in ordered where !held.contains(address) {
      try checkNotWithheld(address, from: request.service, isRequested: true)
    }
    return placement
  }

  private func automaticPlacement(
    for request: ServiceRequest
  ) throws(AllocationError) -> Placement {
    var pinned = table.pinnedPools(for: request.service.namespace)
    pinned.removeAll { pool in (try? checkServiceAllocation(request, pool: pool)) == nil }
    if !pinned.isEmpty, let found = placement(for: request, inFirstOf: pinned) { return found }
    let found = bestPlacement(for: request) { unpinnedPlacement(for: request, choice: $0) }
    if let found { return avoidingReleases(found, for: request, among: table.unpinnedPools) }
    let shortage = exhaustionError(for: request.families.families, pinnedPools: pinned)
    guard case .exhausted(let families) = shortage else { throw shortage }
    let eligible = pinned + table.unpinnedPools
    if eligible.count == 1 {
      throw conflict(for: request, in: eligible[0], families: families) ?? shortage
    }
    throw eligible.lazy.compactMap { exclusionError(in: $0, families) }.first ?? shortage
  }

  /// Searches the pools in order.
  private func placement(for request: ServiceRequest, inFirstOf pools: [Int]) -> Placement? {
    bestPlacement(for: request) { choice in
      pools.lazy.compactMap { placement(for: request, in: $0, choice) }.first
    }.map { avoidingReleases($0, for: request, among: pools) }
  }

  /// Replaces a placement that takes a released address with the first one of the same rank that takes none, or else with
  /// the one whose addresses were released first. An unadvertised pool never replaces an advertised one, because its
  /// addresses would not work.
  private func avoidingReleases(
    _ found: Placement, for request: ServiceRequest, among pools: some Sequence<Int>
  ) -> Placement {
    func releaseTime(of placement: Placement) -> Duration? {
      placement.all.filter { table.isFree($0) }.map { table.address(at: $0) }
        .filter { !formerHolders.contains(request.service, at: $0) }
        .compactMap { formerHolders.releaseTime(of: $0) }.max()
    }
    guard let time = releaseTime(of: found) else { return found }
    let pool = table.pool(table.pool(of: found.first))
    let choice: FamilyChoice =
      found.additionalSlots.isEmpty ? .one(table.address(at: found.first).family) : .both
    var exclusive = request
    exclusive.sharing = nil
    var oldest = (placement: found, time: time)
    for peer in pools where table.pool(peer).rank == pool.rank {
      guard table.pool(peer).advertising != .unadvertised || pool.advertising == .unadvertised,
        let other = placement(for: exclusive, in: peer, choice)
      else { continue }
      guard let time = releaseTime(of: other) else { return other }
      if time < oldest.time { oldest = (other, time) }
    }
    return oldest.placement
  }

  /// Returns the result of a search for the best choice of families. A pool that has all requested families wins over
  /// an earlier pool that has only one, unless their priorities are equal and only the earlier pool is advertised.
  private func bestPlacement(for request: ServiceRequest, search: (FamilyChoice) -> Placement?)
    -> Placement?
  {
    guard let best = request.families.firstResult(search) else { return nil }
    let bestPool = table.pool(table.pool(of: best.first))
    guard bestPool.advertising == .unadvertised else { return best }
    let advertised = request.families.firstResult { choice -> Placement? in
      guard let found = search(choice) else { return nil }
      let pool = table.pool(table.pool(of: found.first))
      return pool.rank == bestPool.rank && pool.advertising != .unadvertised ? found : nil
    }
    return advertised ?? best
  }

  /// Locates addresses, which must be in the requested pool or in one of its alternatives.
  private func placement(
    of addresses: [IPAddress], inPoolsOf request: ServiceRequest
  ) throws(AllocationError) -> Placement {
    for name in request.alternativePools {
      if let found = try? placement(of: addresses, requestedPool: name) { return found }
    }
    return try placement(of: addresses, requestedPool: request.requestedPool)
  }

  /// Searches the unpinned pools. The first pool with free addresses is used, unless an earlier pool has an address
  /// that the Service can share.
  private func unpinnedPlacement(
    for request: ServiceRequest, choice: FamilyChoice
  ) -> Placement? {
    let available = table.firstAvailableUnpinnedPool(choice)
    if let sharing = request.sharing {
      let limit = available ?? table.unpinnedPools.upperBound
      let shared = Set(choice.families.flatMap { holders.pools(sharedBy: sharing, $0) })
        .filter { table.unpinnedPools.contains($0) && $0 < limit }
      for pool in shared.sorted() {
        if let found = placement(for: request, in: pool, choice) { return found }
      }
    }
    return available.flatMap { placement(for: request, in: $0, choice) }
  }

  /// Returns a pool's first free or shareable addresses for the chosen families.
  private func placement(
    for request: ServiceRequest, in pool: Int, _ choice: FamilyChoice
  ) -> Placement? {
    switch choice {
    case .one(let family):
      return firstAvailableSlot(for: request, in: pool, family).map { Placement(first: $0) }
    case .both:
      guard let ipv4 = firstAvailableSlot(for: request, in: pool, .ipv4),
        let ipv6 = firstAvailableSlot(for: request, in: pool, .ipv6, after: table.address(at: ipv4))
      else { return nil }
      return Placement(first: ipv4, additionalSlots: [ipv6])
    }
  }

  /// Returns the address of a pool that automatic allocation uses next. That is the first of:
  ///
  /// 1. An address that the Service has released.
  /// 2. The lowest address that is unused, or that the Service can share and whose current and former holders are all in
  ///    its namespace. Unless only BGP announces the pool, all sharers must list the same address first, so that
  ///    upstream's speakers elect one node for them.
  /// 3. The address that another Service released first.
  /// 4. Any address that the Service can share.
  ///
  /// - Parameter first: The address that the Service lists first, or `nil` if that is the returned one.
  func firstAvailableSlot(
    for request: ServiceRequest, in pool: Int, _ family: AddressFamily,
    after first: IPAddress? = nil
  ) -> PoolSlot? {
    for address in releasedAddresses(of: request.service) where address.family == family {
      guard let slot = selectableSlot(of: address, for: request), table.pool(of: slot) == pool,
        (try? checkNotWithheld(address, from: request.service, isRequested: false)) != nil
      else { continue }
      return slot
    }
    let unused = table.firstUnusedSlot(in: pool, family)
    var free: PoolSlot? {
      unused ?? table.oldestReleasedSlot(in: pool, family)
        ?? (request.requestedPool == nil ? nil : table.firstFreeReservedSlot(in: pool, family))
    }
    guard request.sharing != nil else { return free }
    func shareableSlot(where condition: (IPAddress) -> Bool) -> PoolSlot? {
      holders.firstShareableSlot(in: pool, family, for: request, table: table) {
        condition($0) && handoverError(for: $0, to: request.service) == nil
      }
    }
    let hasElection = table.pool(pool).advertising != .bgpOnly
    let harmless = shareableSlot { address in
      holders.allSharers(of: address) { $0.namespace == request.service.namespace }
        && !formerHolders.containsNamespace(otherThan: request.service.namespace, at: address)
        && (!hasElection || isListedFirst(first ?? address, bySharersOf: address))
    }
    if let harmless { return min(harmless, unused ?? harmless) }
    return free ?? shareableSlot { _ in true }
  }
}
