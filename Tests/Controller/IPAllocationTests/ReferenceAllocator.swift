import IPAllocation
import NetworkAddresses

/// A naive implementation of the allocation rules, in which every query is a full scan.
struct ReferenceAllocator {
  struct Claim: Equatable {
    var addresses: [IPAddress]
    var request: ServiceRequest
  }

  private(set) var pools: [Pool] = []
  private var usableAddresses: [String: [IPAddress]] = [:]
  private var poolsByAddress: [IPAddress: Pool] = [:]
  private(set) var claims: [ServiceKey: Claim] = [:]

  /// Returns the pool's allocatable addresses in order of preference.
  func addresses(of pool: Pool, _ family: AddressFamily) -> [IPAddress] {
    usableAddresses[pool.name, default: []].filter { $0.family == family }
  }

  func containingPool(of address: IPAddress) -> Pool? { poolsByAddress[address] }

  private func isEligible(_ request: ServiceRequest, for pool: Pool) -> Bool {
    guard let allocation = pool.serviceAllocation else { return true }
    if let namespaces = allocation.namespaces, !namespaces.contains(request.service.namespace) {
      return false
    }
    return allocation.serviceSelectors.isEmpty
      || allocation.serviceSelectors.contains { $0.matches(request.labels) }
  }

  private func canAssign(_ request: ServiceRequest, _ address: IPAddress) -> Bool {
    claims.allSatisfy { service, claim in
      guard service != request.service, claim.addresses.contains(address) else { return true }
      return request.sharing != nil && request.sharing == claim.request.sharing
        && Set(request.ports).isDisjoint(with: claim.request.ports)
    }
  }

  private func firstAssignableAddresses(
    for request: ServiceRequest, in pool: Pool, families: [AddressFamily],
    after held: [IPAddress] = []
  ) -> [IPAddress]? {
    var found: [IPAddress] = []
    for family in families {
      let all = addresses(of: pool, family)
      let harmless = all.first { address in
        canAssign(request, address)
          && holders(of: address).allSatisfy {
            $0.request.service.namespace == request.service.namespace
              && $0.addresses.first == (held + found + [address]).first
          }
      }
      let address =
        harmless ?? (request.sharing == nil ? nil : all.first { canAssign(request, $0) })
      guard let address else { return nil }
      found.append(address)
    }
    return found
  }

  private func holders(of address: IPAddress) -> [Claim] {
    claims.values.filter { $0.addresses.contains(address) }
  }

  /// Returns a pair in the order of its sharers, or else in the previous order, or else with IPv4 first.
  private func ordered(_ chosen: [IPAddress], previous: [IPAddress]) -> [IPAddress] {
    let shared = chosen.first { address in
      let holders = holders(of: address)
      return !holders.isEmpty && holders.allSatisfy { $0.addresses.first == address }
    }
    let kept = previous.contains(where: chosen.contains) ? previous.first : nil
    let family = (shared ?? kept)?.family ?? .ipv4
    return chosen.filter { $0.family == family } + chosen.filter { $0.family != family }
  }

  func familyChoices(for request: ServiceRequest) -> [[AddressFamily]] {
    switch request.families {
    case .single(let family): [[family]]
    case .requireDual: [request.families.families]
    case .preferDual(let first): [[.ipv4, .ipv6], [first], [first == .ipv4 ? .ipv6 : .ipv4]]
    }
  }

  private func chooseAddresses(for request: ServiceRequest) -> [IPAddress]? {
    let requiredFamilies = request.families.families
    if !request.requestedAddresses.isEmpty {
      let requested = request.requestedAddresses.sorted { left, _ in
        left.family == requiredFamilies[0]
      }
      return requested.map(\.family) == requiredFamilies ? requested : nil
    }
    if let name = request.requestedPool {
      guard let pool = pools.first(where: { $0.name == name }) else { return nil }
      return familyChoices(for: request).lazy.compactMap {
        firstAssignableAddresses(for: request, in: pool, families: $0)
      }.first
    }
    let priority = { (pool: Pool) in
      let value = pool.serviceAllocation?.priority ?? 0
      return value == 0 ? Int.max : value
    }
    let open = pools.filter { $0.autoAssign && isEligible(request, for: $0) }
      .sorted { (priority($0), $0.name) < (priority($1), $1.name) }
    for list in [
      open.filter { $0.serviceAllocation != nil }, open.filter { $0.serviceAllocation == nil },
    ] {
      for families in familyChoices(for: request) {
        for pool in list {
          if let found = firstAssignableAddresses(for: request, in: pool, families: families) {
            return found
          }
        }
      }
    }
    return nil
  }

  mutating func assign(_ request: ServiceRequest, to addresses: [IPAddress]) -> [IPAddress]? {
    let owners = addresses.map { containingPool(of: $0) }
    guard let pool = owners.first ?? nil, owners.allSatisfy({ $0 == pool }),
      Set(addresses.map(\.family)).count == addresses.count, isEligible(request, for: pool),
      addresses.allSatisfy({ canAssign(request, $0) })
    else { return nil }
    claims[request.service] = Claim(addresses: addresses, request: request)
    return addresses
  }

  mutating func allocate(_ request: ServiceRequest) -> [IPAddress]? {
    let previous = claims.removeValue(forKey: request.service)
    if let chosen = chooseAddresses(for: request),
      request.requestedPool == nil || containingPool(of: chosen[0])?.name == request.requestedPool,
      let assigned = assign(request, to: ordered(chosen, previous: previous?.addresses ?? []))
    {
      return assigned
    }
    claims[request.service] = previous
    return nil
  }

  mutating func addSecondFamily(_ request: ServiceRequest) -> [IPAddress]? {
    guard let claim = claims[request.service], claim.addresses.count == 1,
      let pool = containingPool(of: claim.addresses[0]),
      let added = firstAssignableAddresses(
        for: request, in: pool, families: [claim.addresses[0].family == .ipv4 ? .ipv6 : .ipv4],
        after: claim.addresses)
    else { return nil }
    return assign(request, to: claim.addresses + added)
  }

  mutating func release(_ service: ServiceKey) {
    claims[service] = nil
  }

  mutating func setPools(_ pools: [Pool]) -> Set<ServiceKey> {
    self.pools = pools
    usableAddresses = [:]
    poolsByAddress = [:]
    for pool in pools {
      for block in pool.blocks {
        for offset in 0..<block.count {
          guard let address = block.first.advanced(by: offset) else { continue }
          let octet = address.bytes.last
          if pool.avoidBuggyIPs, address.family == .ipv4, octet == 0 || octet == 255 { continue }
          usableAddresses[pool.name, default: []].append(address)
          poolsByAddress[address] = pool
        }
      }
    }
    let lost = claims.filter { _, claim in
      let owners = claim.addresses.map { containingPool(of: $0) }
      return owners.contains(nil) || Set(owners.map { $0?.name }).count > 1
    }
    for service in lost.keys { claims[service] = nil }
    return Set(lost.keys)
  }
}
