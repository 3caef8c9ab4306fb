import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Layer2Transport
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Testing

@testable import MetalLBSpeaker

/// Tests nodes that do not serve traffic, with speakers that gossip over the loopback interface.
@Suite(.timeLimit(.minutes(2))) struct SpeakerServingTests {
  private let hosts = GossipHosts()

  private func withSpeaker(
    _ index: Int, of fixture: SpeakerFixture,
    runProbe: @escaping TCPProbe.Runner = { _ in .notSent },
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
    let address = try #require(IPAddress("203.0.113.\(251 + index)"))
    announcer.kernelAddresses.primaryAddresses["eth0"] = [address: 24]
    try await fixture.withSpeaker(
      on: fixture.nodes[index], announcer: announcer, runProbe: runProbe,
      change: { $0.gossip = options }, body)
  }

  /// Sets the outcome of the SYNs that a speaker sends through the other node.
  private func setOutcome(
    _ outcome: LinkProbe.Connection.Outcome, on speaker: RunningSpeaker<FakeLayer2Daemon>,
    _ fixture: SpeakerFixture
  ) {
    speaker.announcer.probeResult.withLock {
      $0.interfaces = ["eth0"]
      $0.connections = [.init(address: fixture.address, port: 80, outcome: outcome)]
    }
  }

  @Test func `A peer takes over when a stopped speaker's node no longer serves the Service`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await withSpeaker(1, of: fixture) { second in
        setOutcome(.open(after: .zero), on: second, fixture)
        try await withSpeaker(0, of: fixture) { first in
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.announcer.eventually {
            $0.announcedAddresses == [:] && $0.synProbeCount > 0
          }
        }
        let count = second.announcer.current.synProbeCount
        try await second.announcer.eventually {
          $0.synProbeCount > count + 1 && $0.assistedAddresses != [:]
        }
        #expect(second.announcer.current.announcedAddresses == [:])
        setOutcome(.refused(after: .zero), on: second, fixture)
        _ = try await fixture.waitForEvent(
          EventReason.nodeNotServing.rawValue, namespace: "default", about: fixture.nodes[0])
        try await second.waitUntilAnnouncing([fixture.address])
      }
    }
  }

  @Test func `When a node loses its kube-proxy rules, a peer reports it and takes over`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      // The Service works through the second node.
      try await withSpeaker(1, of: fixture, runProbe: { _ in .success }) { second in
        setOutcome(.open(after: .zero), on: second, fixture)
        try await withSpeaker(0, of: fixture) { first in
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.announcer.eventually { $0.synProbeCount > 0 }
          setOutcome(.timedOut, on: second, fixture)
          _ = try await fixture.waitForEvent(
            EventReason.nodeNotServing.rawValue, namespace: "default", about: fixture.nodes[0])
          try await first.waitUntilAnnouncing([])
          try await second.waitUntilAnnouncing([fixture.address])
          _ = try await fixture.cluster.eventually(
            ConfigurationState.self, "speaker-\(fixture.nodes[1])"
          ) { $0?.status?.extensions?.failingNodes == [fixture.nodes[0]] }
        }
      }
    }
  }
}
