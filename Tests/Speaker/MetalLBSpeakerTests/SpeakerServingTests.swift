import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Layer2Transport
import MetalLBAPI
import NetworkAddresses
import PrometheusMetrics
import Synchronization
import Testing

@testable import MetalLBSpeaker

/// Tests nodes that do not serve traffic, with speakers that gossip over the loopback interface.
@Suite(.timeLimit(.minutes(2))) struct SpeakerServingTests {
  private let hosts = GossipHosts()

  private func withSpeaker(
    _ index: Int, of fixture: SpeakerFixture,
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    var options = try hosts.options(forSpeaker: index)
    options.usesKernelProbes = true
    let announcer = FakeLayer2Daemon(interfaces: [])
    let interface = ResponderInterface(
      index: 1, name: "eth0",
      macAddress: try #require(MACAddress(number: 0x0200_0000_0001 + UInt64(index))))
    announcer.setInterfaces([
      InterfaceStatus(index: 1, name: "eth0", usability: .usable(interface))
    ])
    announcer.kernelAddresses.primaryAddresses["eth0"] = [try address(of: index): 24]
    for node in fixture.nodes.indices {
      try setOutcome(.open(after: .zero), through: node, on: announcer)
    }
    try await fixture.withSpeaker(
      on: fixture.nodes[index], announcer: announcer,
      change: {
        $0.gossip = options
        // A speaker whose Pod is gone expects to be replaced.
        $0.podName = "deleted"
      }, body)
  }

  private func address(of node: Int) throws -> IPAddress {
    try #require(IPAddress("203.0.113.\(251 + node)"))
  }

  /// Sets the outcome of the SYNs that a speaker sends through a node.
  private func setOutcome(
    _ outcome: LinkProbe.Connection.Outcome, through node: Int, on announcer: FakeLayer2Daemon
  ) throws {
    let address = try address(of: node)
    var result = LinkProbeResult()
    result.interfaces = ["eth0"]
    result.connections = [.init(address: address, port: 80, outcome: outcome)]
    announcer.probeResultsByNode.withLock { [result] in $0[address] = result }
  }

  @Test func `A peer takes over when a stopped speaker's node no longer serves the Service`()
    async throws
  {
    try await SpeakerFixture.with(nodes: 3) { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let successor = Layer2Election.leader(
        of: fixture.address, among: fixture.nodes.dropFirst().map { .init(node: $0) })
      try await withSpeaker(1, of: fixture) { second in
        try await withSpeaker(2, of: fixture) { third in
          let helper = successor == second.node ? second : third
          try await helper.waitUntilAnnouncing([fixture.address])
          try await withSpeaker(0, of: fixture) { first in
            try await first.waitUntilAnnouncing([fixture.address])
            try await helper.waitUntilAnnouncing([])
          }
          try await helper.announcer.eventually { $0.assistedAddresses != [:] }
          #expect(helper.announcer.current.announcedAddresses == [:])
          for speaker in [second, third] {
            try setOutcome(.refused(after: .zero), through: 0, on: speaker.announcer)
          }
          _ = try await fixture.waitForEvent(
            EventReason.nodeNotServing.rawValue, namespace: "default", about: fixture.nodes[0])
          try await helper.waitUntilAnnouncing([fixture.address])
        }
      }
    }
  }

  @Test func `A speaker that starts late is not counted as dead`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
      try await withSpeaker(1, of: fixture) { second in
        _ = try await fixture.waitForEvent(EventReason.nodeAssigned.rawValue)
        #expect(!second.registry.render().contains("metallb_layer2_takeovers_total{"))
      }
    }
  }
}
