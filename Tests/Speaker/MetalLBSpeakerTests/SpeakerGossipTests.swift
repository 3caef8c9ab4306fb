import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Layer2Transport
import Logging
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import MetalLBSpeaker

/// Tests speakers that gossip over the loopback interface. The API server always reports all of them as healthy.
@Suite(.timeLimit(.minutes(2))) struct SpeakerGossipTests {
  private let hosts = GossipHosts()

  private func withSpeaker(
    _ index: Int, of fixture: SpeakerFixture, logger: Logger = Logger(label: "speaker"),
    change: (inout GossipOptions) -> Void = { _ in },
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    var options = try hosts.options(forSpeaker: index)
    change(&options)
    try await fixture.withSpeaker(
      on: fixture.nodes[index], logger: logger, change: { $0.gossip = options }, body)
  }

  @Test func `The only gossip member announces regardless of Pod readiness`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await withSpeaker(1, of: fixture) { second in
        try await second.waitUntilAnnouncing([fixture.address])
        try await withSpeaker(0, of: fixture) { first in
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.waitUntilAnnouncing([])
        }
        // The first speaker left gracefully.
        try await second.waitUntilAnnouncing([fixture.address])
      }
    }
  }

  @Test func `A starting speaker never takes addresses from other speakers`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await withSpeaker(0, of: fixture) { first in
        try await first.waitUntilAnnouncing([fixture.address])
        for _ in 0..<3 {
          let log = LogRecorder()
          try await withSpeaker(1, of: fixture, logger: log.logger) { second in
            let decision = try await log.waitForLine { $0.isWithdrawal(of: fixture.service) }
            #expect(decision.metadata["reason"] == "notOwner")
            #expect(second.announcer.current.isUntouched)
          }
          #expect(first.announcer.current.announcedAddresses == [fixture.address: .all])
        }
      }
    }
  }

  @Test func `A speaker joins only after it has read its interfaces`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let options = try hosts.options(forSpeaker: 0)
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: FakeLayer2Daemon(interfaces: nil),
        change: { $0.gossip = options },
        { first in
          await first.readinessChecks.wait(for: .caches)
          try await withSpeaker(1, of: fixture) { second in
            try await second.waitUntilAnnouncing([fixture.address])
            // This check passes after the first attempt to join.
            #expect(!first.readinessChecks.all.contains(.configuration))
            first.announcer.setInterfaces(["eth0"])
            try await first.waitUntilAnnouncing([fixture.address])
          }
        })
    }
  }

  @Test func `A new speaker waits for other starting speakers before it takes over`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
      let log = LogRecorder()
      try await withSpeaker(1, of: fixture, logger: log.logger) { second in
        try await second.waitUntilAnnouncing([fixture.address])
        let decision = try await log.waitForLine { $0.isWithdrawal(of: fixture.service) }
        #expect(decision.metadata["reason"] == "notOwner")
      }
    }
  }

  @Test func `Speakers exchange their MAC addresses and retain them after one leaves`() async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let macs = try ["02:00:00:00:00:01", "02:00:00:00:00:02"].map {
        try #require(MACAddress($0))
      }
      let node = fixture.nodes[1]
      try await withSpeaker(0, of: fixture) { first in
        try await withSpeaker(1, of: fixture) { second in
          second.announcer.setInterfaces(
            macs.enumerated().map { index, mac in
              ResponderInterface(index: Int32(index), name: "eth\(index)", macAddress: mac)
            }.map { InterfaceStatus(index: $0.index, name: $0.name, usability: .usable($0)) })
          try await first.announcer.eventually {
            $0.peers.macAddresses == [macs[0]: node, macs[1]: node]
          }
        }
        // The speaker has left, but might reappear on the link before it rejoins gossip.
        try await first.announcer.eventually {
          $0.announcedAddresses == [fixture.address: .all]
            && $0.peers.macAddresses == [macs[0]: node, macs[1]: node]
        }
      }
    }
  }

  @Test func `A speaker that finds its interfaces after joining takes over its addresses`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let options = try hosts.options(forSpeaker: 0)
      let announcer = FakeLayer2Daemon(interfaces: [])
      try await withSpeaker(1, of: fixture) { second in
        try await second.waitUntilAnnouncing([fixture.address])
        try await fixture.withSpeaker(
          on: fixture.nodes[0], announcer: announcer, change: { $0.gossip = options }
        ) { first in
          await first.readinessChecks.wait(for: .configuration)
          announcer.setInterfaces(["eth0"])
          // The interface change alone must trigger a reconcile.
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.waitUntilAnnouncing([])
        }
      }
    }
  }

  @Test func `A node that lacks the IP family lets another node announce the address`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await withSpeaker(0, of: fixture) { first in
        try await withSpeaker(1, of: fixture) { second in
          try await first.waitUntilAnnouncing([fixture.address])
          // This interface supports only Neighbor Discovery.
          let tunnel = ResponderInterface(
            index: 1, name: "tun0", macAddress: .zero, supportsARP: false,
            linkLocalAddress: IPv6Address("fe80::1"))
          first.announcer.setInterfaces([
            InterfaceStatus(index: 1, name: "tun0", usability: .usable(tunnel))
          ])
          try await second.waitUntilAnnouncing([fixture.address])
          try await first.waitUntilAnnouncing([])
          first.announcer.setInterfaces(["eth0"])
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.waitUntilAnnouncing([])
        }
      }
    }
  }

  /// Runs the second node's speaker with the given MAC address while `body` runs.
  private func withSecondSpeaker(
    at host: Int, macAddress: MACAddress, of fixture: SpeakerFixture,
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    let gossip = try hosts.options(forSpeaker: host)
    let announcer = FakeLayer2Daemon(interfaces: [])
    let interface = ResponderInterface(index: 1, name: "eth0", macAddress: macAddress)
    announcer.setInterfaces([
      InterfaceStatus(index: 1, name: "eth0", usability: .usable(interface))
    ])
    try await fixture.withSpeaker(
      on: fixture.nodes[1], announcer: announcer, change: { $0.gossip = gossip }, body)
  }

  @Test func `A rebuilt machine rejoins with the same name at a new address`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let old = try #require(MACAddress("02:00:00:00:00:01"))
      let new = try #require(MACAddress("02:00:00:00:00:02"))
      let node = fixture.nodes[1]
      try await withSpeaker(0, of: fixture) { first in
        // The new machine starts before any speaker has noticed that the old one is gone.
        try await withSecondSpeaker(at: 1, macAddress: old, of: fixture) { _ in
          try await first.announcer.eventually { $0.peers.macAddresses == [old: node] }
          var pod = try await fixture.client.get(
            Pod.self, "speaker-\(node)", namespace: fixture.namespace)
          pod.status?.podIP = "\(try hosts.address(ofSpeaker: 2))"
          _ = try await fixture.client.updateStatus(pod)
          try await withSecondSpeaker(at: 2, macAddress: new, of: fixture) { _ in
            try await first.announcer.eventually { $0.peers.macAddresses == [new: node] }
          }
        }
      }
    }
  }

  @Test func `A speaker failure is detected without the API server`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      try await withSpeaker(1, of: fixture) { second in
        try await second.waitUntilAnnouncing([fixture.address])
        try await runAndKillFirstSpeaker(fixture) { first in
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.waitUntilAnnouncing([])
        }
        try await second.waitUntilAnnouncing([fixture.address])
        let page = second.registry.render()
        #expect(page.contains("\nmetallb_memberlist_members 1\n"))
        let lines = page.split(separator: "\n")
        #expect(lines.count { $0.hasPrefix("# HELP ") } == lines.count { $0.hasPrefix("# TYPE ") })
      }
    }
  }

  /// Runs the first speaker while `body` runs, and then cancels it without a graceful shutdown.
  private func runAndKillFirstSpeaker(
    _ fixture: SpeakerFixture, _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    let announcer = FakeLayer2Daemon()
    let registry = PrometheusRegistry(help: MetalLBSpeakerService.metricHelp)
    let checks = ReadinessCheckRecorder()
    var options = fixture.options(node: fixture.nodes[0])
    options.gossip = try hosts.options(forSpeaker: 0)
    let service = MetalLBSpeakerService(
      options: options, client: fixture.client, metrics: registry,
      backends: SpeakerBackends(layer2: announcer),
      logger: Logger(label: "speaker"), onReady: { checks.record($0) })
    let running = Task { try await service.run() }
    try await body(
      RunningSpeaker(
        node: fixture.nodes[0], announcer: announcer, registry: registry, readinessChecks: checks))
    running.cancel()
    _ = await running.result
  }

  @Test func `Membership is based on readiness when the gossip key is missing`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
      try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
      defer { try? FileManager.default.removeItem(at: directory) }
      try await withSpeaker(0, of: fixture, change: { $0.secretDirectory = directory.path }) {
        first in
        try await first.waitUntilAnnouncing([fixture.address])
        try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
        try await first.waitUntilAnnouncing([])
      }
    }
  }

  @Test func `Speakers with the same key can communicate`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let keyed: (inout GossipOptions) -> Void = { $0.secret = "a secret" }
      try await withSpeaker(1, of: fixture, change: keyed) { second in
        try await second.waitUntilAnnouncing([fixture.address])
        try await withSpeaker(0, of: fixture, change: keyed) { first in
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.waitUntilAnnouncing([])
        }
      }
    }
  }
}
