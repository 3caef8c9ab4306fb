import NetworkAddresses
import Testing

@testable import IPAllocation

@Suite struct PoolChangeTests {
  @Test func `Drops only the claims that no pool covers`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30"), pool("b", "10.0.1.0/30", "2001:db8::/126"))
    try allocator.assign(request("kept"), to: addresses("10.0.0.0"))
    try allocator.assign(request("gone"), to: addresses("10.0.0.3"))
    try allocator.assign(request("moved"), to: addresses("10.0.1.1"))
    try allocator.assign(
      request("half", .requireDual), to: addresses("10.0.1.2", "2001:db8::1"))
    try allocator.assign(
      request("split", .requireDual), to: addresses("10.0.1.3", "2001:db8::2"))
    let lost = allocator.setPools([
      pool("a", "10.0.0.0/31"), pool("c", "10.0.1.0/30"), pool("d", "2001:db8::2-2001:db8::3"),
    ])
    let gone = addresses("10.0.0.3")
    let half = addresses("10.0.1.2", "2001:db8::1")
    let split = addresses("10.0.1.3", "2001:db8::2")
    #expect(
      lost == [
        Allocator.LostClaim(
          service: request("gone").service, addresses: gone, cause: .notInAnyPool(gone[0])),
        Allocator.LostClaim(
          service: request("half").service, addresses: half, cause: .notInAnyPool(half[1])),
        Allocator.LostClaim(
          service: request("split").service, addresses: split,
          cause: .differentPools(split[0], pool: "c", split[1], otherPool: "d")),
      ])
    #expect(allocator.assignment(of: request("kept").service)?.pool == "a")
    #expect(allocator.assignment(of: request("moved").service)?.pool == "c")
    #expect(allocator.assignment(of: request("gone").service) == nil)
    #expect(allocator.counters(ofPool: "c")?.ipv4.assigned == 1)
    #expect(try allocator.allocateStrings(request("new", pool: "c")) == ["10.0.1.0"])
  }

  @Test func `Enabling avoidBuggyIPs drops claims on excluded addresses`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/24"))
    try allocator.assign(request("s"), to: addresses("10.0.0.255"))
    let lost = allocator.setPools([pool("a", "10.0.0.0/24", avoidBuggyIPs: true)])
    #expect(lost.map(\.cause) == [.avoidedAddress(addresses("10.0.0.255")[0], pool: "a")])
  }

  @Test func `Disabling autoAssign or pinning a pool to other namespaces keeps claims`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/24"))
    try allocator.assign(request("s"), to: addresses("10.0.0.1"))
    #expect(allocator.setPools([pool("a", "10.0.0.0/24", autoAssign: false)]).isEmpty)
    try allocator.assign(request("s"), to: addresses("10.0.0.1"))
    let pinned = ServiceAllocation(namespaces: ["team"])
    #expect(allocator.setPools([pool("a", "10.0.0.0/24", allocation: pinned)]).isEmpty)
    // The mismatch is detected the next time that the Service is reconciled.
    #expect(throws: AllocationError.namespaceNotAllowed(pool: "a", namespace: "ns")) {
      try allocator.assign(request("s"), to: addresses("10.0.0.1"))
    }
  }

  @Test func `An address belongs to one pool even if blocks overlap`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30", "10.0.0.0/31"), pool("b", "10.0.0.0/30"))
    let assigned = try (1...4).map { try allocator.allocateStrings(request("s\($0)"))[0] }
    #expect(assigned == ["10.0.0.0", "10.0.0.1", "10.0.0.2", "10.0.0.3"])
    #expect(throws: AllocationError.exhausted([.ipv4])) {
      try allocator.allocateStrings(request("s5"))
    }
  }
}

