import Algorithms
import NetworkAddresses

/// The addresses of a Service, as recorded when they were assigned.
struct Claim: Sendable, Equatable {
  var addresses: [IPAddress]
  var ports: [ServicePort]
  var sharing: SharingIdentity?
}

/// Tracks which Services hold each address, and indexes the held addresses by `SharingIdentity`.
struct AddressHolders: Sendable {
  private struct SharedAddress {
    var sharing: SharingIdentity
    var services: Set<ServiceKey>
    var ports: [ServicePort: ServiceKey]
  }

  private struct PoolFamily: Hashable {
    var pool: Int
    var family: AddressFamily
  }

  /// The addresses that one sharing identity holds in one pool and family, in order of preference.
  fileprivate struct SharingGroup {
    var slots: [PoolSlot] = []
    /// For each port, the number of addresses in the group on which the port is in use.
    var portCounts: [ServicePort: Int] = [:]
  }

  private var exclusiveHolders = AddressMap<ServiceKey>()
  private var sharedAddresses = AddressMap<SharedAddress>()
  private var sharingGroups: [SharingIdentity: [PoolFamily: SharingGroup]] = [:]
  /// The pools that enable `localSharing`.
  private let localSharingPools: Set<Int>

  /// - Parameter pools: The pools, in the order of the pool table.
  init(pools: [Pool] = []) {
    localSharingPools = Set(pools.indices.filter { pools[$0].allowsLocalSharing })
  }

  /// Returns the identity under which a Service holds addresses in a pool.
  private func identity(_ sharing: SharingIdentity, in pool: Int) -> SharingIdentity {
    localSharingPools.contains(pool) ? sharing.ignoringSelector : sharing
  }
}

// MARK: - Queries

extension AddressHolders {
  func services(on address: IPAddress) -> [ServiceKey] {
    if let service = exclusiveHolders[address] { return [service] }
    return sharedAddresses[address]?.services.sorted() ?? []
  }

  /// Returns whether a Service without a sharing key holds the address.
  func isExclusive(_ address: IPAddress) -> Bool { exclusiveHolders[address] != nil }

  /// Returns whether all Services that share the address satisfy a condition.
  func allSharers(of address: IPAddress, satisfy condition: (ServiceKey) -> Bool) -> Bool {
    sharedAddresses[address]?.services.allSatisfy(condition) ?? true
  }

  /// Returns whether Services with a sharing key hold the address.
  func isShareable(_ address: IPAddress) -> Bool { sharedAddresses[address] != nil }

  /// Checks that the Service may hold the address: either it is free, or the Service can share it with all its holders.
  func check(_ address: IPAddress, in pool: Int, for request: ServiceRequest)
    throws(AllocationError)
  {
    if let holder = exclusiveHolders[address] {
      guard holder != request.service else { return }
      throw .held(address, by: holder, .holderDoesNotShare)
    }
    guard let existing = sharedAddresses[address] else { return }
    let others = existing.services.subtracting([request.service])
    guard let holder = others.min() else { return }
    guard let sharing = request.sharing else {
      throw .held(address, by: holder, .requesterDoesNotShare)
    }
    guard sharing.key == existing.sharing.key else {
      throw .held(address, by: holder, .keyDiffers)
    }
    guard identity(sharing, in: pool) == existing.sharing else {
      let isSamePolicy = sharing.ignoringSelector == existing.sharing.ignoringSelector
      throw .held(address, by: holder, isSamePolicy ? .selectorDiffers : .backendDiffers)
    }
    for port in request.ports {
      if let holder = existing.ports[port], holder != request.service {
        throw .held(address, by: holder, .portConflict(port))
      }
    }
  }

  /// Returns the pools that contain addresses of `family` held under this sharing identity, in order of preference.
  func pools(sharedBy sharing: SharingIdentity, _ family: AddressFamily) -> [Int] {
    Set([sharing, sharing.ignoringSelector]).flatMap {
      sharingGroups[$0].map { Array($0.keys) } ?? []
    }
    .filter { $0.family == family }.map(\.pool).sorted()
  }

