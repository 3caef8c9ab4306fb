import Algorithms
import NetworkAddresses

/// The addresses of a Service, as recorded when they were assigned.
struct Claim: Sendable, Equatable {
  var addresses: [IPAddress]
  var ports: [ServicePort]
  var sharing: SharingIdentity?
}

/// The holders of each address in use, and the addresses that a sharing identity holds.
struct AddressHolders: Sendable {
  private struct SharedAddress {
    var sharing: SharingIdentity
    var services: Set<ServiceKey>
    var ports: [ServicePort: ServiceKey]
  }

  private struct Site: Hashable {
    var pool: Int
    var family: AddressFamily
  }

  /// The addresses that one sharing identity holds in one pool and family, in order of preference.
  fileprivate struct Group {
    var places: [Place] = []
    /// The number of these addresses on which each port is in use.
    var portCounts: [ServicePort: Int] = [:]
  }

  private var exclusive = AddressMap<ServiceKey>()
  private var shared = AddressMap<SharedAddress>()
  private var groups: [SharingIdentity: [Site: Group]] = [:]
}

// MARK: - Queries

extension AddressHolders {
  func services(on address: IPAddress) -> [ServiceKey] {
    if let service = exclusive[address] { return [service] }
    return shared[address]?.services.sorted() ?? []
  }

  /// Checks that the Service may hold the address: either it is free, or the Service can share it with all its holders.
  func check(_ address: IPAddress, for request: ServiceRequest) throws(AllocationError) {
    if let holder = exclusive[address] {
      guard holder != request.service else { return }
      throw .held(address, by: holder, .holderDoesNotShare)
    }
    guard let existing = shared[address] else { return }
    let others = existing.services.subtracting([request.service])
    guard let holder = others.min() else { return }
    guard let sharing = request.sharing else {
      throw .held(address, by: holder, .requesterDoesNotShare)
    }
    guard sharing.key == existing.sharing.key else {
      throw .held(address, by: holder, .keyDiffers)
    }
    guard sharing.backend == existing.sharing.backend else {
      throw .held(address, by: holder, .backendDiffers)
    }
    for port in request.ports {
      if let holder = existing.ports[port], holder != request.service {
        throw .held(address, by: holder, .portTaken(port))
      }
    }
  }

  /// The pools where an identity holds addresses of a family, in order of preference.
  func pools(sharedBy sharing: SharingIdentity, _ family: AddressFamily) -> [Int] {
    groups[sharing]?.keys.filter { $0.family == family }.map(\.pool).sorted() ?? []
  }

  /// The most preferred address in a pool that an identity holds.
  func firstPlace(
    sharedBy sharing: SharingIdentity, in pool: Int, _ family: AddressFamily
  ) -> Place? {
    groups[sharing]?[Site(pool: pool, family: family)]?.places.first
  }

  /// The most preferred address of the pool that the Service could share with others of its identity.
  func firstShareable(
    in pool: Int, _ family: AddressFamily, for request: ServiceRequest, table: PoolTable
  ) -> Place? {
    guard let sharing = request.sharing,
      let group = groups[sharing]?[Site(pool: pool, family: family)],
      // When a port is in use on every address, there is no need to search.
      !request.ports.contains(where: { group.portCounts[$0] == group.places.count })
    else { return nil }
    return group.places.first { place in
      guard let existing = shared[table.address(at: place)] else { return false }
      return !request.ports.contains { existing.ports[$0] != nil }
    }
  }
}

// MARK: - Mutations

extension AddressHolders {
  /// Records a claim that ``check(_:for:)`` allows.
  mutating func add(
    _ service: ServiceKey, _ claim: Claim, to address: IPAddress, at place: Place, pool: Int
  ) {
    guard let sharing = claim.sharing else {
      exclusive[address] = service
      return
    }
    let site = Site(pool: pool, family: address.family)
    if shared[address] == nil {
      shared[address] = SharedAddress(sharing: sharing, services: [], ports: [:])
      groups[sharing, default: [:]][site, default: Group()].insert(place)
    }
    shared[address]?.services.insert(service)
    for port in claim.ports where shared[address]?.ports[port] == nil {
      shared[address]?.ports[port] = service
      groups[sharing]?[site]?.portCounts[port, default: 0] += 1
    }
  }

  /// Removes a recorded claim. Returns whether the address is now free.
  mutating func remove(
    _ service: ServiceKey, _ claim: Claim, from address: IPAddress, at place: Place, pool: Int
  ) -> Bool {
    guard let sharing = claim.sharing else {
      exclusive[address] = nil
      return true
    }
    let site = Site(pool: pool, family: address.family)
    for port in claim.ports where shared[address]?.ports[port] == service {
      shared[address]?.ports[port] = nil
      groups[sharing]?[site]?.release(port)
    }
    shared[address]?.services.remove(service)
    guard shared[address]?.services.isEmpty ?? true else { return false }
    shared[address] = nil
    groups[sharing]?[site]?.remove(place)
    if groups[sharing]?[site]?.places.isEmpty ?? true { groups[sharing]?[site] = nil }
    if groups[sharing]?.isEmpty ?? true { groups[sharing] = nil }
    return true
  }
}

extension AddressHolders.Group {
  fileprivate mutating func insert(_ place: Place) {
    places.insert(place, at: places.partitioningIndex { $0 >= place })
  }

  fileprivate mutating func remove(_ place: Place) {
    let position = places.partitioningIndex { $0 >= place }
    guard position < places.count, places[position] == place else { return }
    places.remove(at: position)
  }

  fileprivate mutating func release(_ port: ServicePort) {
    guard let count = portCounts[port] else { return }
    portCounts[port] = count > 1 ? count - 1 : nil
  }
}
