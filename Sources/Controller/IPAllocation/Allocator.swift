import CompactCollections
package import NetworkAddresses

/// Allocates addresses from pools to Services.
///
/// A claim records the addresses that one Service holds, and the table of claims is the source of truth. The free
/// addresses, the holders of each address and the addresses of each sharing key are indexes derived from it. This
/// module is independent of Kubernetes: the controller converts a Service to a ``ServiceRequest``, adopts existing
/// addresses with ``assign(_:to:)``, and requests new ones with ``allocate(_:)``. It is a value type, so a copy can
/// simulate a change.
///
/// Selection is deterministic. Pools are tried by ``Pool/Rank``, and pools of equal rank by name, with the unadvertised
/// ones last. All addresses of a Service come from one pool. Within a pool, blocks are tried in configuration order, each
/// from its lowest address. An address that the Service may share within its namespace is treated like a free one. An
/// address that another Service has released (``Release``) is the last of its rank to be used.
///
/// Finding an unused address takes a bounded number of steps regardless of how full the pools are. Only the addresses of
/// a single sharing key, and the pools of one rank before a released address is taken, are scanned linearly.
package struct Allocator: Sendable {
  /// The addresses of a Service.
  package struct Assignment: Sendable, Hashable {
    package var pool: String
    /// The addresses, in the order of the Service's status. A Service may have several addresses per family.
    package var addresses: [IPAddress]
  }

  /// A claim that was dropped because the pools changed.
  package struct LostClaim: Sendable, Hashable {
    package var service: ServiceKey
    package var addresses: [IPAddress]
    package var cause: AllocationError
  }

  private(set) var claims: CompactDictionary<ServiceKey, Claim> = [:]
  var table = PoolTable([])
  var holders = AddressHolders()
  /// Addresses that are not allocated automatically because another host on the link uses them.
  package private(set) var quarantinedAddresses: Set<IPAddress> = []
  /// The cluster's own addresses, which are allocated only if a Service requests them explicitly.
  package private(set) var reservedAddresses: Set<IPAddress> = []
  /// The addresses that each Service has given up, the most recent first.
  package internal(set) var releases: [ServiceKey: [Release]] = [:]
  /// An index of ``releases``.
  var formerHolders = FormerHolders()
  /// The time of the most recent release.
  package internal(set) var latestReleaseTime = Duration.zero
  /// The released addresses that other Services cannot get.
  package internal(set) var retentions: [ServiceKey: Retention] = [:]
  var retainingServices = AddressIndex()
  /// The retentions canceled by each Service's last allocation. ``clearDisplacedRetentions(for:)`` removes them.
  package private(set) var displacedRetentions: [ServiceKey: [Retention]] = [:]
  var externalUses: [ServiceKey: ExternalUse] = [:]
  /// An index of ``externalUses``, limited to Services that are allowed to use the address's pool.
  var externalUsers = AddressIndex()
  /// The addresses that each Service has no claim on, but that its status may still list.
  var lingeringAddresses: [ServiceKey: [IPAddress]] = [:]
  /// An index of ``lingeringAddresses``.
  var lingeringServices = AddressIndex()
  /// The addresses that are set aside for each Service that is about to lose its current addresses.
  var replacements: [ServiceKey: [IPAddress]] = [:]
  /// An index of ``replacements``.
  var replacingServices = AddressIndex()

  /// A counter that increments whenever capacity may have become available: an address or a port on a shared address
  /// was released, or the pools changed. A failed allocation need not be retried until it changes.
  package internal(set) var availabilityGeneration: UInt64 = 0

  package init() {}

  package var poolCount: Int { table.poolCount }

  package func assignment(of service: ServiceKey) -> Assignment? {
    claims[service].flatMap(assignment)
  }

  /// Returns the Services that hold the address, sorted by name.
  package func services(on address: IPAddress) -> [ServiceKey] {
    holders.services(on: address)
  }

  /// The pool that an address belongs to, even if the address is excluded.
  package func pool(of address: IPAddress) -> String? {
    table.pool(containing: address)?.name
  }

  package func counters(ofPool name: String) -> PoolCounters? {
    table.index(ofPool: name).map { table.counters(of: $0) }
  }

  /// Replaces the pools and keeps all claims that a pool still covers.
  ///
  /// - Returns: The dropped claims, sorted by Service name. A claim is dropped if its address is no longer in a pool or
  ///   is now excluded, or if its addresses now belong to different pools. If a pool no longer allows the holders of an
  ///   address to share it, all of their claims are dropped, so that the caller can choose which to assign again.
  package mutating func setPools(_ pools: [Pool]) -> [LostClaim] {
    let lostClaims = replacePoolTable(
      with: PoolTable(pools, reservedNetworks: table.reservedNetworks))
    for retention in retentions.values where !mayRetain(retention.addresses) {
      endRetention(of: retention.service)
    }
    return lostClaims
  }

  private mutating func replacePoolTable(with new: PoolTable) -> [LostClaim] {
    let conflicts = selectorConflicts(in: new)
    table = new
    holders = AddressHolders(pools: new.pools)
    availabilityGeneration += 1
    externalUsers = AddressIndex()
    for address in excludedAddresses { block(address) }
    for (service, use) in externalUses { indexExternalUse(use, by: service) }
    var lostClaims: [LostClaim] = []
    for (service, claim) in claims {
      do throws(AllocationError) {
        let slots = try placement(of: claim.addresses)
        if let conflict = conflicts[service] { throw conflict }
        record(service, claim, at: slots)
      } catch {
        claims[service] = nil
        lostClaims.append(LostClaim(service: service, addresses: claim.addresses, cause: error))
      }
    }
    for address in formerHolders.addresses { updateReleaseTime(of: address) }
    return lostClaims.sorted { $0.service < $1.service }
  }

  /// Returns the Services whose address is shared with a different selector, but is in a pool of `new` that does not
  /// enable `localSharing`.
  private func selectorConflicts(in new: PoolTable) -> [ServiceKey: AllocationError] {
    var conflicts: [ServiceKey: AllocationError] = [:]
    for address in Set(claims.values.lazy.filter { $0.sharing != nil }.flatMap(\.addresses)) {
      guard new.pool(containing: address)?.allowsLocalSharing == false else { continue }
      let services = self.services(on: address)
      guard let first = services.first,
        let other = services.first(where: { claims[$0]?.sharing != claims[first]?.sharing })
      else { continue }
      for service in services {
        let holder = claims[service]?.sharing == claims[first]?.sharing ? other : first
        conflicts[service] = .held(address, by: holder, .selectorDiffers)
      }
    }
    return conflicts
  }

  /// Claims exactly these addresses, in this order. Use this to adopt a Service's existing addresses, or to check that
  /// it may keep them after its ports, sharing key or labels change. The requested addresses and pool in `request` are
  /// ignored.
  ///
  /// On success, the claim replaces the Service's previous claim. On failure, the previous claim is kept.
  @discardableResult
  package mutating func assign(
    _ request: ServiceRequest, to addresses: [IPAddress]
  ) throws(AllocationError) -> Assignment {
    let isWithinCount = AddressFamily.allCases.allSatisfy { family in
      addresses.count { $0.family == family && !request.externalAddresses.contains($0) }
        <= request.addressesPerFamily
    }
    guard isWithinCount, !addresses.isEmpty, Set(addresses).count == addresses.count else {
      throw .familyMismatch(addresses: addresses, expected: request.families.families)
    }
    let placement = try placement(of: addresses)
    try checkCanHold(request, at: placement)
    let claim = Claim(addresses: addresses, ports: request.ports, sharing: request.sharing)
    if let previous = claims[request.service], previous != claim {
      removeClaim(for: request.service)
      availabilityGeneration += 1
    }
    return commit(request.service, claim, at: placement)
  }

  /// Allocates the addresses that the Service requests. If it requests none, allocates from the requested pool or
  /// selects a pool automatically.
  ///
  /// The Service's previous addresses are treated as free. On success, the new claim replaces the previous one and ends
  /// the Service's replacement. On failure, both are kept.
  ///
  /// Requesting a quarantined address ends the quarantine, because the conflicting host may have released it.
  @discardableResult
  package mutating func allocate(
    _ request: ServiceRequest
  ) throws(AllocationError) -> Assignment {
    for address in request.requestedAddresses { endQuarantine(of: address) }
    let previous = removeClaim(for: request.service)
    let held = previous?.addresses ?? []
    // A Service may be allocated its own external IPs, so unblock them during this allocation.
    let ownExternalAddresses = externalUses[request.service]?.addresses.filter {
      externalUsers[$0] == [request.service]
    }
    let previousGeneration = availabilityGeneration
    for address in ownExternalAddresses ?? [] {
      externalUsers.remove(request.service, at: address)
      unblock(address)
    }
    availabilityGeneration = previousGeneration
    defer {
      for address in ownExternalAddresses ?? [] {
        externalUsers.insert(request.service, at: address)
        block(address)
      }
    }
    do {
      let placement = try chooseAddresses(for: request, held: held)
      let claim = Claim(
        addresses: table.addresses(at: placement), ports: request.ports, sharing: request.sharing)
      if previous != nil { availabilityGeneration += 1 }
      let taken = claim.addresses.filter { !held.contains($0) }
      let ended = retentions(displacedBy: request.service, taking: taken)
      forgetReleases(of: taken, takenBy: request.service)
      let assignment = commit(request.service, claim, at: placement)
      setReplacement([], for: request.service)
      endRestore(of: request.service)
      for retention in ended { endRetention(of: retention.service) }
      if !ended.isEmpty { displacedRetentions[request.service] = ended }
      return assignment
    } catch {
      if let previous, let placement = try? placement(of: previous.addresses) {
        commit(request.service, previous, at: placement)
      }
      throw error
    }
  }

  /// The degree to which a Service's previous addresses satisfy its request.
  package enum PreferredAddressesFit: Sendable {
    /// The Service has no such addresses, or at least one would have to be replaced.
    case unavailable
    /// The addresses are available, but the Service would get others too, or a pair from another pool instead.
    case partial
    /// The addresses are available, and the Service would get no others.
    case complete
  }

  /// Predicts what ``allocate(_:)`` would do for a Service that has no claim and requests no specific addresses.
  package func preferredAddressesFit(for request: ServiceRequest) -> PreferredAddressesFit {
    guard let placement = preferredPlacement(for: request) else { return .unavailable }
    let chosen = table.addresses(at: placement)
    let preferred = previousAddresses(for: request)
    let wanted = request.families.families.flatMap { family in
      preferred.filter { $0.family == family }.prefix(request.addressesPerFamily)
    }
    guard wanted.allSatisfy(chosen.contains) else { return .unavailable }
    let hasRequestedCount =
      Set(chosen.map(\.family)).count * request.addressesPerFamily == chosen.count
    let isComplete =
      hasRequestedCount && chosen.allSatisfy(wanted.contains)
      && pair(outranking: placement, for: request) == nil
    return isComplete ? .complete : .partial
  }

  package mutating func clearDisplacedRetentions(for service: ServiceKey) {
    displacedRetentions[service] = nil
  }

  /// Appends an address of the missing family from the Service's current pool.
  @discardableResult
  package mutating func addSecondFamily(
    _ request: ServiceRequest
  ) throws(AllocationError) -> Assignment {
    guard let claim = claims[request.service], let address = claim.addresses.first,
      claim.addresses.allSatisfy({ $0.family == address.family }),
      let slot = table.slot(of: address)
    else { throw .nothingToExtend }
    return try appendAddress(of: address.family.other, in: table.pool(of: slot), to: claim, request)
  }

  private mutating func appendAddress(
    of family: AddressFamily, in pool: Int, to claim: Claim, _ request: ServiceRequest
  ) throws(AllocationError) -> Assignment {
    guard
      let slot = firstAvailableSlot(for: request, in: pool, family, after: claim.addresses.first)
    else { throw shortage(for: request, in: pool, .one(family)) }
    try checkServiceAllocation(request, pool: pool)
    let address = table.address(at: slot)
    forgetReleases(of: [address], takenBy: request.service)
    return try assign(request, to: claim.addresses + [address])
  }

  /// Appends one of the request's ``ServiceRequest/externalAddresses``, which must be in the Service's current pool.
  package mutating func addExternalAddress(
    _ address: IPAddress, _ request: ServiceRequest
  ) throws(AllocationError) -> Assignment {
    guard let claim = claims[request.service] else { throw .nothingToExtend }
    try checkNotWithheld(address, from: request.service, isRequested: false)
    return try assign(request, to: claim.addresses + [address])
  }

  /// Appends one address from the current pool for a Service that requests multiple addresses.
  ///
  /// - Throws: `AllocationError` if the pool has no free address in any IP family that the Service still needs.
  @discardableResult
  package mutating func addAddress(_ request: ServiceRequest) throws(AllocationError) -> Assignment
  {
    guard let claim = claims[request.service],
      let slot = claim.addresses.first.flatMap({ table.slot(of: $0) })
    else { throw .nothingToExtend }
    var rejection = AllocationError.nothingToExtend
    // Start with the family in which the Service has the fewest addresses.
    let counts = request.families.families.enumerated().map { index, family in
      (count: claim.addresses.count { $0.family == family }, index: index, family: family)
    }.sorted { ($0.count, $0.index) < ($1.count, $1.index) }
    for (count, _, family) in counts where count < request.addressesPerFamily {
      do {
        return try appendAddress(of: family, in: table.pool(of: slot), to: claim, request)
      } catch {
        rejection = error
      }
    }
    throw rejection
  }

  /// Quarantines an address and releases the claims of the Services that hold it.
  /// - Returns: The Services that held the address, which now have no claim.
  package mutating func quarantine(_ address: IPAddress) -> [ServiceKey] {
    guard quarantinedAddresses.insert(address).inserted else { return [] }
    let holders = services(on: address)
    for service in holders { release(service) }
    block(address)
    return holders
  }

  /// Ends the quarantine of an address, so that it can be allocated again.
  package mutating func endQuarantine(of address: IPAddress) {
    guard quarantinedAddresses.remove(address) != nil else { return }
    unblock(address)
  }

  /// Sets the reserved addresses and networks, which automatic allocation skips. A Service that already holds a
  /// reserved address keeps it.
  ///
  /// - Parameters:
  ///   - addresses: The reserved addresses. A Service must request them explicitly.
  ///   - networks: The reserved networks. To get an address in one, a Service must request the address or its pool.
  package mutating func reserve(_ addresses: Set<IPAddress>, networks: [CIDRBlock] = []) {
    if networks != table.reservedNetworks {
      // The pools stay the same, so no claim is lost.
      _ = replacePoolTable(with: PoolTable(table.pools, reservedNetworks: networks))
    }
    let old = reservedAddresses
    reservedAddresses = addresses
    for address in addresses.subtracting(old) { block(address) }
    for address in old.subtracting(addresses) { unblock(address) }
  }

  /// The individual addresses that automatic allocation skips even if no Service has a claim on them.
  package var excludedAddresses: Set<IPAddress> {
    quarantinedAddresses.union(reservedAddresses).union(retainingServices.addresses).union(
      externalUsers.addresses
    ).union(lingeringServices.addresses).union(replacingServices.addresses)
  }

  /// Returns whether automatic allocation must skip the address even if no Service has a claim on it.
  private func isExcluded(_ address: IPAddress) -> Bool {
    quarantinedAddresses.contains(address) || reservedAddresses.contains(address)
      || !retainingServices[address].isEmpty
      || !externalUsers[address].isEmpty || !lingeringServices[address].isEmpty
      || !replacingServices[address].isEmpty
  }

  /// Makes an address available again, unless there is another reason to withhold it.
  mutating func unblock(_ address: IPAddress) {
    guard !isExcluded(address),
      let slot = table.slot(of: address),
      !table.avoids(address, pool: table.pool(of: slot)), !table.isFree(slot),
      services(on: address).isEmpty
    else { return }
    table.markFree(slot, releasedAt: formerHolders.releaseTime(of: address))
    availabilityGeneration += 1
  }

  mutating func block(_ address: IPAddress) {
    guard let slot = table.slot(of: address), table.isFree(slot) else { return }
    table.markUsed(slot)
  }

  /// Throws if ``allocate(_:)`` would fail for a Service that holds no addresses.
  package func checkCanAllocate(_ request: ServiceRequest) throws(AllocationError) {
    _ = try chooseAddresses(for: request)
  }

  /// Releases the addresses of the Service, and returns them.
  @discardableResult
  package mutating func release(_ service: ServiceKey) -> Assignment? {
    guard let claim = removeClaim(for: service) else { return nil }
    clearDisplacedRetentions(for: service)
    availabilityGeneration += 1
    return assignment(for: claim)
  }
}

