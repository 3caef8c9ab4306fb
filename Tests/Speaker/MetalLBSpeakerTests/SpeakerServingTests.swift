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
    try await fixture.withSpeaker(
      on: fixture.nodes[index], announcer: announcer, runProbe: runProbe,
      change: { $0.gossip = options }, body)
  }

  @Test func `A peer takes over when a stopped speaker's node no longer serves the Service`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await withSpeaker(1, of: fixture) { second in
        func setOutcome(_ outcome: LinkProbe.Connection.Outcome) {
          second.announcer.probeResult.withLock {
            $0.connections = [.init(address: fixture.address, port: 80, outcome: outcome)]
          }
        }
        setOutcome(.open(after: .zero))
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
        setOutcome(.refused(after: .zero))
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
      let api = try await fixture.client.get(Service.self, "kubernetes", namespace: "default")
      let clusterIP = try #require(api.spec?.clusterIP.flatMap { IPAddress($0) })
      // Create an endpoint for the `kubernetes` Service, because an API server on the loopback address publishes none.
      _ = try await fixture.client.create(
        EndpointSlice(
          metadata: ObjectMeta(
            name: fixture.namespace, namespace: "default",
            labels: [EndpointSlice.serviceNameLabel: "kubernetes"]),
          addressType: "IPv4", endpoints: [.init(addresses: ["198.18.0.1"])],
          ports: [.init(port: 6443)]))
      // Simulate kube-proxy's rules disappearing after the first probe.
      let hasRules = Mutex(true)
      let runProbe: TCPProbe.Runner = { probe in
        guard probe.address == clusterIP else { return .success }
        return hasRules.withLock { hasRules in
          defer { hasRules = false }
          return hasRules ? .success : .timedOut
        }
      }
      try await withSpeaker(1, of: fixture) { second in
        try await withSpeaker(0, of: fixture, runProbe: runProbe) { first in
          _ = try await fixture.waitForEvent(
            EventReason.kubeProxyFailed.rawValue, namespace: "default", about: fixture.nodes[0])
          try await first.waitUntilAnnouncing([])
          try await second.waitUntilAnnouncing([fixture.address])
          _ = try await fixture.cluster.eventually(
            ConfigurationState.self, "speaker-\(fixture.nodes[1])"
          ) { state in
            let failures = ConfigurationState.kubeProxyFailures(in: [state].compactMap(\.self))
            return failures == [fixture.nodes[0]: .rulesMissing]
          }
        }
      }
      try await fixture.client.delete(EndpointSlice.self, fixture.namespace, namespace: "default")
    }
  }
}
