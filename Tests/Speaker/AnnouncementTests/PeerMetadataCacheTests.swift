import Announcement
import Layer2
import NetworkAddresses
import Testing

@Suite struct PeerMetadataCacheTests {
  private let address = IPAddress("192.0.2.2") ?? .v4(.unspecified)
  private let firstMAC = MACAddress("02:00:00:00:00:01") ?? .zero
  private let secondMAC = MACAddress("02:00:00:00:00:02") ?? .zero
  private let nodes: Set<String> = ["node1", "node2"]

  private func metadata(
    _ addresses: MACAddress..., families: Set<AddressFamily> = .both
  ) -> [UInt8] {
    SpeakerMetadata(
      version: "1", capabilities: .supported, interfaces: ["eth0": families],
      macAddresses: Set(addresses)
    ).encoded
  }

  private func peers(_ cache: PeerMetadataCache) -> Layer2Peers {
    cache.peers(of: "node1", nodes: ["node1": [], "node2": []])
  }

  @Test func `Identifies peers by their Node addresses and published MAC addresses`() {
    var cache = PeerMetadataCache()
    cache.update(
      ["node1": metadata(firstMAC), "node2": metadata(secondMAC), "node3": []],
      nodes: ["node1", "node2", "node3"])
    #expect(
      cache.peers(of: "node1", nodes: ["node1": [], "node2": [address], "node3": []])
        == Layer2Peers(addresses: [address: "node2"], macAddresses: [secondMAC: "node2"]))
  }

  @Test func `Keeps a lost speaker's metadata until its Node is deleted`() {
    var cache = PeerMetadataCache()
    cache.update(["node2": metadata(firstMAC, families: [.ipv4])], nodes: nodes)
    cache.update([:], nodes: nodes)
    #expect(peers(cache) == Layer2Peers(macAddresses: [firstMAC: "node2"]))
    let view = ClusterView(
      nodes: [:], metadata: ["node1": metadata(secondMAC)], cache: cache)
    #expect(view.members == ["node1"])
    #expect(view.interfaces == ["node1": ["eth0": .both], "node2": ["eth0": [.ipv4]]])
    // The node now has a different MAC address.
    cache.update(["node2": metadata(secondMAC)], nodes: nodes)
    #expect(peers(cache) == Layer2Peers(macAddresses: [secondMAC: "node2"]))
    cache.update([:], nodes: ["node1"])
    #expect(peers(cache) == Layer2Peers())
  }

  @Test func `The peer list is incomplete while a running speaker is missing from gossip`() {
    var cache = PeerMetadataCache()
    cache.update(["node1": metadata(firstMAC)], nodes: nodes, running: nodes)
    #expect(!peers(cache).isComplete)
    cache.update(["node1": metadata(firstMAC), "node2": []], nodes: nodes, running: nodes)
    #expect(peers(cache).isComplete)
    cache.update(["node1": metadata(firstMAC)], nodes: nodes, running: ["node1"])
    #expect(peers(cache).isComplete)
    // node2 is up but missing from gossip, so its MAC address may have changed since its last gossip message.
    let all = ["node1": metadata(firstMAC), "node2": metadata(secondMAC)]
    cache.update(all, nodes: nodes, running: nodes, absentMembers: ["node2"])
    #expect(!peers(cache).isComplete)
    cache.update(all, nodes: nodes, running: ["node1"], absentMembers: ["node2"])
    #expect(peers(cache).isComplete)
  }

  @Test func `An address claimed by two nodes is attributed to the first by name`() {
    var cache = PeerMetadataCache()
    cache.update(
      ["node3": metadata(firstMAC), "node2": metadata(firstMAC)], nodes: ["node2", "node3"])
    #expect(
      cache.peers(of: "node1", nodes: ["node3": [address], "node2": [address]])
        == Layer2Peers(addresses: [address: "node2"], macAddresses: [firstMAC: "node2"]))
  }
}