@Suite struct AssignmentTests {
  @Test func `Adopts existing addresses and preserves their order`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30", "2001:db8::/126"))
    let existing = addresses("2001:db8::1", "10.0.0.1")
    let assignment = try allocator.assign(request("s", .requireDual), to: existing)
    #expect(assignment == Allocator.Assignment(pool: "a", addresses: existing))
    #expect(allocator.pool(of: existing[0]) == "a")
    #expect(allocator.services(on: existing[1]) == [request("s").service])
  }

  @Test(arguments: [[], ["10.0.0.1", "10.0.0.2"], ["10.0.0.1", "2001:db8::1", "10.0.0.2"]])
  func `Rejects invalid combinations of addresses`(texts: [String]) {
    var allocator = Allocator(pool("a", "10.0.0.0/30", "2001:db8::/126"))
    let existing = texts.compactMap { IPAddress($0) }
    #expect(throws: AllocationError.familyMismatch(addresses: existing, expected: [.ipv4])) {
      try allocator.assign(request("s"), to: existing)
    }
  }

  @Test func `A failed change keeps the previous claim`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/31"))
    try allocator.assign(request("a"), to: addresses("10.0.0.0"))
    try allocator.assign(request("b"), to: addresses("10.0.0.1"))
    #expect(throws: AllocationError.self) {
      try allocator.assign(request("b"), to: addresses("10.0.0.0"))
    }
    #expect(throws: AllocationError.self) {
      try allocator.allocate(request("b", addresses: ["10.0.0.0"]))
    }
    #expect(allocator.assignment(of: request("b").service)?.addresses == addresses("10.0.0.1"))
    #expect(allocator.counters(ofPool: "a")?.ipv4.available == 0)
  }

  @Test func `Reallocating can return the same address`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/32"))
    #expect(try allocator.allocateStrings(request("s")) == ["10.0.0.0"])
    #expect(try allocator.allocateStrings(request("s")) == ["10.0.0.0"])
    #expect(allocator.counters(ofPool: "a")?.ipv4.assigned == 1)
  }

  @Test func `Appends the second family from the same pool`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30"), pool("b", "10.0.1.0/30", "2001:db8::/128"))
    let dual = request("s", .preferDual(first: .ipv6))
    #expect(throws: AllocationError.nothingToExtend) { try allocator.addSecondFamily(dual) }
    try allocator.assign(dual, to: addresses("10.0.0.1"))
    #expect(throws: AllocationError.poolMissingFamilies(pool: "a", [.ipv6])) {
      try allocator.addSecondFamily(dual)
    }
    try allocator.assign(dual, to: addresses("10.0.1.1"))
    #expect(try allocator.addSecondFamily(dual).addresses == addresses("10.0.1.1", "2001:db8::"))
    #expect(throws: AllocationError.nothingToExtend) { try allocator.addSecondFamily(dual) }
    try allocator.assign(request("t"), to: addresses("10.0.1.2"))
    let holder = AllocationError.held(
      addresses("2001:db8::")[0], by: request("s").service, .holderDoesNotShare)
    #expect(throws: holder) {
      try allocator.addSecondFamily(request("t", .preferDual(first: .ipv4)))
    }
  }

  @Test func `Availability increases whenever an address or port is released`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/31"))
    let increasesAvailability = { (change: (inout Allocator) throws -> Void) in
      let before = allocator.availabilityGeneration
      try change(&allocator)
      return allocator.availabilityGeneration > before
    }
    #expect(
      try !increasesAvailability {
        try $0.assign(request("a", sharing: "k"), to: addresses("10.0.0.0"))
      })
    #expect(
      try !increasesAvailability {
        try $0.assign(request("a", sharing: "k"), to: addresses("10.0.0.0"))
      })
    #expect(
      try increasesAvailability {
        try $0.assign(request("a", ports: [81], sharing: "k"), to: addresses("10.0.0.0"))
      })
    #expect(try increasesAvailability { try $0.assign(request("a"), to: addresses("10.0.0.1")) })
    #expect(try increasesAvailability { $0.release(request("a").service) })
    #expect(try !increasesAvailability { $0.release(request("a").service) })
    #expect(try increasesAvailability { _ = $0.setPools([]) })
  }
}

@Suite struct CounterTests {
  struct Capacity: CustomTestStringConvertible {
    var entries: [String]
    var avoidsBuggyIPs = false
    var expectedIPv4Capacity: Int64 = 0
    var expectedIPv6Capacity: Int64 = 0
    var testDescription: String {
      entries.joined(separator: ",") + (avoidsBuggyIPs ? " avoiding" : "")
    }

    static let rows = [
      Capacity(entries: ["10.0.0.0/24"], expectedIPv4Capacity: 256),
      Capacity(entries: ["10.0.0.0/24"], avoidsBuggyIPs: true, expectedIPv4Capacity: 254),
      Capacity(entries: ["10.0.0.0/22"], avoidsBuggyIPs: true, expectedIPv4Capacity: 1_016),
      Capacity(
        entries: ["10.0.0.0/25", "10.0.1.128/25"], avoidsBuggyIPs: true, expectedIPv4Capacity: 254),
      Capacity(entries: ["10.0.0.64/26"], avoidsBuggyIPs: true, expectedIPv4Capacity: 64),
      Capacity(
        entries: ["10.0.0.0/32", "10.0.0.255/32"], avoidsBuggyIPs: true, expectedIPv4Capacity: 0),
      Capacity(entries: ["0.0.0.0/0"], expectedIPv4Capacity: 1 << 32),
      Capacity(
        entries: ["0.0.0.0/0"], avoidsBuggyIPs: true, expectedIPv4Capacity: 1 << 32 - 1 << 25),
      Capacity(entries: ["2001:db8::/66"], expectedIPv6Capacity: 1 << 62),
      Capacity(entries: ["2001:db8::/64"], expectedIPv6Capacity: .max),
      Capacity(entries: ["::/0"], expectedIPv6Capacity: .max),
      Capacity(
        entries: ["10.0.0.0/24", "::/1", "8000::/1", "10.0.1.0/24"], expectedIPv4Capacity: 512,
        expectedIPv6Capacity: .max),
    ]
  }

  @Test(arguments: Capacity.rows)
  func `Counts allocatable addresses and saturates on overflow`(row: Capacity) throws {
    var allocator = Allocator()
    let blocks = row.entries.flatMap { AddressRange($0)?.blocks ?? [] }
    _ = allocator.setPools([Pool(name: "a", blocks: blocks, avoidBuggyIPs: row.avoidsBuggyIPs)])
    let counters = try #require(allocator.counters(ofPool: "a"))
    #expect(counters.ipv4.capacity == row.expectedIPv4Capacity)
    #expect(counters.ipv6.capacity == row.expectedIPv6Capacity)
    #expect(counters.ipv4.available == row.expectedIPv4Capacity)
    #expect(counters.ipv6.available == row.expectedIPv6Capacity)
    #expect(counters.ipv4.assigned == 0)
    #expect(allocator.counters(ofPool: "b") == nil)
  }

  @Test func `Allocates from a block that spans the whole IPv6 address space`() throws {
    var allocator = Allocator(pool("a", "::/0"))
    let assigned = try (1...3).map {
      try allocator.allocateStrings(request("s\($0)", .single(.ipv6)))[0]
    }
    #expect(assigned == ["::", "::1", "::2"])
    let last = "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"
    #expect(
      try allocator.allocateStrings(request("s4", .single(.ipv6), addresses: [last])) == [last])
    #expect(allocator.counters(ofPool: "a")?.ipv6.assigned == 4)
    #expect(allocator.counters(ofPool: "a")?.ipv6.available == .max)
  }
}
