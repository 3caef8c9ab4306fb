import IPAllocation
import NetworkAddresses
import ServiceAssignment
import Testing

@Suite struct NewAddressesTests {
  private let start = ContinuousClock.now
  private let service = ServiceKey(namespace: "ns", name: "web")
  private let address = IPAddress("203.0.113.7") ?? .v4(.unspecified)

  private func given() -> NewAddresses {
    var addresses = NewAddresses()
    addresses.give([address], to: service, now: start)
    return addresses
  }

  private func isExchanged(_ addresses: NewAddresses, after time: Duration) -> Bool {
    var addresses = addresses
    return addresses.exchange(address, of: service, now: start + time)
  }

  @Test func `An assigned address that has not been announced can be replaced once`() {
    var addresses = given()
    #expect(!isExchanged(NewAddresses(), after: .zero))
    #expect(isExchanged(addresses, after: .seconds(600)))
    #expect(!isExchanged(addresses, after: .seconds(640)))
    let first = addresses.exchange(address, of: service, now: start)
    #expect(first && !isExchanged(addresses, after: .zero))
  }

  @Test func `An announced address cannot be replaced`() {
    var addresses = given()
    // An announcement for another Service has no effect.
    addresses.noteAnnouncement(
      of: ServiceKey(namespace: "ns", name: "other"), [address], isCertain: true, now: start)
    #expect(isExchanged(addresses, after: .seconds(1)))
    addresses.noteAnnouncement(of: service, [address], isCertain: true, now: start)
    #expect(!isExchanged(addresses, after: .seconds(1)))
  }

  @Test func `With recorded owners, an address can be replaced while its owner is probing it`() {
    var addresses = given()
    for second in 0..<3 {
      addresses.noteAnnouncement(
        of: service, [address], isCertain: false, now: start + .seconds(second))
    }
    #expect(isExchanged(addresses, after: .seconds(4)))
    #expect(!isExchanged(addresses, after: .seconds(5)))
  }

  @Test func `The number of replacements per Service is limited`() {
    var addresses = NewAddresses()
    let exchanges = (0..<20).count { second in
      let now = start + .seconds(second)
      addresses.give([address], to: service, now: now)
      return addresses.exchange(address, of: service, now: now)
    }
    #expect(exchanges == NewAddresses.mostExchanges)
  }
}
