import NamespaceTesting
import NetworkAddresses
import Testing

@testable import LinuxNetwork

@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(1)))
struct RouteLookupTests {
  @Test
  func `A lookup returns the interface and whether the destination is local, on-link or routed`()
    async throws
  {
    try await TestNamespace.with(2) { namespaces in
      let (host, other) = (namespaces[0], namespaces[1])
      try await TestNamespace.connect(
        (host, "eth0", "02:00:00:00:00:01"), (other, "eth1", "02:00:00:00:00:02"))
      try await host.ip("addr", "add", "10.99.0.1/24", "dev", "eth0")
      try await host.ip("addr", "add", "fd99::1/64", "dev", "eth0", "nodad")
      try await host.ip("route", "add", "10.98.0.0/16", "via", "10.99.0.2")
      func lookUp(_ destination: String, from source: String? = nil) async throws -> RouteLookup {
        let destination = try #require(IPAddress(destination))
        let source = source.flatMap { IPAddress($0) }
        return try await NetworkThread.run(name: "lookup", in: host.networkNamespace) {
          try RouteLookup(to: destination, from: source)
        }
      }
      let index = try await NetworkThread.run(name: "index", in: host.networkNamespace) {
        NetworkInterface.index(of: "eth0")
      }
      let neighbor = try await lookUp("10.99.0.2", from: "10.99.0.1")
      #expect(neighbor.interfaceIndex == index)
      #expect(!neighbor.hasGateway)
      #expect(!neighbor.isLocal)
      let remote = try await lookUp("10.98.0.2")
      #expect(remote.interfaceIndex == index)
      #expect(remote.hasGateway)
      #expect(try await lookUp("10.99.0.1").isLocal)
      #expect(try await lookUp("fd99::2", from: "fd99::1").interfaceIndex == index)
      await #expect(throws: LinuxError.self) { try await lookUp("192.0.2.1") }
    }
  }
}
