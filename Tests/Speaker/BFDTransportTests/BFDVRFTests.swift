import BFD
import BFDTransport
import NamespaceTesting
import Testing

/// Tests sessions with peers in one of the node's VRFs, each of which has its own routing table.
@Suite(.tags(.namespaces), .needsNamespaces, .needsVRFs, .timeLimit(.minutes(2)))
struct BFDVRFTests {
  @Test func `Peers in a VRF work alongside peers outside it`() async throws {
    try await BFDLink.with { link in
      try await link.node.addVRF("red")
      try await TestNamespace.connect(
        (link.node, "a1", "02:00:00:00:00:03"), (link.router, "b1", "02:00:00:00:00:04"))
      try await link.node.ip("link", "set", "a1", "master", "red")
      try await link.node.ip("addr", "add", "198.51.100.1/24", "dev", "a1")
      try await link.router.ip("addr", "add", "198.51.100.2/24", "dev", "b1")
      var inside = try session("198.51.100.2")
      inside.key.vrf = "red"
      let far = [try session("192.0.2.1"), try session("198.51.100.1")]
      try await RunningBFDDaemon.with(in: link.node, [try session(), inside]) { node in
        try await RunningBFDDaemon.with(in: link.router, far) { _ in
          try await node.waitUntil("both") { $0.map(\.state) == [.up, .up] }
        }
      }
    }
  }
}
