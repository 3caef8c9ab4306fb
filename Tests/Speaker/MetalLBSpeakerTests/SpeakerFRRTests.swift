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
  .enabled(
    if: FRRTestInstance.isInstalled, "needs frr and frr-pythontools, which hack/test installs"))
struct SpeakerFRRTests {
  private static let routerConfiguration = """
     neighbor 192.0.2.1 remote-as 64512
     neighbor 192.0.2.1 passive
     address-family ipv4 unicast
      neighbor 192.0.2.1 activate

    """

  /// Runs `body` in a cluster with one node that advertises routes to a router. The node and the router both run FRR.
  private func withFixture(
    _ body:
      @escaping @Sendable (SpeakerFixture, _ node: FRRTestInstance, _ router: FRRTestInstance)
      async throws ->
      Void
  ) async throws {
    try await FRRTestInstance.withLink(router: Self.routerConfiguration) { node, router in
      try await node.withReloader {
        try await SpeakerFixture.with(nodes: 1, advertisement: nil) { fixture in
          var peer = BGPPeer.Spec(myASN: 64_512, peerASN: 64_513, peerAddress: "192.0.2.2")
          peer.connectTime = "1s"
          _ = try await fixture.client.create(
            BGPPeer(metadata: ObjectMeta(name: "router", namespace: fixture.namespace), spec: peer))
          _ = try await fixture.client.create(
            BGPAdvertisement(
              metadata: ObjectMeta(name: "gold", namespace: fixture.namespace),
              spec: BGPAdvertisement.Spec()))
          try await body(fixture, node, router)
        }
      }
    }
  }

  private func withSpeaker(
    _ fixture: SpeakerFixture, _ node: FRRTestInstance, logger: Logger = Logger(label: "speaker"),
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    try await fixture.withSpeaker(
      on: fixture.nodes[0], announcer: FakeLayer2Daemon(),
      logger: logger,
      change: {
        $0.bgpType = .frr
        $0.frr.configurationFile = node.directory.appending(path: "frr.conf").path
        $0.frr.reloaderPIDFile = node.directory.appending(path: "reloader.pid").path
      }, body)
  }

  private func showRouteCommand(for address: IPAddress) -> String {
    "show bgp ipv4 unicast \(address)/32"
  }

  @Test func `Routes and status objects are updated throughout a Service's lifecycle`()
    async throws
  {
    try await withFixture { fixture, node, router in
      let log = LogRecorder()
      try await withSpeaker(fixture, node, logger: log.logger) { speaker in
        try await router.waitForOutput(showRouteCommand(for: fixture.address)) {
          $0.contains("64512")
        }
        let reload = try await log.waitForLine { $0.event == "frrReloaded" }
        #expect(reload.level == .info)
        let status = try await fixture.waitForObject(ServiceBGPStatus.self) { $0.status != nil }
        #expect(status.status?.peers == ["router"])
        let session = try await fixture.waitForObject(BGPSessionState.self) {
          $0.status?.bgpStatus == .established
        }
        #expect(session.status?.peer == "192.0.2.2")

        var advertisement = try await fixture.client.get(
          BGPAdvertisement.self, "gold", namespace: fixture.namespace)
        advertisement.spec?.communities = ["64500:7", "large:1:2:3"]
        _ = try await fixture.client.update(advertisement)
        try await router.waitForOutput(showRouteCommand(for: fixture.address)) {
          $0.contains("Community: 64500:7") && $0.contains("Large Community: 1:2:3")
        }
        let service = try await fixture.client.get(
          Service.self, "web", namespace: fixture.namespace)
        let other = try #require(IPAddress("203.0.113.200"))
        try await fixture.setAddresses([other], of: service)
        try await router.waitForOutput(showRouteCommand(for: other)) { $0.contains("64512") }
        try await router.waitForOutput(showRouteCommand(for: fixture.address)) {
          !$0.contains("64512")
        }
        try await fixture.client.delete(Service.self, "web", namespace: fixture.namespace)
        try await router.waitForOutput(showRouteCommand(for: other)) { !$0.contains("64512") }
        try await log.waitForLine { $0.event == "frrReloaded" && $0.metadata["services"] == "0" }
      }
    }
  }

  @Test func `Extra configuration rejected by FRR is reported, and routes are kept`() async throws {
    try await withFixture { fixture, node, router in
      try await withSpeaker(fixture, node) { _ in
        try await router.waitForOutput(showRouteCommand(for: fixture.address)) {
          $0.contains("64512")
        }
        _ = try await fixture.client.create(
          ConfigMap(
            metadata: ObjectMeta(name: "bgpextras", namespace: fixture.namespace),
            data: ["extras": "router bgp 64512\n neighbour 192.0.2.2 shutdown\n"]))
        let state = try await fixture.waitForObject(ConfigurationState.self) {
          $0.status?.result == "Invalid"
        }
        let summary = try #require(state.status?.errorSummary)
        #expect(summary.contains("bgpextras"), "\(summary)")
        #expect(summary.contains("neighbour 192.0.2.2 shutdown"), "\(summary)")
        try await router.waitForOutput(showRouteCommand(for: fixture.address)) {
          $0.contains("64512")
        }

        try await fixture.client.delete(ConfigMap.self, "bgpextras", namespace: fixture.namespace)
        _ = try await fixture.waitForObject(ConfigurationState.self) {
          $0.status?.result == "Valid"
        }
      }
    }
  }

  @Test func `Routes stay in place across a speaker restart`() async throws {
    try await withFixture { fixture, node, router in
      for _ in 0..<2 {
        try await withSpeaker(fixture, node) { _ in
          try await router.waitForOutput(showRouteCommand(for: fixture.address)) {
            $0.contains("64512")
          }
          // A new status object proves that this speaker process has applied its configuration.
          _ = try await fixture.waitForObject(ServiceBGPStatus.self) { $0.status != nil }
        }
        let statuses = try await fixture.client.list(
          ServiceBGPStatus.self, namespace: fixture.namespace)
        for status in statuses.items { try await fixture.client.delete(status) }
        try await router.waitForOutput("show bgp neighbors 192.0.2.1 json") {
          $0.contains("\"acceptedPrefixCounter\":1") && $0.contains("\"connectionsDropped\":0")
        }
      }
    }
  }
}
