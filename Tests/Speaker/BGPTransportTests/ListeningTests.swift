import BGP
import BGPTransport
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests how the speaker shares the BGP port and the session lock with other processes on the node.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct ListeningTests {
  private static let prefix = "203.0.113.1/32"

  /// Returns the node's listening TCP ports and MetalLB's abstract socket names.
  private func socketsInUse(on link: RouterLink) async throws -> String {
    try await link.node.run("ss", "-Hltn")
      + link.node.run("sh", "-c", "grep -o '@metallb.*' /proc/net/unix || true")
  }

  @Test func `Interfaces are monitored only while a peer needs it`() async throws {
    try await RouterLink.with { link in
      let numbered = try RouterLink.peerSettings(for: Router(implementation: .bird))
      var unnumbered = numbered
      unnumbered.endpoint = .interface("eth0")
      // The interface watcher has two sockets, and router discovery has one.
      let steps = [([], 0), ([numbered], 2), ([unnumbered], 3), ([], 0), ([unnumbered], 3)]
      try await link.runSpeaker([]) { speaker in
        for (peers, count) in steps {
          speaker.setPeers(peers)
          try await TestProcess.waitUntil("\(count) route sockets") {
            // The fourth column lists the multicast groups: links, IPv4 addresses and IPv6 addresses.
            try await link.node.run("awk", "$4 == \"00000111\"", "/proc/net/netlink")
              .split(separator: "\n").count == count
          }
        }
      }
    }
  }

  @Test func `The port and the lock are held only while a peer needs them`() async throws {
    try await RouterLink.with { link in
      let outgoing = try RouterLink.peerSettings(for: Router(implementation: .bird))
      var accepted = outgoing
      accepted.acceptsConnections = true
      try await link.runSpeaker([]) { [accepted] speaker in
        speaker.setPeers([outgoing])
        try await speaker.waitForPeer("an attempt") { $0.lastFailure == .notConnected(.refused) }
        #expect(try await socketsInUse(on: link) == "@metallb-bgp\n")
        speaker.setPeers([accepted])
        try await TestProcess.waitUntil("a listener") {
          try await socketsInUse(on: link).contains(":179 ")
        }
        speaker.setPeers([outgoing])
        try await TestProcess.waitUntil("no listener") {
          try await socketsInUse(on: link) == "@metallb-bgp\n"
        }
        speaker.setPeers([])
        try await TestProcess.waitUntil("nothing") { try await socketsInUse(on: link).isEmpty }
        speaker.setPeers([outgoing])
        try await speaker.waitForPeer("another attempt") {
          $0.lastFailure == .notConnected(.refused)
        }
      }
    }
  }

  /// Calico runs BIRD on every node. If BIRD finds the port in use, it continues without listening.
  @Test func `A routing daemon on the node never loses its port`() async throws {
    try await RouterLink.with { link in
      let daemon = Router(
        implementation: .bird, asNumber: 64600, neighborAddress: "10.99.0.2", address: "10.99.0.1")
      let hasPort = { @Sendable in
        try await link.node.run("ss", "-Hltnp").contains("\"bird\"")
      }
      var settings = try RouterLink.peerSettings(for: Router(implementation: .frr))
      settings.acceptsConnections = true
      try await link.runSpeaker([]) { [settings] speaker in
        try await daemon.run(in: link.node) {
          try await TestProcess.waitUntil("BIRD listens") { try await hasPort() }
          speaker.setPeers([settings])
          try await speaker.waitForPeer("the reason") {
            $0.listenError == .portInUse(179)
          }
        }
        for _ in 0..<5 {
          try await daemon.run(in: link.node) {
            try await TestProcess.waitUntil("BIRD listens again") { try await hasPort() }
          }
        }
      }
    }
  }

  @Test(arguments: [Router.Implementation.bird, .frr])
  func `Exactly one session is established when the router also initiates connections`(
    implementation: Router.Implementation
  ) async throws {
    let router = Router(implementation: implementation)
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        var settings = try RouterLink.peerSettings(for: router)
        settings.acceptsConnections = true
        for round in 0..<3 {
          try await link.runSpeaker([settings], routes: [try RouterLink.route(Self.prefix)]) {
            speaker in
            try await router.waitForRoute(Self.prefix, in: link.router)
            try await TestProcess.waitUntil("a connection collision to be resolved") {
              try await link.routerConnectionCount() == 1
            }
            try await link.waitUntilRouterCatchesUp(
              with: speaker, marker: "203.0.113.\(10 + round)/32")
            #expect(speaker.peers.map(\.state) == [.established])
            #expect(speaker.peers.map(\.sessionCount) == [1])
            await speaker.shutDown(.withdraw, within: .seconds(2))
          }
        }
      }
    }
  }
}
