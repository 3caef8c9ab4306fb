import CoreMetrics
import Foundation
import KubernetesAPI
import KubernetesClient
import Layer2Transport
import Logging
import MetalLBAPI
import NamespaceTesting
import NetworkAddresses
import PrometheusMetrics
import Testing

@testable import MetalLBSpeaker

@Suite(
  .tags(.namespaces), .timeLimit(.minutes(2)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct SpeakerIPv6Tests {
  private let mac = "02:00:00:00:00:06"

  @Test
  func `In an IPv6-only cluster, a host on the link resolves the address to its owner`()
    async throws
  {
    try await TestNamespace.with(2) { namespaces in
      let (node, client) = (namespaces[0], namespaces[1])
      for namespace in namespaces {
        try await namespace.run(
          "sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad")
      }
      try await TestNamespace.connect((node, "eth0", mac), (client, "c0", "02:00:00:00:01:06"))
      try await client.ip("addr", "add", "fd98::100/64", "dev", "c0", "nodad")
      try await SpeakerFixture.with(nodes: 1) { fixture in
        _ = try await fixture.client.create(
          IPAddressPool(
            metadata: ObjectMeta(name: "six", namespace: fixture.namespace),
            spec: IPAddressPool.Spec(addresses: ["fd98::/112"])))
        try await fixture.setInternalAddress(
          try #require(IPAddress("fd98::1:1")), of: fixture.nodes[0])
        let service = try await fixture.client.get(
          Service.self, fixture.service.name, namespace: fixture.namespace)
        try await fixture.setAddresses([try #require(IPAddress("fd98::150"))], of: service)
        var configuration = Layer2Daemon.Configuration()
        configuration.namespace = node.networkNamespace
        let announcer = try Layer2Daemon(
          configuration: configuration, logger: Logger(label: "layer2"),
          metricsFactory: NOOPMetricsHandler.instance)
        var gossip = GossipOptions(bindAddress: try #require(IPAddress("::1")))
        gossip.bindPort = UInt16(20_000 + ProcessInfo.processInfo.processIdentifier % 10_000)
        try await fixture.withSpeaker(
          on: fixture.nodes[0], announcer: announcer, change: { $0.gossip = gossip }
        ) { speaker in
          _ = try await fixture.waitForL2Statuses {
            $0.first?.status?.node == fixture.nodes[0]
          }
          // The port is closed, but the connection attempt triggers address resolution.
          try await TestProcess.waitUntil("the client to resolve the address") {
            try await client.run(
              "sh", "-c", "timeout 1 bash -c 'exec 3<>/dev/tcp/fd98::150/9' || true")
            return try await client.ip("neigh", "show", "fd98::150", "dev", "c0").contains(mac)
          }
          #expect(speaker.registry.render().contains("ip=\"fd98::150\""))
        }
      }
    }
  }
}