// MARK: - Records

extension Allocator {
  private func assignment(for claim: Claim) -> Assignment? {
    guard let first = claim.addresses.first, let slot = table.slot(of: first) else { return nil }
    return Assignment(pool: table.pool(table.pool(of: slot)).name, addresses: claim.addresses)
  }

  /// Stores a claim that has passed all checks. The indexes are updated only if the Service had no claim before.
  @discardableResult
  private mutating func commit(
    _ service: ServiceKey, _ claim: Claim, at placement: Placement
  ) -> Assignment {
    if claims.updateValue(claim, forKey: service) == nil { record(service, claim, at: placement) }
    if !retentions.isEmpty { endRetention(of: service) }
    forgetReleases(supersededBy: claim, of: service)
    return Assignment(
      pool: table.pool(table.pool(of: placement.first)).name, addresses: claim.addresses)
  }

  private mutating func record(_ service: ServiceKey, _ claim: Claim, at placement: Placement) {
    let pool = table.pool(of: placement.first)
    for slot in placement.all {
      if table.isFree(slot) { table.markUsed(slot) }
      holders.add(service, claim, to: table.address(at: slot), at: slot, pool: pool)
    }
  }

  @discardableResult
  private mutating func removeClaim(for service: ServiceKey) -> Claim? {
    guard let claim = claims.removeValue(forKey: service) else { return nil }
    for address in claim.addresses {
      guard let slot = table.slot(of: address) else { continue }
      let pool = table.pool(of: slot)
      if holders.remove(service, claim, from: address, at: slot, pool: pool),
        !isExcluded(address)
      {
        table.markFree(slot, releasedAt: formerHolders.releaseTime(of: address))
      }
    }
    return claim
  }
}
