import FRRTesting
import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import MetalLBAPI
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests a speaker with a real FRR instance and a router.
@Suite(
  .serialized, .timeLimit(.minutes(3)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"),
  .enabled(if: RunningFRR.isInstalled, "needs the Debian packages frr and frr-pythontools"))
struct SpeakerFRRTests {
  private static let router = """
     neighbor 192.0.2.1 remote-as 64512
     neighbor 192.0.2.1 passive
     address-family ipv4 unicast
      neighbor 192.0.2.1 activate

    """

  /// Runs `body` in a cluster with one node that announces to a router. Both run FRR.
  private func withScene(
    _ body:
      @escaping @Sendable (Scene, _ node: RunningFRR, _ router: RunningFRR) async throws ->
      Void
  ) async throws {
    try await RunningFRR.withLink(router: Self.router) { node, router in
      try await node.withReloader {
        try await Scene.with(nodes: 1, advertisement: nil) { scene in
          var peer = BGPPeer.Spec(myASN: 64_512, peerASN: 64_513, peerAddress: "192.0.2.2")
          peer.connectTime = "1s"
          _ = try await scene.client.create(
            BGPPeer(metadata: ObjectMeta(name: "router", namespace: scene.namespace), spec: peer))
          _ = try await scene.client.create(
            BGPAdvertisement(
              metadata: ObjectMeta(name: "gold", namespace: scene.namespace),
              spec: BGPAdvertisement.Spec()))
          try await body(scene, node, router)
        }
      }
    }
  }

  private func withSpeaker(
    _ scene: Scene, _ node: RunningFRR, logger: Logger = Logger(label: "speaker"),
    _ body: (RunningSpeaker<RecordedAnnouncer>) async throws -> Void
  ) async throws {
    try await scene.withSpeaker(
      on: scene.nodes[0], announcer: RecordedAnnouncer(),
      logger: logger,
      change: {
        $0.bgpType = .frr
        $0.frr.configurationFile = node.folder.appending(path: "frr.conf").path
        $0.frr.reloaderFile = node.folder.appending(path: "reloader.pid").path
      }, body)
  }

  private func show(_ address: IPAddress) -> String { "show bgp ipv4 unicast \(address)/32" }

  @Test func `The router and status objects follow the lifecycle of a Service`()
    async throws
  {
    try await withScene { scene, node, router in
      let log = RecordedLog()
      try await withSpeaker(scene, node, logger: log.logger) { speaker in
        try await router.until(show(scene.address)) { $0.contains("64512") }
        let reload = try await log.line { $0.event == "frrReloaded" }
        #expect(reload.level == .info)
        let status = try await scene.object(ServiceBGPStatus.self) { $0.status != nil }
        #expect(status.status?.peers == ["router"])
        let session = try await scene.object(BGPSessionState.self) {
          $0.status?.bgpStatus == .established
        }
        #expect(session.status?.peer == "192.0.2.2")

        var advertisement = try await scene.client.get(
          BGPAdvertisement.self, "gold", namespace: scene.namespace)
        advertisement.spec?.communities = ["64500:7", "large:1:2:3"]
        _ = try await scene.client.update(advertisement)
        try await router.until(show(scene.address)) {
          $0.contains("Community: 64500:7") && $0.contains("Large Community: 1:2:3")
        }
        let service = try await scene.client.get(Service.self, "web", namespace: scene.namespace)
        let other = try #require(IPAddress("203.0.113.200"))
        try await scene.setAddresses([other], of: service)
        try await router.until(show(other)) { $0.contains("64512") }
        try await router.until(show(scene.address)) { !$0.contains("64512") }
        try await scene.client.delete(Service.self, "web", namespace: scene.namespace)
        try await router.until(show(other)) { !$0.contains("64512") }
        try await log.line { $0.event == "frrReloaded" && $0.metadata["services"] == "0" }
      }
    }
  }

  @Test func `Extra configuration that FRR rejects is reported and routes stay`() async throws {
    try await withScene { scene, node, router in
      try await withSpeaker(scene, node) { _ in
        try await router.until(show(scene.address)) { $0.contains("64512") }
        _ = try await scene.client.create(
          ConfigMap(
            metadata: ObjectMeta(name: "bgpextras", namespace: scene.namespace),
            data: ["extras": "router bgp 64512\n neighbour 192.0.2.2 shutdown\n"]))
        let state = try await scene.object(ConfigurationState.self) {
          $0.status?.result == "Invalid"
        }
        let summary = try #require(state.status?.errorSummary)
        #expect(summary.contains("bgpextras"), "\(summary)")
        #expect(summary.contains("neighbour 192.0.2.2 shutdown"), "\(summary)")
        try await router.until(show(scene.address)) { $0.contains("64512") }

        try await scene.client.delete(ConfigMap.self, "bgpextras", namespace: scene.namespace)
        _ = try await scene.object(ConfigurationState.self) { $0.status?.result == "Valid" }
      }
    }
  }

  @Test func `Routes stay in place across a speaker restart`() async throws {
    try await withScene { scene, node, router in
      for _ in 0..<2 {
        try await withSpeaker(scene, node) { _ in
          try await router.until(show(scene.address)) { $0.contains("64512") }
          // This shows that the second speaker has applied its own configuration.
          _ = try await scene.object(ServiceBGPStatus.self) { $0.status != nil }
        }
        let statuses = try await scene.client.list(
          ServiceBGPStatus.self, namespace: scene.namespace)
        for status in statuses.items { try await scene.client.delete(status) }
        try await router.until("show bgp neighbors 192.0.2.1 json") {
          $0.contains("\"acceptedPrefixCounter\":1") && $0.contains("\"connectionsDropped\":0")
        }
      }
    }
  }
}
