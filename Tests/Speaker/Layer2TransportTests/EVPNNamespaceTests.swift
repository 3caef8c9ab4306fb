import FRRTesting
import Layer2
import Layer2Transport
import Logging
import MetricsTestKit
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests the daemon in an EVPN fabric of two FRR leaves with ARP and ND suppression.
///
/// ```
///  host, client ── leaf 1 ══ VXLAN ══ leaf 2 ── node
/// ```
@Suite(
  .tags(.namespaces), .needsNamespaces,
  .enabled(if: FRRTestInstance.isInstalled, "needs FRR, which hack/test installs"),
  .timeLimit(.minutes(3)))
struct EVPNNamespaceTests {
  private static let hostMAC = "02:00:00:00:00:11"
  private static let nodeMAC = "02:00:00:00:00:12"

  private struct Fabric {
    let leaves: [TestNamespace]
    let host: TestNamespace
    let client: TestNamespace
    let daemon: Layer2Daemon

    /// Adds an address to the host and waits until both leaves and the client have learned it.
    func assignToHost(_ ip: String) async throws {
      try await host.ip("addr", "add", ip, "dev", "eth0", "nodad")
      for namespace in [leaves[0], client] {
        try await TestProcess.waitUntil("a reply from \(ip)") {
          try await namespace.run("ping", "-c", "1", "-W", "1", ip).isEmpty == false
        }
      }
      try await TestProcess.waitUntil("the EVPN route for \(ip)") {
        try await leaves[1].ip("neigh", "show", ip).contains(EVPNNamespaceTests.hostMAC)
      }
    }

    func nextEvent() async -> AddressEvent? { await daemon.events.first { _ in true } }
  }

  private func withFabric(_ body: (Fabric) async throws -> Void) async throws {
    try await TestNamespace.with(5) { namespaces in
      let leaves = Array(namespaces[0..<2])
      let (host, node, client) = (namespaces[2], namespaces[3], namespaces[4])
      for namespace in namespaces {
        try await namespace.run("sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad")
      }
      try await TestNamespace.connect(
        (leaves[0], "uplink", "02:00:00:00:02:01"), (leaves[1], "uplink", "02:00:00:00:02:02"))
      for number in 1...2 {
        try await leaves[number - 1].run(
          "sh", "-ec",
          """
          echo 1 > /proc/sys/net/ipv6/conf/all/forwarding
          ip addr add 10.0.0.\(number)/24 dev uplink
          ip link add br0 address 02:00:00:00:01:0\(number) up type bridge
          ip link add vx master br0 up type vxlan id 10 dstport 4789 local 10.0.0.\(number) nolearning
          ip link set vx type bridge_slave neigh_suppress on learning off
          ip addr add 10.98.0.\(number)/24 dev br0
          ip addr add fd98::\(number)/64 dev br0
          """)
      }
      for (namespace, leaf, number) in [(host, 0, 11), (node, 1, 12), (client, 0, 21)] {
        try await TestNamespace.connect(
          (namespace, "eth0", "02:00:00:00:00:\(number)"),
          (leaves[leaf], "port\(number)", "02:00:00:00:03:\(number)"))
        try await leaves[leaf].ip("link", "set", "port\(number)", "master", "br0")
        try await namespace.ip("addr", "add", "10.98.0.\(number)/24", "dev", "eth0")
        try await namespace.ip("addr", "add", "fd98::\(number)/64", "dev", "eth0")
      }
      // Keep neighbor entries in the REACHABLE state, so that only an announcement can update them.
      for (namespace, interface) in [(leaves[0], "br0"), (client, "eth0")] {
        try await namespace.ip(
          "ntable", "change", "name", "arp_cache", "dev", interface, "base_reachable", "3600000")
        try await namespace.ip(
          "ntable", "change", "name", "ndisc_cache", "dev", interface, "base_reachable", "3600000")
      }
      var configuration = Layer2Daemon.Configuration()
      configuration.namespace = node.networkNamespace
      let daemon = try Layer2Daemon(
        configuration: configuration,
        logger: Logger(label: "layer2") { _ in SwiftLogNoOpLogHandler() },
        metricsFactory: TestMetrics())
      try await FRRTestInstance.with(in: leaves[0], listens: true) { first in
        try await FRRTestInstance.with(in: leaves[1], listens: true) { second in
          try await first.configure(Self.frrConfiguration(forLeaf: 1, peer: 2))
          try await second.configure(Self.frrConfiguration(forLeaf: 2, peer: 1))
          try await TestProcess.waitUntil("the fabric to forward frames") {
            try await node.run("ping", "-c", "1", "-W", "1", "10.98.0.11").isEmpty == false
          }
          try await withThrowingTaskGroup { group in
            group.addTask { try await daemon.run() }
            _ = await daemon.interfaceChanges.first { statuses in
              statuses.contains { $0.responderInterface?.linkLocalAddress != nil }
            }
            try await body(Fabric(leaves: leaves, host: host, client: client, daemon: daemon))
            group.cancelAll()
            try await group.waitForAll()
          }
        }
      }
    }
  }

