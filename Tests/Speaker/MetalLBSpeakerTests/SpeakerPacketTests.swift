import CoreMetrics
import KubernetesTesting
import Layer2Transport
import Logging
import MetalLBAPI
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

extension Tag {
  /// Tests that require root and create network namespaces.
  @Tag static var namespaces: Self
}

@Suite(
  .tags(.namespaces), .timeLimit(.minutes(2)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"))
struct SpeakerPacketTests {
  private static let macs = ["02:00:00:00:00:01", "02:00:00:00:00:02"]

  @Test func `ARP resolves the address to its owner, and to the next owner after a failure`()
    async throws
  {
    try await TestNamespace.with(3) { namespaces in
      let client = namespaces[2]
      try await client.ip("link", "add", "br0", "type", "bridge", "forward_delay", "0")
      try await client.ip("link", "set", "br0", "up")
      try await client.ip("addr", "add", "203.0.113.254/24", "dev", "br0")
      for (index, node) in namespaces.prefix(2).enumerated() {
        let port = "port\(index)"
        try await TestNamespace.connect(
          (node, "eth0", Self.macs[index]), (client, port, "02:00:00:00:01:0\(index)"))
        try await client.ip("link", "set", port, "master", "br0")
      }
      try await SpeakerFixture.with { fixture in
        let (first, second) = (
          try makeLayer2Daemon(in: namespaces[0]), try makeLayer2Daemon(in: namespaces[1])
        )
        try await fixture.withSpeaker(on: fixture.nodes[1], announcer: second) { _ in
          try await fixture.withSpeaker(on: fixture.nodes[0], announcer: first) { _ in
            try await expectOwner(0, of: fixture, from: client)
            try await fixture.setNode(fixture.nodes[0], ready: false)
            try await expectOwner(1, of: fixture, from: client)
          }
        }
      }
    }
  }

  private func makeLayer2Daemon(in namespace: TestNamespace) throws -> Layer2Daemon {
    var configuration = Layer2Daemon.Configuration()
    configuration.namespace = namespace.networkNamespace
    return try Layer2Daemon(
      configuration: configuration, logger: Logger(label: "layer2"),
      metricsFactory: NOOPMetricsHandler.instance)
  }

  /// Waits until the status names the node and only that node answers ARP requests for the address. During a move both
  /// nodes may answer, because the previous owner continues until the next owner has announced.
  private func expectOwner(_ index: Int, of fixture: SpeakerFixture, from client: TestNamespace)
    async throws
  {
    _ = try await fixture.waitForL2Statuses {
      $0.count == 1 && $0.first?.status?.node == fixture.nodes[index]
    }
    let end = ContinuousClock.now + .seconds(20)
    while true {
      // arping fails unless every request gets exactly one reply.
      let answers = try? await client.run(
        "arping", "-b", "-c", "2", "-I", "br0", "\(fixture.address)"
      ).lowercased()
      if let answers, answers.contains(Self.macs[index]), !answers.contains(Self.macs[1 - index]) {
        return
      }
      guard ContinuousClock.now < end else {
        Issue.record(
          "\(fixture.nodes[index]) alone should answer: \(answers ?? "no single answer")")
        return
      }
    }
  }
}
