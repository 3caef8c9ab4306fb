import Layer2
import Layer2Transport
import LinuxNetwork
import MetricsTestKit
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests address conflicts. The client acts as the conflicting host by configuring or announcing the address.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct AddressConflictNamespaceTests {
  private static let clientMAC = MACAddress(Layer2Link.clientMAC)

  private func expectClaim(
    _ text: String, _ stage: AddressClaim.Stage, on link: Layer2Link, peer: String? = nil
  ) async throws {
    let expected = AddressClaim(
      address: try address(text), macAddress: try #require(Self.clientMAC),
      interface: "eth0", peer: peer, stage: stage)
    #expect(await link.nextEvent() == .claimed(expected))
  }

  @Test(arguments: [("10.98.0.150", 24), ("fd98::1000", 64)])
  func `An address in use by another host is detected before it is announced`(
    ip: String, length: Int
  ) async throws {
    try await Layer2Link.with { link in
      try await link.client.ip("addr", "add", "\(ip)/\(length)", "dev", "c0", "nodad")
      link.daemon.announce(
        try address(ip), interfaces: .all, options: .init(probesFirst: true))
      try await expectClaim(ip, .probing, on: link)
    }
  }

  @Test(arguments: [("10.98.0.150", 24), ("fd98::1000", 64)])
  func `An address is announced once the other host releases it`(ip: String, length: Int)
    async throws
  {
    try await Layer2Link.with { link in
      try await link.client.ip("addr", "add", "\(ip)/\(length)", "dev", "c0", "nodad")
      link.daemon.announce(
        try address(ip), interfaces: .all, options: .init(probesFirst: true))
      try await expectClaim(ip, .probing, on: link)
      try await link.client.ip("addr", "del", "\(ip)/\(length)", "dev", "c0")
      #expect(await link.nextEvent() == .announcedAfterProbing(try address(ip)))
    }
  }

  @Test(arguments: [
    // Linux's proxy ARP replies to ordinary requests, but not to probes.
    "for setting in forwarding proxy_arp_pvlan; do echo 1 > /proc/sys/net/ipv4/conf/c0/$setting; done",
    // With a local route, the kernel also replies to probes, as some firewalls do.
    "ip route add local 10.98.0.0/24 dev lo table local",
  ])
  func `A router that replies for the whole subnet does not block an address`(
    setup: String
  ) async throws {
    try await Layer2Link.with { link in
      try await link.node.ip("addr", "add", "10.98.0.13/24", "dev", "eth0")
      try await link.waitForInterface("eth0") { $0?.ipv4Subnets.isEmpty == false }
      try await link.client.run(
        "sh", "-c", "echo 0 > /proc/sys/net/ipv4/neigh/c0/proxy_delay; \(setup)")
      link.daemon.announce(
        try address("10.98.0.150"), interfaces: .all, options: .init(probesFirst: true))
      #expect(await link.nextEvent() == .announcedAfterProbing(try address("10.98.0.150")))
    }
  }

  @Test func `An unused address is announced after three probes`() async throws {
    try await Layer2Link.with(rounds: 1) { link in
      try await link.capture(EthernetHeader.arp) { frames in
        link.daemon.announce(
          try address("10.98.0.150"), interfaces: .all, options: .init(probesFirst: true))
        for _ in 0..<3 {
          // A probe has the sender address 0.0.0.0 and targets the announced address.
          let frame = try #require(await frames.next())
          #expect(frame[28..<32] == [0, 0, 0, 0])
          #expect(frame[38..<42] == [10, 98, 0, 150])
        }
        #expect(await frames.next()?[28..<32] == [10, 98, 0, 150])
      }
      #expect(await link.nextEvent() == .announcedAfterProbing(try address("10.98.0.150")))
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      #expect(found.contains("Received 1 response(s)"))
    }
  }

  @Test func `A host that takes an announced IPv4 address is detected`() async throws {
    try await Layer2Link.with { link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      try await link.client.ip("addr", "add", "10.98.0.150/24", "dev", "c0")
      try await link.client.run("arping", "-U", "-c", "1", "-I", "c0", "10.98.0.150")
      try await expectClaim("10.98.0.150", .announcing, on: link)
    }
  }

  @Test func `A host that takes an announced IPv6 address and skips DAD is detected`() async throws
  {
    try await Layer2Link.with { link in
      link.daemon.announce(try address("fd98::1000"), interfaces: .all)
      // Make the kernel send unsolicited advertisements for its addresses.
      try await link.client.run("sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/c0/ndisc_notify")
      try await link.client.ip("addr", "add", "fd98::1000/64", "dev", "c0", "nodad")
      try await link.client.ip("link", "set", "c0", "address", "02:00:00:00:00:65")
      let report = await link.nextEvent()
      guard case .claimed(let claim) = report else {
        Issue.record("\(String(describing: report))")
        return
      }
      #expect(claim.address == (try address("fd98::1000")))
      #expect(claim.stage == .announcing)
    }
  }

  @Test func `The kernel's DAD probe gets a reply for an announced IPv6 address`() async throws {
    try await Layer2Link.with(rounds: 0) { link in
      link.daemon.announce(try address("fd98::1000"), interfaces: .all)
      try await link.client.run("sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/c0/accept_dad")
      try await link.capture(EthernetHeader.ipv6) { frames in
        try await link.client.ip("addr", "add", "fd98::1000/64", "dev", "c0")
        let answer = try #require(await frames.nextAdvertisement(for: "fd98::1000"))
        #expect(!answer.isSolicited && answer.destination == .allNodes)
      }
    }
  }

  @Test func `The troubleshooting guide's IPv6 test shows the node's MAC address`() async throws {
    try await Layer2Link.with(rounds: 0) { link in
      link.daemon.announce(try address("fd98::1000"), interfaces: .all)
      try await link.capture(EthernetHeader.ipv6) { frames in
        try await link.client.ip("neighbor", "flush", "to", "fd98::1000")
        // Nothing replies to the ping itself.
        try await link.client.run("sh", "-c", "! ping -c 1 -W 1 fd98::1000")
        let answer = try #require(await frames.nextAdvertisement(for: "fd98::1000"))
        #expect(answer.isSolicited && answer.isOverride)
        #expect(answer.targetLinkLayerAddress == MACAddress(Layer2Link.nodeMAC))
      }
      let entry = try await link.client.ip("neighbor", "show", "to", "fd98::1000")
      #expect(entry.contains("lladdr \(Layer2Link.nodeMAC)"))
    }
  }

  @Test func `A claim names the peer if the kernel's neighbor table identifies it`() async throws {
    try await Layer2Link.with { link in
      try await link.node.ip(
        "neigh", "replace", "10.98.0.100", "lladdr", Layer2Link.clientMAC, "dev", "eth0")
      link.daemon.setPeers(Layer2Peers(addresses: [try address("10.98.0.100"): "node2"]))
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      try await link.client.ip("addr", "add", "10.98.0.150/24", "dev", "c0")
      try await link.client.run("arping", "-U", "-c", "1", "-I", "c0", "10.98.0.150")
      try await expectClaim("10.98.0.150", .announcing, on: link, peer: "node2")
    }
  }

  @Test func `A claim names the peer that published the MAC address`() async throws {
    try await Layer2Link.with { link in
      link.daemon.setPeers(
        Layer2Peers(macAddresses: [try #require(Self.clientMAC): "node2"]))
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      try await link.client.ip("addr", "add", "10.98.0.150/24", "dev", "c0")
      try await link.client.run("arping", "-U", "-c", "1", "-I", "c0", "10.98.0.150")
      try await expectClaim("10.98.0.150", .announcing, on: link, peer: "node2")
    }
  }

  @Test func `A transfer completes when another host announces the address`() async throws {
    try await Layer2Link.with { link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      link.daemon.perform(.transfer(try address("10.98.0.150"), within: .seconds(60)))
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      #expect(found.contains("Received 1 response(s)"))
      try await link.client.ip("addr", "add", "10.98.0.150/24", "dev", "c0")
      try await link.client.run("arping", "-U", "-c", "1", "-I", "c0", "10.98.0.150")
      #expect(
        await link.nextEvent()
          == .transferred(try address("10.98.0.150"), to: Self.clientMAC))
    }
  }

  @Test func `The daemon survives a flood and still replies to other hosts`() async throws {
    var limit = ReplyRateLimit()
    // Set the limit low enough that the flood exceeds it even on a heavily loaded machine.
    (limit.repliesPerSecond, limit.burst) = (100, 1_000)
    try await Layer2Link.with(rounds: 0, configure: { [limit] in $0.requesterLimit = limit }) {
      link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      let flooded = IPv4Address(rawValue: 0x0a62_0096)
      let replyCount = try await NetworkThread.run(
        name: "flood", in: link.client.networkNamespace
      ) {
        try ARPClient(interface: "c0").sendRequests(
          for: Array(repeating: flooded, count: 20_000), maxInFlight: 512)
      }
      #expect(replyCount >= 1_000)
      #expect(
        try link.metrics.expectCounter(
          "metallb_layer2_frames_ignored_total", [("reason", "rateLimited")]
        ).totalValue > 0)
      try await link.client.ip("link", "set", "c0", "address", "02:00:00:00:00:66")
      let found = try await link.client.run("arping", "-f", "-w", "20", "-I", "c0", "10.98.0.150")
      #expect(found.contains("Received 1 response(s)"))
    }
  }

  @Test func `The default limit does not throttle a fast client`() async throws {
    try await Layer2Link.with(rounds: 0) { link in
      link.daemon.announce(try address("10.98.0.150"), interfaces: .all)
      let target = IPv4Address(rawValue: 0x0a62_0096)
      let replyCount = try await NetworkThread.run(name: "asker", in: link.client.networkNamespace)
      {
        try ARPClient(interface: "c0").sendRequests(
          for: Array(repeating: target, count: 60_000), maxInFlight: 64)
      }
      #expect(replyCount > 0)
      #expect(throws: (any Error).self) {
        try link.metrics.expectCounter(
          "metallb_layer2_frames_ignored_total", [("reason", "rateLimited")])
      }
    }
  }

  @Test func `The daemon survives interfaces being removed while it sends`() async throws {
    try await Layer2Link.with { link in
      for number in 0..<20 as Range<UInt32> {
        link.daemon.announce(
          .v4(IPv4Address(rawValue: 0x0a63_0000 + number)), interfaces: .all,
          options: .init(refreshInterval: .milliseconds(20)))
      }
      for _ in 0..<10 {
        try await link.node.ip("link", "add", "eth1", "type", "veth", "peer", "name", "p1")
        try await link.node.ip("link", "set", "eth1", "up")
        try await link.node.ip("link", "set", "p1", "up")
        try await link.node.ip("link", "del", "eth1")
      }
      let found = try await link.client.run(
        "arping", "-f", "-w", "20", "-I", "c0", "10.99.0.7")
      #expect(found.lowercased().contains(Layer2Link.nodeMAC))
    }
  }
}
