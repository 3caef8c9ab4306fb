import LinuxNetwork
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import Layer2Transport

@Suite struct KernelAddressesTests {
  private static let target = IPv4Address(rawValue: 0xcb00_7107)

  @Test(arguments: [
    (0, "eth0", true), (0, "kube-ipvs0", true), (1, "kube-ipvs0", false), (1, "eth0", true),
    (2, "kube-ipvs0", false), (2, "eth0", true), (3, "kube-ipvs0", true), (8, "eth0", false),
  ])
  func `The kernel replies for its addresses according to arp_ignore`(
    arpIgnore: Int, holder: String, isExposed: Bool
  ) throws {
    let kernel = KernelAddresses(
      interfaceNamesByAddress: [Self.target: holder], arpIgnoreByLink: ["eth0": arpIgnore])
    #expect(
      kernel.arpExposure(of: .v4(Self.target))
        == (isExposed
          ? KernelAddresses.ARPExposure(interface: holder, link: "eth0", arpIgnore: arpIgnore)
          : nil))
    #expect(kernel.arpExposure(of: .v4(IPv4Address(rawValue: 0xcb00_7108))) == nil)
  }

  @Test func `No exposure is reported if the node has no links to announce on`() {
    let kernel = KernelAddresses(
      interfaceNamesByAddress: [Self.target: "kube-ipvs0"], arpIgnoreByLink: [:])
    #expect(kernel.arpExposure(of: .v4(Self.target)) == nil)
  }

  @Test(
    .tags(.namespaces), .needsNamespaces,
    arguments: [
      ("all", 0, true), ("all", 1, false), ("eth0", 1, false), ("br9", 1, true),
    ])
  func `Addresses and arp_ignore are read from the kernel`(
    interface: String, value: Int, isExposed: Bool
  ) async throws {
    try await TestNamespace.with(2) { namespaces in
      let (node, client) = (namespaces[0], namespaces[1])
      try await TestNamespace.connect(
        (node, "eth0", Layer2Link.nodeMAC), (client, "c0", Layer2Link.clientMAC))
      // A bridge without ports stands in for kube-ipvs0.
      try await node.ip("link", "add", "br9", "type", "bridge")
      try await node.ip("link", "set", "br9", "up")
      try await node.ip("addr", "add", "203.0.113.7/32", "dev", "br9")
      try await node.run(
        "sh", "-c", "echo \(value) > /proc/sys/net/ipv4/conf/\(interface)/arp_ignore")
      let kernel = try await NetworkThread.run(name: "reader", in: node.networkNamespace) {
        KernelAddresses(try NetworkInterface.all(), links: ["eth0"])
      }
      #expect((kernel.arpExposure(of: .v4(Self.target))?.interface == "br9") == isExposed)
      // Confirm the result against the kernel, which replies only to hosts that it has a route to.
      try await node.ip("addr", "add", "10.98.0.13/24", "dev", "eth0")
      try await client.ip("addr", "add", "10.98.0.100/24", "dev", "c0")
      let found = try await client.run(
        "sh", "-c", "arping -c 1 -w 1 -I c0 203.0.113.7 || true")
      #expect(found.contains("Received 1 response(s)") == isExposed)
    }
  }

  @Test(.tags(.namespaces), .needsNamespaces)
  func `Only the addresses that a service proxy has assigned are exposed`() async throws {
    try await TestNamespace.with { namespaces in
      let node = namespaces[0]
      for name in ["eth0", "kube-ipvs0"] {
        try await node.ip("link", "add", name, "type", "bridge")
      }
      try await node.ip("addr", "add", "203.0.113.7/32", "dev", "kube-ipvs0")
      let holders = try await NetworkThread.run(name: "reader", in: node.networkNamespace) {
        let kernel = KernelAddresses(try NetworkInterface.all(), links: ["eth0"])
        return [Self.target, IPv4Address(rawValue: 0xcb00_7108)].map {
          kernel.arpExposure(of: .v4($0))?.interface
        }
      }
      #expect(holders == ["kube-ipvs0", nil])
    }
  }
}