  /// Returns the most preferred address that a sharing identity holds in a pool.
  func firstSlot(
    sharedBy sharing: SharingIdentity, in pool: Int, _ family: AddressFamily
  ) -> PoolSlot? {
    sharingGroups[identity(sharing, in: pool)]?[PoolFamily(pool: pool, family: family)]?.slots.first
  }

  /// Returns the pool's first address, in order of preference, that the Service can share with its current holders and
  /// that satisfies a condition.
  func firstShareableSlot(
    in pool: Int, _ family: AddressFamily, for request: ServiceRequest, table: PoolTable,
    where condition: (IPAddress) -> Bool
  ) -> PoolSlot? {
    guard let sharing = request.sharing,
      let group = sharingGroups[identity(sharing, in: pool)]?[
        PoolFamily(pool: pool, family: family)],
      // When a port is in use on every address, there is no need to search.
      !request.ports.contains(where: { group.portCounts[$0] == group.slots.count })
    else { return nil }
    return group.slots.first { slot in
      let address = table.address(at: slot)
      guard let existing = sharedAddresses[address] else { return false }
      return !request.ports.contains { existing.ports[$0] != nil } && condition(address)
    }
  }
}

// MARK: - Mutations

extension AddressHolders {
  /// Records a claim that ``check(_:in:for:)`` allows.
  mutating func add(
    _ service: ServiceKey, _ claim: Claim, to address: IPAddress, at slot: PoolSlot, pool: Int
  ) {
    guard let sharing = claim.sharing.map({ identity($0, in: pool) }) else {
      exclusiveHolders[address] = service
      return
    }
    let poolFamily = PoolFamily(pool: pool, family: address.family)
    if sharedAddresses[address] == nil {
      sharedAddresses[address] = SharedAddress(sharing: sharing, services: [], ports: [:])
      sharingGroups[sharing, default: [:]][poolFamily, default: SharingGroup()].insert(slot)
    }
    sharedAddresses[address]?.services.insert(service)
    for port in claim.ports where sharedAddresses[address]?.ports[port] == nil {
      sharedAddresses[address]?.ports[port] = service
      sharingGroups[sharing]?[poolFamily]?.portCounts[port, default: 0] += 1
    }
  }

  /// Removes a recorded claim. Returns whether the address is now free.
  mutating func remove(
    _ service: ServiceKey, _ claim: Claim, from address: IPAddress, at slot: PoolSlot, pool: Int
  ) -> Bool {
    guard let sharing = claim.sharing.map({ identity($0, in: pool) }) else {
      exclusiveHolders[address] = nil
      return true
    }
    let poolFamily = PoolFamily(pool: pool, family: address.family)
    for port in claim.ports where sharedAddresses[address]?.ports[port] == service {
      sharedAddresses[address]?.ports[port] = nil
      sharingGroups[sharing]?[poolFamily]?.release(port)
    }
    sharedAddresses[address]?.services.remove(service)
    guard sharedAddresses[address]?.services.isEmpty ?? true else { return false }
    sharedAddresses[address] = nil
    sharingGroups[sharing]?[poolFamily]?.remove(slot)
    if sharingGroups[sharing]?[poolFamily]?.slots.isEmpty ?? true {
      sharingGroups[sharing]?[poolFamily] = nil
    }
    if sharingGroups[sharing]?.isEmpty ?? true { sharingGroups[sharing] = nil }
    return true
  }
}

extension AddressHolders.SharingGroup {
  fileprivate mutating func insert(_ slot: PoolSlot) {
    slots.insert(slot, at: slots.partitioningIndex { $0 >= slot })
  }

  fileprivate mutating func remove(_ slot: PoolSlot) {
    let position = slots.partitioningIndex { $0 >= slot }
    guard position < slots.count, slots[position] == slot else { return }
    slots.remove(at: position)
  }

  fileprivate mutating func release(_ port: ServicePort) {
    guard let count = portCounts[port] else { return }
    portCounts[port] = count > 1 ? count - 1 : nil
  }
}
