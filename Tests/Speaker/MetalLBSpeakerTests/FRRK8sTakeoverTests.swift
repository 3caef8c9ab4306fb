import BGP
import Glibc
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Testing

@testable import MetalLBSpeaker

/// Tests the migration from frr-k8s to the native backend, during which the two must never have BGP sessions at the
/// same time.
@Suite(.timeLimit(.minutes(2))) struct FRRK8sTakeoverTests {
  private static let tableWithoutSession = """
      sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
       0: 00000000:00B3 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1
       1: 010200C0:C35C 010200C0:00B3 06 00000000:00000000 00:00000000 00000000     0        0 0

    """
  private static let tableWithSession =
    tableWithoutSession
    + "   2: 010200C0:C35D 010200C0:00B3 01 00000000:00000000 00:00000000 00000000     0        0 2\n"

  @Test func `Sessions start after the frr-k8s sessions have closed`() async throws {
    let table = Mutex(Self.tableWithSession)
    let routers = FakeBGPBackend()
    try await SpeakerFixture.with(nodes: 1, advertisement: nil) { fixture in
      let node = fixture.nodes[0]
      _ = try await fixture.client.create(
        BGPPeer(
          metadata: ObjectMeta(name: "router", namespace: fixture.namespace),
          spec: BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")))
      for name in [node, "other"] {
        _ = try await fixture.client.create(
          FRRConfiguration(
            metadata: ObjectMeta(name: "metallb-\(name)", namespace: fixture.namespace),
            spec: FRRConfiguration.Spec()))
      }
      try await fixture.withSpeaker(
        on: node, announcer: FakeLayer2Daemon(),
        bgp: routers, connections: { KernelConnections(table.withLock { $0 }) }
      ) { speaker in
        try await fixture.cluster.waitForDeletion(FRRConfiguration.self, "metallb-\(node)")
        try await routers.eventually { $0.hasAllRoutes }
        #expect(routers.current.peers.isEmpty)
        #expect(!speaker.readinessChecks.all.contains(.caches))
        table.withLock { $0 = Self.tableWithoutSession }
        try await routers.eventually { $0.peers.map(\.name) == ["router"] }
        await speaker.readinessChecks.wait(for: .caches)
      }
      _ = try await fixture.client.get(
        FRRConfiguration.self, "metallb-other", namespace: fixture.namespace)
    }
  }

  @Test func `A table that is longer than a page is read completely`() throws {
    let sockets = (0..<100).map { _ in socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0) }
    defer { for descriptor in sockets { close(descriptor) } }
    for descriptor in sockets { try #require(listen(descriptor, 1) == 0) }
    #expect(KernelConnections.current.listeningPorts.count >= sockets.count)
  }

  @Test func `Parses remote addresses and ports from the kernel's TCP tables`() throws {
    #expect(KernelConnections(Self.tableWithoutSession).remotePorts.isEmpty)
    let ipv4 = try #require(IPAddress("192.0.2.1"))
    #expect(KernelConnections(Self.tableWithSession).remotePorts == [ipv4: [179]])
    let ipv6 = """
        sl  local_address                         remote_address                        st
         0: B80D0120000000000000000001000000:C35C B80D0120000000000000000002000000:00B3 01
         1: 0000000000000000FFFF0000010200C0:C35C 0000000000000000FFFF0000010200C0:04BB 01
         2: nonsense

      """
    let address = try #require(IPAddress("2001:db8::2"))
    #expect(KernelConnections("", ipv6).remotePorts == [address: [179], ipv4: [1211]])
  }
}
