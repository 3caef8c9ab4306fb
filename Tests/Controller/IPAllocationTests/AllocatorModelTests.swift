import NetworkAddresses
import SeededRandomness
import Testing

@testable import IPAllocation

/// Applies random operations to the allocator and a reference implementation, which must agree after each operation.
@Suite struct AllocatorModelTests {
  @Test(arguments: ModelSeeds.batches)
  func `The allocator agrees with the reference implementation`(batch: Int) throws {
    for seed in ModelSeeds.seeds(ofBatch: batch) {
      do {
        var model = Model(seed: seed)
        for _ in 0..<150 { try model.step() }
      } catch {
        Issue.record("seed \(seed)")
        throw error
      }
    }
  }
}

private struct Model {
  var generator: SeededGenerator
  var allocator = Allocator()
  var reference = ReferenceAllocator()
  /// The failed requests, with the value of `availabilityGeneration` when they failed.
  var failedRequests: [ServiceKey: (request: ServiceRequest, availability: UInt64)] = [:]

  init(seed: UInt64) {
    generator = SeededGenerator(seed: seed)
  }

  mutating func randomBool(probability: Double) -> Bool {
    Double.random(in: 0..<1, using: &generator) < probability
  }

  mutating func randomInt(in range: ClosedRange<Int>) -> Int {
    Int.random(in: range, using: &generator)
  }

