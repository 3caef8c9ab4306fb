import IPAllocation
import NetworkAddresses
import Testing

/// Tests which addresses and pools count as available.
@Suite struct AllocatorAvailabilityTests {
  private let user = request("user").service

  @Test(arguments: [true, false])
  func `An external IP blocks an address only if the pool selects its Service`(isSelected: Bool)
    throws
  {
    let allocation = ServiceAllocation(serviceSelectors: [ServiceSelector([.exists(key: "gold")])])
    var allocator = Allocator(pool("a", "10.0.0.0/31", allocation: allocation))
    allocator.setExternalUse(
      addresses("10.0.0.0"), by: user, labels: isSelected ? ["gold": ""] : [:])
    let assigned = try allocator.allocateStrings(request("web", labels: ["gold": ""]))
    #expect(assigned == [isSelected ? "10.0.0.1" : "10.0.0.0"])
  }

  @Test func `An assigned address that is also an external IP is counted once`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30"))
    _ = try allocator.allocate(request("web"))
    let counters = allocator.counters(ofPool: "a")
    allocator.setExternalUse(addresses("10.0.0.0"), by: user)
    #expect(allocator.counters(ofPool: "a") == counters)
  }

  @Test func `A pool that regains only one family does not hide a pool with both`() throws {
    var allocator = Allocator(pool("a", "10.0.0.1", "fd00::1"), pool("b", "10.0.1.1", "fd01::1"))
    _ = try allocator.allocate(request("four"))
    _ = try allocator.allocate(request("six", .single(.ipv6)))
    allocator.release(request("six").service)
    let assigned = try allocator.allocateStrings(request("both", .requireDual))
    #expect(assigned == ["10.0.1.1", "fd01::1"])
  }

  @Test func `A previous address is kept if no pool has both families`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30"))
    var web = request("web", .preferDual(first: .ipv4))
    web.preferredAddresses = addresses("10.0.0.2")
    #expect(try allocator.allocateStrings(web) == ["10.0.0.2"])
  }
}
