import Foundation
import Layer2
import Layer2Transport
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests coexistence with keepalived, both on another host and on the node itself.
@Suite(
  .tags(.namespaces), .needsNamespaces,
  .enabled(if: TestProcess.isInstalled("keepalived"), "needs keepalived, which hack/test installs"),
  .timeLimit(.minutes(3)))
struct KeepalivedNamespaceTests {
  private static let virtualMAC = "00:00:5e:00:01:33"

  /// Runs keepalived with `use_vmac`, which creates the interface `vrrp.51`.
  private static func withKeepalived(
    in namespace: TestNamespace, on interface: String, priority: Int, addresses: [String],
    _ body: @escaping @Sendable () async throws -> Void
  ) async throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: namespace.name)
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let path = directory.path
    try """
    vrrp_instance test {
      interface \(interface)
      version 3
      advert_int 0.2
      virtual_router_id 51
      priority \(priority)
      use_vmac
      virtual_ipaddress {
    \(addresses.map { "    \($0)/32" }.joined(separator: "\n"))
      }
    }

    """.write(toFile: "\(path)/keepalived.conf", atomically: true, encoding: .utf8)
    // The VRRP process exits when its parent is killed.
    try await TestProcess.run(
      [
        "ip", "netns", "exec", namespace.name, "keepalived", "--dont-fork", "--log-console",
        "--no-syslog", "--vrrp", "--use-file", "\(path)/keepalived.conf", "--pid",
        "\(path)/main.pid", "--vrrp_pid", "\(path)/vrrp.pid",
      ], while: body)
  }

  private static func waitUntilMaster(_ namespace: TestNamespace, of address: String) async throws {
    try await TestProcess.waitUntil("keepalived to add \(address)") {
      try await namespace.ip("addr", "show", "dev", "vrrp.51").contains(address)
    }
  }

  @Test func `A VRRP router with many addresses keeps all of them`() async throws {
    let addresses = (150...157).map { "10.98.0.\($0)" }
    try await Layer2Link.with { link in
      try await link.node.ip("addr", "add", "10.98.0.13/24", "dev", "eth0")
      try await Self.withKeepalived(in: link.client, on: "c0", priority: 200, addresses: addresses)
      {
        try await Self.waitUntilMaster(link.client, of: "10.98.0.157")
        for text in addresses {
          link.daemon.announce(
            try address(text), interfaces: .all, options: .init(probesFirst: true))
        }
        var taken: Set<String> = []
        while taken.count < addresses.count {
          let report = await link.nextEvent()
          guard case .claimed(let claim) = report else {
            Issue.record("unexpected report: \(String(describing: report))")
            return
          }
          #expect(claim.stage == .probing)
          #expect("\(claim.macAddress)" == Self.virtualMAC)
          taken.insert("\(claim.address)")
        }
      }
    }
  }

  @Test func `An address that keepalived adds to the node is reported`() async throws {
    try await Layer2Link.with { link in
      try await link.node.ip("addr", "add", "10.98.0.13/24", "dev", "eth0")
      try await link.node.ip("link", "add", "kube-ipvs0", "type", "bridge")
      try await link.node.ip("addr", "add", "10.98.0.150/32", "dev", "kube-ipvs0")
      let virtual = try address("10.98.0.200")
      try await Self.withKeepalived(
        in: link.node, on: "eth0", priority: 200, addresses: ["\(virtual)"]
      ) {
        try await link.waitForInterface("eth0") { _ in
          link.daemon.kernelAddresses.configuredAddresses.contains(virtual)
        }
        #expect(
          link.daemon.kernelAddresses.configuredAddresses == [try address("10.98.0.13"), virtual])
      }
    }
  }

  @Test func `A backup router's VRRP interface is used only if it is selected by name`()
    async throws
  {
    let virtual = ["10.98.0.200"]
    try await Layer2Link.with(rounds: 1) { link in
      try await link.node.ip("addr", "add", "10.98.0.13/24", "dev", "eth0")
      try await Self.withKeepalived(in: link.client, on: "c0", priority: 200, addresses: virtual) {
        try await Self.waitUntilMaster(link.client, of: "10.98.0.200")
        try await Self.withKeepalived(in: link.node, on: "eth0", priority: 1, addresses: virtual) {
          try await link.waitForInterface("vrrp.51") { $0?.hasCarrier == true }
          // Broadcasts from the VRRP MAC address are delivered to the master's VRRP interface.
          try await link.capture(EthernetHeader.arp, on: "vrrp.51") { frames in
            link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
            link.daemon.announce(try address("10.98.0.151"), interfaces: .named(["vrrp.51"]))
            // Gratuitous frames are sent in order, so if 10.98.0.150 were announced on this interface, its frame would
            // arrive first.
            let first = await frames.stream.first {
              MACAddress(bytes: $0[6..<12]) == MACAddress(Self.virtualMAC) && $0[31] != 200
            }
            #expect(first?[28..<32] == [10, 98, 0, 151])
          }
        }
      }
    }
  }
}
