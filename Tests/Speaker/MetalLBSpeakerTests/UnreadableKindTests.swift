import Announcement
import BGP
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import Logging
import MetalLBAPI
import NetworkAddresses
import Testing
import Timekeeping

@testable import MetalLBSpeaker

/// Tests speakers whose requests for one kind are rejected.
@Suite(.timeLimit(.minutes(2)), .faultInjection) struct UnreadableKindTests {
  private let log = LogRecorder()

  /// Runs `body` in a cluster with one peer that needs a password, and one that does not.
  private func withPeers(_ body: (SpeakerFixture) async throws -> Void) async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      func metadata(_ name: String) -> ObjectMeta {
        ObjectMeta(name: name, namespace: fixture.namespace)
      }
      var spec = BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")
      _ = try await fixture.client.create(BGPPeer(metadata: metadata("open"), spec: spec))
      spec.peerAddress = "192.0.2.2"
      spec.passwordSecret = .init(name: "password")
      _ = try await fixture.client.create(BGPPeer(metadata: metadata("secured"), spec: spec))
      _ = try await fixture.client.create(
        BGPAdvertisement(metadata: metadata("all"), spec: BGPAdvertisement.Spec()))
      try await body(fixture)
    }
  }

  @Test(arguments: [
    ("bgppeers", 403), ("bgpadvertisements", 404), ("secrets", 403), ("configmaps", 403),
  ])
  func `Routers keep the previous routes until the configuration is readable`(
    resource: String, code: Int
  ) async throws {
    try await withPeers { fixture in
      let fault = try fixture.cluster.inject(.status(code), [resource], verbs: ["list", "watch"])
      defer { _ = fault.remove() }
      let routers = FakeBGPBackend()
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: FakeLayer2Daemon(), bgp: routers
      ) { speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        try await routers.eventually { $0.hasPartialRoutes }
        #expect(!routers.current.hasAllRoutes)
        #expect(!speaker.readinessChecks.all.contains(.caches))
      }
    }
  }

  @Test func `A kind that nothing refers to does not delay the routes`() async throws {
    try await withPeers { fixture in
      let fault = try fixture.cluster.inject(.status(403), ["communities", "bfdprofiles"])
      defer { _ = fault.remove() }
      let routers = FakeBGPBackend()
      try await fixture.withSpeaker(
        on: fixture.nodes[0], announcer: FakeLayer2Daemon(), bgp: routers
      ) { _ in try await routers.eventually { $0.hasAllRoutes } }
    }
  }

  @Test func `A speaker keeps the last known Pods when it loses access to them`() async throws {
    try await SpeakerFixture.with { fixture in
      let tracker = SpeakerPodTracker(
        client: fixture.client, namespace: fixture.namespace, labelSelector: "component=speaker",
        pollInterval: .milliseconds(20), listPolicy: .init(), time: .system, logger: log.logger)
      async let _ = tracker.run()
      try await tracker.waitForSync()
      let (updates, continuation) = AsyncStream.makeStream(of: Int?.self)
      tracker.onChange { continuation.yield(tracker.all?.count) }
      let fault = try fixture.cluster.inject(.status(403), ["pods"])
      defer { _ = fault.remove() }
      try fixture.cluster.closeWatches()
      // The first updates are for the existing Pods and for the rejected watch, and the others for polls.
      for await count in updates.prefix(6) { #expect(count == 2) }
    }
  }
}
