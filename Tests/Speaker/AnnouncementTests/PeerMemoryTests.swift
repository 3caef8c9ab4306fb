import Announcement
import Layer2
import NetworkAddresses
import Testing

@Suite struct PeerMemoryTests {
  private let address = IPAddress("192.0.2.2") ?? .v4(.unspecified)
  private let first = MACAddress("02:00:00:00:00:01") ?? .zero
  private let second = MACAddress("02:00:00:00:00:02") ?? .zero
  private let nodes: Set<String> = ["node1", "node2"]

  private func metadata(
    _ addresses: MACAddress..., families: Set<AddressFamily> = .both
  ) -> [UInt8] {
    SpeakerMetadata(
      version: "1", capabilities: .known, interfaces: ["eth0": families],
      hardwareAddresses: Set(addresses)
    ).encoded
  }

  private func peers(_ memory: PeerMemory) -> Peers {
    memory.peers(of: "node1", nodes: ["node1": [], "node2": []])
  }

  @Test func `Identifies peers by their Node addresses and published MAC addresses`() {
    var memory = PeerMemory()
    memory.note(
      ["node1": metadata(first), "node2": metadata(second), "node3": []],
      nodes: ["node1", "node2", "node3"])
    #expect(
      memory.peers(of: "node1", nodes: ["node1": [], "node2": [address], "node3": []])
        == Peers(addresses: [address: "node2"], hardwareAddresses: [second: "node2"]))
  }

  @Test func `Keeps a lost speaker's metadata until its Node is deleted`() {
    var memory = PeerMemory()
    memory.note(["node2": metadata(first, families: [.ipv4])], nodes: nodes)
    memory.note([:], nodes: nodes)
    #expect(peers(memory) == Peers(hardwareAddresses: [first: "node2"]))
    let view = ClusterView(
      nodes: [:], metadata: ["node1": metadata(second)], memory: memory)
    #expect(view.members == ["node1"])
    #expect(view.interfaces == ["node1": ["eth0": .both], "node2": ["eth0": [.ipv4]]])
    // The node now has a different MAC address.
    memory.note(["node2": metadata(second)], nodes: nodes)
    #expect(peers(memory) == Peers(hardwareAddresses: [second: "node2"]))
    memory.note([:], nodes: ["node1"])
    #expect(peers(memory) == Peers())
  }

  @Test func `The peers are incomplete while a running speaker is missing from gossip`() {
    var memory = PeerMemory()
    memory.note(["node1": metadata(first)], nodes: nodes, running: nodes)
    #expect(!peers(memory).isComplete)
    memory.note(["node1": metadata(first), "node2": []], nodes: nodes, running: nodes)
    #expect(peers(memory).isComplete)
    memory.note(["node1": metadata(first)], nodes: nodes, running: ["node1"])
    #expect(peers(memory).isComplete)
    // The node is up, and its MAC address may have changed since its last gossip message.
    let all = ["node1": metadata(first), "node2": metadata(second)]
    memory.note(all, nodes: nodes, running: nodes, absentees: ["node2"])
    #expect(!peers(memory).isComplete)
    memory.note(all, nodes: nodes, running: ["node1"], absentees: ["node2"])
    #expect(peers(memory).isComplete)
  }

  @Test func `An address claimed by two nodes is attributed to the first by name`() {
    var memory = PeerMemory()
    memory.note(
      ["node3": metadata(first), "node2": metadata(first)], nodes: ["node2", "node3"])
    #expect(
      memory.peers(of: "node1", nodes: ["node3": [address], "node2": [address]])
        == Peers(addresses: [address: "node2"], hardwareAddresses: [first: "node2"]))
  }
}
