import Announcement
import ClusterConfiguration
import NetworkAddresses
import Testing

/// Tests a node with a management, a public and a storage network, and an interface without an address.
@Suite struct AnnouncedLinksTests {
  private func addresses(_ texts: String...) -> [IPAddress] { texts.compactMap { IPAddress($0) } }

  private func links(_ pools: [(range: String, interfaces: [String])]) throws -> AnnouncedLinks {
    let localAddresses = ["management": "10.0.0.1", "public": "192.0.2.1", "storage": "10.9.0.1"]
    var interfaces = localAddresses.mapValues { text in
      addresses(text).compactMap { LinkAddress($0, prefixLength: 24) }
    }
    interfaces["vlan"] = []
    let configured = pools.map { pool in
      var advertisement = ConfiguredL2Advertisement.everywhere
      advertisement.interfaces = pool.interfaces
      return ConfiguredPool(
        name: pool.range, source: .testObject,
        ranges: [AddressRange(pool.range)].compactMap(\.self),
        l2Advertisements: [advertisement])
    }
    return AnnouncedLinks(
      interfaces: interfaces, pools: configured, labels: [:],
      gossipAddress: try #require(IPAddress("10.0.0.1")))
  }

  @Test func `Links come from the named interfaces or from the pool's subnet`() throws {
    #expect(try links([("192.0.2.128/25", [])]).addresses == addresses("192.0.2.1"))
    #expect(
      try links([("203.0.113.0/24", ["public", "storage", "missing"])]).addresses
        == addresses("192.0.2.1", "10.9.0.1"))
  }

  @Test(arguments: [("10.0.0.128/25", []), ("203.0.113.0/24", []), ("203.0.113.0/24", ["vlan"])])
  func `There are no links if a pool uses the gossip link or a link that cannot be probed`(
    range: String, interfaces: [String]
  ) throws {
    #expect(try links([("192.0.2.128/25", []), (range, interfaces)]).addresses == [])
  }

  @Test func `Only addresses of other hosts on an announced link are probed`() throws {
    #expect(
      try links([("192.0.2.128/25", [])])
        .probeTargets(among: addresses("192.0.2.1", "192.0.2.2", "10.9.0.2", "198.51.100.2"))
        == addresses("192.0.2.2"))
  }

  @Test func `The addresses round-trip through the gossip metadata`() {
    var metadata = SpeakerMetadata(version: "1", capabilities: .supported)
    metadata.linkAddresses = addresses("192.0.2.1", "2001:db8::1")
    #expect(SpeakerMetadata(decoding: metadata.encoded) == metadata)
    #expect(SpeakerMetadata(decoding: metadata.encoded.dropLast()) == nil)
    // A partial list would make a node look reachable although one of its links is down.
    metadata.linkAddresses = (0..<200).flatMap { addresses("192.0.2.\($0)") }
    #expect(SpeakerMetadata(decoding: metadata.encoded)?.linkAddresses == [])
  }
}
