import IPAllocation
import NetworkAddresses
import Testing

@Suite struct QuarantineTests {
  @Test func `A quarantined address is released from its holders and not allocated`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30"))
    let first = try allocator.allocateStrings(request("s"))
    #expect(first == ["10.0.0.0"])
    let address = addresses("10.0.0.0")[0]
    let losers = allocator.quarantine(address)
    #expect(losers == [request("s").service])
    let again = allocator.quarantine(address)
    #expect(again.isEmpty)
    #expect(allocator.assignment(of: request("s").service) == nil)
    #expect(throws: AllocationError.quarantined(address)) {
      try allocator.assign(request("s"), to: [address])
    }
    #expect(try allocator.allocateStrings(request("s")) == ["10.0.0.1"])
    #expect(try allocator.allocateStrings(request("t")) == ["10.0.0.2"])
    // The quarantine persists across pool changes.
    _ = allocator.setPools([pool("b", "10.0.0.0/30")])
    #expect(try allocator.allocateStrings(request("u")) == ["10.0.0.3"])
    let availability = allocator.availabilityGeneration
    allocator.endQuarantine(of: address)
    #expect(allocator.availabilityGeneration > availability)
    #expect(try allocator.allocateStrings(request("v")) == ["10.0.0.0"])
  }

  @Test func `A request for a quarantined address is honored`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30"))
    _ = allocator.quarantine(addresses("10.0.0.0")[0])
    #expect(try allocator.allocateStrings(request("s", addresses: ["10.0.0.0"])) == ["10.0.0.0"])
    #expect(allocator.quarantinedAddresses.isEmpty)
  }

  @Test func `Ending a quarantine does not free an excluded or unpooled address`() throws {
    var allocator = Allocator(pool("a", "10.0.0.254-10.0.0.255", avoidBuggyIPs: true))
    let avoided = addresses("10.0.0.255")[0]
    _ = allocator.quarantine(avoided)
    allocator.endQuarantine(of: avoided)
    let elsewhere = addresses("192.0.2.1")[0]
    let losers = allocator.quarantine(elsewhere)
    #expect(losers.isEmpty)
    allocator.endQuarantine(of: elsewhere)
    #expect(try allocator.allocateStrings(request("s")) == ["10.0.0.254"])
    #expect(throws: AllocationError.self) { try allocator.allocateStrings(request("t")) }
  }

  @Test func `Reserved addresses are allocated only on request, and holders keep them`() throws {
    var allocator = Allocator(pool("a", "10.0.0.0/30"))
    #expect(try allocator.allocateStrings(request("s")) == ["10.0.0.0"])
    allocator.reserve(Set(addresses("10.0.0.0", "10.0.0.1", "192.0.2.1")))
    #expect(allocator.assignment(of: request("s").service)?.addresses == addresses("10.0.0.0"))
    #expect(try allocator.allocateStrings(request("t")) == ["10.0.0.2"])
    #expect(try allocator.allocateStrings(request("u", addresses: ["10.0.0.1"])) == ["10.0.0.1"])
    // Once released, reserved addresses are again withheld from automatic allocation, even after a pool change.
    allocator.release(request("s").service)
    allocator.release(request("u").service)
    _ = allocator.setPools([pool("b", "10.0.0.0/30")])
    #expect(try allocator.allocateStrings(request("v")) == ["10.0.0.3"])
    #expect(throws: AllocationError.self) { try allocator.allocateStrings(request("w")) }
    let availability = allocator.availabilityGeneration
    allocator.reserve(Set(addresses("10.0.0.1")))
    #expect(allocator.availabilityGeneration > availability)
    #expect(try allocator.allocateStrings(request("w")) == ["10.0.0.0"])
  }

  @Test func `An address is free only when it is neither reserved nor quarantined`() throws {
    var allocator = Allocator(pool("a", "10.0.0.1"))
    let address = addresses("10.0.0.1")[0]
    allocator.reserve([address])
    _ = allocator.quarantine(address)
    allocator.reserve([])
    #expect(throws: AllocationError.self) { try allocator.allocateStrings(request("s")) }
    allocator.reserve([address])
    allocator.endQuarantine(of: address)
    #expect(throws: AllocationError.self) { try allocator.allocateStrings(request("s")) }
    allocator.reserve([])
    #expect(try allocator.allocateStrings(request("s")) == ["10.0.0.1"])
  }
}