  mutating func step() throws {
    let request = randomRequest()
    switch randomInt(in: 0...19) {
    case 0:
      let pools = randomPools()
      let lost = allocator.setPools(pools)
      #expect(Set(lost.map(\.service)) == reference.setPools(pools))
    case 1...4:
      allocator.release(request.service)
      reference.release(request.service)
    case 5...7:
      // Simulate a restart or an edit: the Service reclaims its addresses, possibly with different ports or labels.
      var addresses = reference.claims[request.service]?.addresses ?? []
      if addresses.isEmpty || randomBool(probability: 0.3) { addresses = randomAddresses() }
      let expected = reference.assign(request, to: addresses)
      let result = try? allocator.assign(request, to: addresses)
      try #require(result?.addresses == expected)
    case 8:
      let expected = reference.addSecondFamily(request)
      let result = try? allocator.addSecondFamily(request)
      try #require(result?.addresses == expected)
    default:
      let hasNoAddresses = reference.claims[request.service] == nil
      let possible = (try? allocator.checkCanAllocate(request)) != nil
      let offer = request.requestedAddresses.isEmpty ? bestAddresses(for: request) : nil
      let expected = reference.allocate(request)
      do {
        let result = try allocator.allocate(request)
        try #require(result.addresses == expected)
        failedRequests[request.service] = nil
      } catch let error as AllocationError {
        try #require(expected == nil, "\(error)")
        failedRequests[request.service] = (request, allocator.availabilityGeneration)
      }
      if hasNoAddresses { try #require(possible == (expected != nil)) }
      if hasNoAddresses, request.requestedAddresses.isEmpty {
        try #require(offer.map(Set.init) == expected.map(Set.init))
      }
    }
    try checkInvariants()
  }

  /// Returns the best addresses among the pool evaluations. Pinned pools rank first, then dual-stack results before
  /// single-stack results. Ties are broken by evaluation order.
  private func bestAddresses(for request: ServiceRequest) -> [IPAddress]? {
    let acceptableFamilies = reference.familyChoices(for: request)
    typealias Offer = (group: Int, rank: Int, addresses: [IPAddress])
    let offers = allocator.evaluatePools(for: request).compactMap { evaluation -> Offer? in
      guard case .available(let addresses) = evaluation.outcome else { return nil }
      let isUnpinned = reference.pools.contains {
        $0.name == evaluation.pool && $0.serviceAllocation == nil
      }
      let rank =
        acceptableFamilies.firstIndex(of: addresses.map(\.family)) ?? acceptableFamilies.count
      return (isUnpinned ? 1 : 0, rank, addresses)
    }
    return offers.min { ($0.group, $0.rank) < ($1.group, $1.rank) }?.addresses
  }

  func checkInvariants() throws {
    var holders: [IPAddress: [ServiceKey]] = [:]
    for (service, claim) in reference.claims {
      let expected = Allocator.Assignment(
        pool: reference.containingPool(of: claim.addresses[0])?.name ?? "",
        addresses: claim.addresses)
      try #require(allocator.assignment(of: service) == expected)
      for address in claim.addresses { holders[address, default: []].append(service) }
    }
    for (address, services) in holders {
      try #require(allocator.services(on: address) == services.sorted())
    }
    for pool in reference.pools {
      var expected = PoolCounters()
      for family in AddressFamily.allCases {
        let all = reference.addresses(of: pool, family)
        let used = all.count { holders[$0] != nil }
        let counters = PoolCounters.Family(
          capacity: Int64(all.count), assigned: Int64(used), available: Int64(all.count - used))
        if family == .ipv4 { expected.ipv4 = counters } else { expected.ipv6 = counters }
      }
      try #require(allocator.counters(ofPool: pool.name) == expected)
    }
    // A failed request keeps failing until `availabilityGeneration` changes.
    for (service, rejection) in failedRequests
    where rejection.availability == allocator.availabilityGeneration {
      guard reference.claims[service] == nil else { continue }
      #expect(throws: AllocationError.self) { try allocator.checkCanAllocate(rejection.request) }
    }
  }

  // MARK: Random inputs

  mutating func randomRequest() -> ServiceRequest {
    let first: AddressFamily = randomBool(probability: 0.5) ? .ipv4 : .ipv6
    let families: FamilyRequirement =
      switch randomInt(in: 0...3) {
      case 0: .preferDual(first: first)
      case 1: .requireDual
      default: .single(first)
      }
    let ports = (0..<randomInt(in: 1...2)).map { _ in
      ServicePort(randomBool(probability: 0.8) ? .tcp : .udp, UInt16(randomInt(in: 1...4)))
    }
    var request = ServiceRequest(
      service: ServiceKey(namespace: "ns\(randomInt(in: 0...2))", name: "s\(randomInt(in: 0...9))"),
      labels: randomBool(probability: 0.5)
        ? ["tier": randomBool(probability: 0.5) ? "gold" : "silver"] : [:],
      ports: Array(Set(ports)),
      sharing: SharingIdentity(
        key: ["", "", "a", "b"][randomInt(in: 0...3)],
        backendKey: ["", "", "app=x"][randomInt(in: 0...2)]),
      families: families)
    if randomBool(probability: 0.2) { request.requestedAddresses = randomAddresses() }
    if randomBool(probability: 0.2) { request.requestedPool = "pool\(randomInt(in: 0...6))" }
    return request
  }

  mutating func randomAddresses() -> [IPAddress] {
    let ipv4 = IPAddress(family: .ipv4, number: 0x0a00_00f8 + UInt128(randomInt(in: 0...40)))
    let ipv6 = IPAddress(
      family: .ipv6, number: (0x2001_0db8 << 96) + UInt128(randomInt(in: 0...40)))
    let both = [ipv4, ipv6].compactMap(\.self)
    switch randomInt(in: 0...5) {
    case 0: return both
    case 1: return both.reversed()
    case 2, 3: return Array(both.prefix(1))
    default: return Array(both.suffix(1))
    }
  }

  /// Splits 10.0.0.248-10.0.1.32 and 2001:db8::-2001:db8::28 into disjoint ranges and distributes them among random
  /// pools.
  mutating func randomPools() -> [Pool] {
    var pools: [Pool] = []
    for index in 0..<randomInt(in: 0...6) {
      var pool = Pool(
        name: "pool\(index)", blocks: [], autoAssign: randomBool(probability: 0.8),
        avoidBuggyIPs: randomBool(probability: 0.4))
      if randomBool(probability: 0.5) {
        pool.serviceAllocation = ServiceAllocation(
          priority: randomInt(in: 0...3) * 10,
          namespaces: randomBool(probability: 0.5)
            ? Set((0..<randomInt(in: 0...2)).map { "ns\($0)" }) : nil,
          serviceSelectors: randomBool(probability: 0.3)
            ? [ServiceSelector([.isIn(key: "tier", values: ["gold"])])] : [])
      }
      pools.append(pool)
    }
    guard !pools.isEmpty else { return [] }
    for base in [
      IPAddress(family: .ipv4, number: 0x0a00_00f8),
      IPAddress(family: .ipv6, number: 0x2001_0db8 << 96),
    ] {
      var offset: UInt128 = 0
      while offset < 40 {
        let size = UInt128(randomInt(in: 1...6))
        if let first = base?.advanced(by: offset), let last = base?.advanced(by: offset + size - 1),
          let range = AddressRange(first, last), randomBool(probability: 0.8)
        {
          pools[randomInt(in: 0...pools.count - 1)].blocks += range.blocks
        }
        offset += size
      }
    }
    for index in pools.indices { pools[index].blocks.shuffle(using: &generator) }
    return pools.shuffled(using: &generator)
  }
}
