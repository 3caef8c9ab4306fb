import Announcement
import Layer2
import NetworkAddresses
import Testing

@Suite struct PeerMetadataCacheTests {
  private let address = IPAddress("192.0.2.2") ?? .v4(.unspecified)
  private let first = MACAddress("02:00:00:00:00:01") ?? .zero
  private let second = MACAddress("02:00:00:00:00:02") ?? .zero
  private let nodes: Set<String> = ["node1", "node2"]

  private func metadata(
    _ addresses: MACAddress..., families: Set<AddressFamily> = .both
  ) -> [UInt8] {
    SpeakerMetadata(
      version: "1", capabilities: .supported, interfaces: ["eth0": families],
      macAddresses: Set(addresses)
    ).encoded
  }

  private func peers(_ memory: PeerMetadataCache) -> Layer2Peers {
    memory.peers(of: "node1", nodes: ["node1": [], "node2": []])
  }

  @Test func `Identifies peers by their Node addresses and published MAC addresses`() {
    var memory = PeerMetadataCache()
    memory.update(
      ["node1": metadata(first), "node2": metadata(second), "node3": []],
      nodes: ["node1", "node2", "node3"])
    #expect(
      memory.peers(of: "node1", nodes: ["node1": [], "node2": [address], "node3": []])
        == Layer2Peers(addresses: [address: "node2"], macAddresses: [second: "node2"]))
  }

  @Test func `Keeps a lost speaker's metadata until its Node is deleted`() {
    var memory = PeerMetadataCache()
    memory.update(["node2": metadata(first, families: [.ipv4])], nodes: nodes)
    memory.update([:], nodes: nodes)
    #expect(peers(memory) == Layer2Peers(macAddresses: [first: "node2"]))
    let view = ClusterView(
      nodes: [:], metadata: ["node1": metadata(second)], cache: memory)
    #expect(view.members == ["node1"])
    #expect(view.interfaces == ["node1": ["eth0": .both], "node2": ["eth0": [.ipv4]]])
    // The node now has a different MAC address.
    memory.update(["node2": metadata(second)], nodes: nodes)
    #expect(peers(memory) == Layer2Peers(macAddresses: [second: "node2"]))
    memory.update([:], nodes: ["node1"])
    #expect(peers(memory) == Layer2Peers())
  }

  @Test func `The peers are incomplete while a running speaker is missing from gossip`() {
    var memory = PeerMetadataCache()
    memory.update(["node1": metadata(first)], nodes: nodes, running: nodes)
    #expect(!peers(memory).isComplete)
    memory.update(["node1": metadata(first), "node2": []], nodes: nodes, running: nodes)
    #expect(peers(memory).isComplete)
    memory.update(["node1": metadata(first)], nodes: nodes, running: ["node1"])
    #expect(peers(memory).isComplete)
    // The node is up, and its MAC address may have changed since its last gossip message.
    let all = ["node1": metadata(first), "node2": metadata(second)]
    memory.update(all, nodes: nodes, running: nodes, absentees: ["node2"])
    #expect(!peers(memory).isComplete)
    memory.update(all, nodes: nodes, running: ["node1"], absentees: ["node2"])
    #expect(peers(memory).isComplete)
  }

  @Test func `An address claimed by two nodes is attributed to the first by name`() {
    var memory = PeerMetadataCache()
    memory.update(
      ["node3": metadata(first), "node2": metadata(first)], nodes: ["node2", "node3"])
    #expect(
      memory.peers(of: "node1", nodes: ["node3": [address], "node2": [address]])
        == Layer2Peers(addresses: [address: "node2"], macAddresses: [first: "node2"]))
  }
}
