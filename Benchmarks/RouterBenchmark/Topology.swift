import Foundation
import LinuxNetwork
import NamespaceTesting
import NetworkAddresses

/// A router and a node on a switch, so that the router's link stays up whatever happens to the node.
struct Topology: Sendable {
  static let nodeAddress = IPv4Address(rawValue: 0x0a63_0001)
  static let router = IPv4Address(rawValue: 0x0a63_0002)
  /// The address that the node announces.
  static let serviceAddress = IPv4Address(rawValue: 0xcb00_7101)

  private let namespaces: [TestNamespace]

  private var switchNamespace: TestNamespace { namespaces[0] }
  var router: TestNamespace { namespaces[1] }

  static func with<Result>(_ body: (Topology) async throws -> Result) async throws -> Result {
    try await TestNamespace.with(2) { namespaces in
      let topology = Topology(namespaces: namespaces)
      try await topology.switchNamespace.ip(
        "link", "add", "lan", "type", "bridge", "forward_delay", "0")
      try await topology.switchNamespace.ip("link", "set", "lan", "up")
      try await topology.attach(topology.router, address: Self.router, port: "router")
      return try await body(topology)
    }
  }

  private func attach(
    _ namespace: TestNamespace, address: IPv4Address, port: String
  ) async throws {
    let mac = "02:00:00:00:00:0\(port == "node" ? 1 : 2)"
    try await namespace.ip(
      "link", "add", "eth0", "address", mac, "type", "veth", "peer", "name", port, "netns",
      switchNamespace.name)
    try await namespace.ip("address", "add", "\(address)/24", "dev", "eth0")
    try await switchNamespace.ip("link", "set", port, "master", "lan", "up")
    try await namespace.ip("link", "set", "eth0", "up")
    try await namespace.waitForCarrier("eth0")
  }

  /// Runs `body` with a newly booted node. All of its state is discarded afterwards, as after a power failure.
  func withNode<Result>(_ body: (TestNamespace) async throws -> Result) async throws -> Result {
    try await TestNamespace.with { namespaces in
      try await attach(namespaces[0], address: Self.nodeAddress, port: "node")
      let result = try await body(namespaces[0])
      // Delete the link, because the namespace may outlive its deletion and would then close the connections
      // gracefully.
      _ = try? await switchNamespace.ip("link", "delete", "node")
      return result
    }
  }

  /// Disconnects a node from the network.
  func disconnect(_ node: TestNamespace) async throws {
    try await switchNamespace.ip("link", "set", "node", "down")
  }
}