  private static func frrConfiguration(forLeaf leaf: Int, peer: Int) -> String {
    """
    router bgp 65000
     bgp router-id 10.0.0.\(leaf)
     no bgp default ipv4-unicast
     neighbor 10.0.0.\(peer) remote-as 65000
     neighbor 10.0.0.\(peer) timers connect 1
     address-family l2vpn evpn
      neighbor 10.0.0.\(peer) activate
      advertise-all-vni

    """
  }

  @Test func `Moving an address between leaves updates the old leaf and IPv4 clients`() async throws
  {
    try await withFabric { fabric in
      let observers = [
        "10.98.0.150": [fabric.leaves[0], fabric.client], "fd98::150": [fabric.leaves[0]],
      ]
      for (ip, observers) in observers {
        try await fabric.assignToHost(ip)
        try await fabric.host.ip("addr", "flush", "dev", "eth0", "to", ip)
        fabric.daemon.announce(try address(ip), interfaces: .all)
        for observer in observers {
          try await TestProcess.waitUntil("the new owner of \(ip)") {
            try await observer.ip("neigh", "show", ip).contains(Self.nodeMAC)
          }
        }
        try await TestProcess.waitUntil("the withdrawal of the EVPN route for \(ip)") {
          try await !fabric.leaves[1].ip("neigh", "show", ip).contains(Self.hostMAC)
        }
      }
    }
  }

  @Test func `Probes detect a host on another leaf, and detect when it releases the address`()
    async throws
  {
    try await withFabric { fabric in
      // The leaves reply from their caches for the first two addresses, and have not learned the others.
      let (learned, silent) = (["10.98.0.150", "fd98::150"], ["10.98.0.160", "fd98::160"])
      for ip in learned { try await fabric.assignToHost(ip) }
      for ip in silent { try await fabric.host.ip("addr", "add", ip, "dev", "eth0", "nodad") }
      let addresses = try (learned + silent).map { try address($0) }
      let host = try #require(MACAddress(Self.hostMAC))
      func reports() async -> Set<AddressEvent?> {
        var reports: Set<AddressEvent?> = []
        for _ in addresses { reports.insert(await fabric.nextEvent()) }
        return reports
      }
      for address in addresses {
        fabric.daemon.announce(address, interfaces: .all, options: .init(probesFirst: true))
      }
      let claims: [AddressEvent?] = addresses.map {
        .claimed(
          AddressClaim(address: $0, macAddress: host, interface: "eth0", stage: .probing))
      }
      #expect(await reports() == Set(claims))
      for ip in learned + silent {
        try await fabric.host.ip("addr", "flush", "dev", "eth0", "to", ip)
      }
      let releases: [AddressEvent?] = addresses.map { .announcedAfterProbing($0) }
      #expect(await reports() == Set(releases))
    }
  }
}
