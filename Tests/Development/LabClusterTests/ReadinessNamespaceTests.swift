import LabCluster
import NetworkAddresses
import NetworkLab
import TestEnvironment
import Testing

/// Waits for a server on a real lab network. A plain TCP listener on the node stands in for the API server.
@Suite(
  .enabled(
    if: TestEnvironment.allowsServers && LabRequirements.unmetRequirement() == nil,
    "\(TestEnvironment.skipReason)"),
  .timeLimit(.minutes(3)))
struct ReadinessNamespaceTests {
  private struct NotReady: Error {}

  private func withListener(
    _ body: (ClusterNetwork, LabNamespace, IPAddress) async throws -> Void
  ) async throws {
    try await withLab { lab in
      let network = try await ClusterNetwork.build(in: lab, nodes: 1)
      let node = try #require(network.topology.nodes.first)
      let namespace = try #require(network.nodes[node.name])
      // The child keeps the socket open until the lab is removed.
      try await namespace.run([
        "python3", "-c",
        """
        import os, signal, socket
        listener = socket.create_server(("", 6443))
        if os.fork() == 0:
            os.closerange(0, 3)
            signal.pause()
        """,
      ])
      try await body(network, namespace, node.address.address)
    }
  }

  @Test func `A server that starts right after a failed check is not reported as blocked`()
    async throws
  {
    try await withListener { network, _, address in
      var checks = 0
      try await network.waitForAPIServer(
        at: address, port: 6443, diagnosisDelay: .zero, timeout: .seconds(120)
      ) {
        checks += 1
        if checks == 1 { throw NotReady() }
      }
      #expect(checks == 2)
    }
  }

  @Test func `A server that only the lab can reach is reported as blocked`() async throws {
    try await withListener { network, server, address in
      try await server.nft(
        """
        table ip firewall {
          chain input {
            type filter hook input priority 0
            ip saddr \(network.topology.machine.address) tcp dport 6443 reject with tcp reset
          }
        }

        """)
      await #expect(throws: ClusterRequirementError.blockedByFirewall("\(address)")) {
        try await network.waitForAPIServer(
          at: address, port: 6443, diagnosisDelay: .zero, timeout: .zero
        ) { throw NotReady() }
      }
    }
  }
}
