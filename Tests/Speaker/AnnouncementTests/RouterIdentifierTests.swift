import Announcement
import NetworkAddresses
import Testing

@Suite struct RouterIdentifierTests {
  @Test func `An identifier that is derived from a name is a unicast address`() {
    let firstOctets = (0..<2000).map {
      RouterIdentifier.defaultID(forNode: "node-\($0)", addresses: []).rawValue >> 24
    }
    #expect(Set(firstOctets) == Set(1...223).subtracting([127]))
  }

  @Test func `A digest that is a unicast address is used unchanged`() {
    #expect(
      RouterIdentifier.defaultID(forNode: "node-1", addresses: []) == IPv4Address("53.151.27.230"))
  }
}
