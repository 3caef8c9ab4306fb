import Layer2
import Layer2Transport
import Logging
import MetricsTestKit
import NamespaceTesting
import NetworkAddresses
import Testing

/// Two speakers on a link: one announces an address, and the other runs an inquiry for it.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct LinkInquiryNamespaceTests {
  /// Runs `body` with an announcer on the client's side.
  private func withWitness(
    _ link: AnnouncerLink, _ body: (Layer2Announcer) async throws -> Void
  ) async throws {
    var configuration = Layer2Announcer.Configuration()
    configuration.namespace = link.client.networkNamespace
    let witness = try Layer2Announcer(
      configuration: configuration,
      logger: Logger(label: "layer2") { _ in SwiftLogNoOpLogHandler() },
      metricsFactory: TestMetrics())
    try await withThrowingTaskGroup { group in
      group.addTask { try await witness.run() }
      for await statuses in witness.interfaceChanges
      where statuses.first(where: { $0.name == "c0" })?.responderInterface?.linkLocalAddress != nil
      {
        break
      }
      try await body(witness)
      group.cancelAll()
      try await group.waitForAll()
    }
  }

  @Test(arguments: ["10.98.0.150", "fd98::1000"])
  func `An inquiry finds the owner of an address and a closed port`(text: String) async throws {
    try await AnnouncerLink.with { link in
      let address = try address(text)
      let node = try #require(MACAddress(AnnouncerLink.nodeMAC))
      try await link.node.ip("addr", "add", "\(address)/\(address.family.bitWidth)", "dev", "lo")
      try await link.node.ip("route", "add", "10.98.0.0/24", "dev", "eth0")
      try await link.node.ip("route", "add", "fd98::/64", "dev", "eth0")
      // Otherwise the kernel replies for the addresses of all interfaces.
      try await link.node.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore")
      try await withWitness(link) { witness in
        let question = LinkQuestion(addresses: [address], ports: [9], interfaces: .named(["c0"]))
        let silence = await witness.inquire(question)
        #expect(silence.interfaces == ["c0"])
        #expect(silence.replies.isEmpty)
        #expect(silence.connections.isEmpty)

        link.announcer.announce(address, interfaces: .all)
        let testimony = await witness.inquire(question)
        #expect(testimony.replies.map(\.hardwareAddress) == [node])
        #expect(testimony.replies.map(\.address) == [address])
        #expect(testimony.connections.map(\.port) == [9])
        guard case .refused? = testimony.connections.first?.outcome else {
          Issue.record("\(testimony)")
          return
        }
        #expect(link.announcer.sentFrames(about: [address]).answers >= 3)
      }
    }
  }

  @Test func `An inquiry without a matching interface returns an empty result`() async throws {
    try await AnnouncerLink.with { link in
      let testimony = await link.announcer.inquire(
        LinkQuestion(
          addresses: [try address("10.98.0.150")], ports: [80], interfaces: .named(["eth9"])))
      #expect(testimony == LinkTestimony())
    }
  }
}
