import BGP
import BGPTransport
import NamespaceTesting
import NetworkAddresses
import Testing

/// The node resources that the speaker uses and that other processes may also need.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(3)))
struct ListeningTests {
  private static let prefix = "203.0.113.1/32"

  /// Returns the node's listening TCP ports and MetalLB's abstract socket names.
  private func taken(on link: RouterLink) async throws -> String {
    try await link.node.run("ss", "-Hltn")
      + link.node.run("sh", "-c", "grep -o '@metallb.*' /proc/net/unix || true")
  }

  @Test func `The port and the lock are held only while a peer needs them`() async throws {
    try await RouterLink.with { link in
      let dialled = try RouterLink.settings(Router(program: .bird))
      var accepted = dialled
      accepted.acceptsConnections = true
      try await link.speak([]) { [accepted] speaker in
        speaker.setPeers([dialled])
        try await speaker.awaitPeer("an attempt") { $0.lastFailure == .notConnected(.refused) }
        #expect(try await taken(on: link) == "@metallb-bgp\n")
        speaker.setPeers([accepted])
        try await TestProcess.until("a listener") {
          try await taken(on: link).contains(":179 ")
        }
        speaker.setPeers([dialled])
        try await TestProcess.until("no listener") {
          try await taken(on: link) == "@metallb-bgp\n"
        }
        speaker.setPeers([])
        try await TestProcess.until("nothing") { try await taken(on: link).isEmpty }
        speaker.setPeers([dialled])
        try await speaker.awaitPeer("another attempt") {
          $0.lastFailure == .notConnected(.refused)
        }
      }
    }
  }

  /// Calico runs BIRD like this on every node. If BIRD finds the port in use, it continues without listening.
  @Test func `A routing daemon on the node never loses its port`() async throws {
    try await RouterLink.with { link in
      let daemon = Router(program: .bird, asNumber: 64600, peer: "10.99.0.2", address: "10.99.0.1")
      let hasPort = { @Sendable in
        try await link.node.run("ss", "-Hltnp").contains("\"bird\"")
      }
      var settings = try RouterLink.settings(Router(program: .frr))
      settings.acceptsConnections = true
      try await link.speak([]) { [settings] speaker in
        try await daemon.run(in: link.node) {
          try await TestProcess.until("BIRD listens") { try await hasPort() }
          speaker.setPeers([settings])
          try await speaker.awaitPeer("the reason") {
            $0.listeningProblem?.contains("TCP port 179") == true
          }
        }
        for _ in 0..<5 {
          try await daemon.run(in: link.node) {
            try await TestProcess.until("BIRD listens again") { try await hasPort() }
          }
        }
      }
    }
  }

  @Test(arguments: [Router.Program.bird, .frr])
  func `Only one session results when the router also initiates connections`(
    program: Router.Program
  ) async throws {
    let router = Router(program: program)
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        var settings = try RouterLink.settings(router)
        settings.acceptsConnections = true
        for round in 0..<3 {
          try await link.speak([settings], routes: [try RouterLink.route(Self.prefix)]) { speaker in
            try await router.awaitRoute(Self.prefix, in: link.router)
            try await TestProcess.until("a connection collision to be resolved") {
              try await link.routerConnectionCount() == 1
            }
            try await link.flush(speaker, marker: "203.0.113.\(10 + round)/32")
            #expect(speaker.peers.map(\.state) == [.established])
            #expect(speaker.peers.map(\.sessionCount) == [1])
            await speaker.end(.goodbye, within: .seconds(2))
          }
        }
      }
    }
  }
}
