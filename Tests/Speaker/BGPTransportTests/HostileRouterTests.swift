import BGP
import BGPTransport
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests that misbehaving routers do not affect a well-behaved router.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(2)))
struct HostileRouterTests {
  /// Two routers on separate ports. One stops reading once its session is up, and the other announces routes endlessly.
  private static let script = """
    import socket, struct, threading, time

    def message(kind, body):
        return b"\\xff" * 16 + struct.pack("!HB", 19 + len(body), kind) + body

    def session(port):
        server = socket.socket()
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        server.bind(("10.99.0.2", port))
        server.listen()
        while True:
            peer, _ = server.accept()
            parameters = bytes([2, 6, 1, 4, 0, 1, 0, 1])
            open = struct.pack("!BHH4sB", 4, 64513, 90, bytes([10, 99, 0, port % 256]), len(parameters))
            peer.sendall(message(1, open + parameters) + message(4, b""))
            peer.recv(19)
            yield peer

    def mute():
        for peer in session(1179):
            while True:
                time.sleep(2)
                peer.sendall(message(4, b""))

    def flood():
        for peer in session(1180):
            threading.Thread(target=lambda: [None for _ in iter(lambda: peer.recv(65536), b"")], daemon=True).start()
            attributes = bytes([0x40, 1, 1, 0, 0x40, 2, 4, 2, 1, 0xfc, 1, 0x40, 3, 4, 10, 99, 0, 2])
            number = 0
            try:
                while True:
                    prefixes = b"".join(bytes([24]) + struct.pack("!I", (number + i) % 60000 << 8)[:3] for i in range(500))
                    peer.sendall(message(2, bytes(2) + struct.pack("!H", len(attributes)) + attributes + prefixes))
                    number += 500
            except OSError:
                pass

    threading.Thread(target=mute, daemon=True).start()
    flood()
    """

  @Test func `A stalled router and a flooding router do not delay other routers`() async throws {
    let good = Router(implementation: .bird, holdTime: 30)
    try await RouterLink.with { link in
      let bad = ["ip", "netns", "exec", link.router.name, "python3", "-c", Self.script]
      try await TestProcess.run(bad) {
        try await good.run(in: link.router) {
          let settings = try RouterLink.peerSettings(for: good)
          let ports: [(String, UInt16)] = [("router", 179), ("mute", 1179), ("flood", 1180)]
          let peers = ports.map { name, port in
            var peer = settings
            (peer.name, peer.port) = (name, port)
            return peer
          }
          let many = try (0..<20_000).map {
            try RouterLink.route("10.\($0 >> 16).\($0 >> 8 & 255).\($0 & 255)/32")
          }
          try await link.runSpeaker(peers, routes: many) { speaker in
            try await TestProcess.waitUntil("all sessions", within: .seconds(40)) {
              speaker.peers.count { $0.state == .established } == 3
            }
            // Changing all routes repeatedly fills the buffers toward the router that does not read.
            for round in 1...10 {
              let attributes = AnnouncementAttributes(communities: [.standard(64512, UInt16(round))]
              )
              speaker.setRoutes(
                many.map { RouteAnnouncement(prefix: $0.prefix, attributes: attributes) },
                of: RouterLink.service)
            }
            speaker.setRoutes(
              [try RouterLink.route("203.0.113.1/32")],
              of: RouteSource(namespace: "default", name: "new"))
            try await good.waitForRoute("203.0.113.1/32", in: link.router)
            let states = Dictionary(uniqueKeysWithValues: speaker.peers.map { ($0.name, $0) })
            #expect(states["router"]?.state == .established)
            #expect(states["router"]?.sessionCount == 1, "\(speaker.peers)")
            #expect(states["flood"]?.sessionCount == 1)
          }
        }
      }
    }
  }
}
