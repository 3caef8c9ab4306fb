import Testing

/// Measures the traffic loss during routine disruptions with the default settings. `disruptions.py` triggers each
/// disruption and takes the measurements.
extension SharedLabTests {
  @Suite(.enabled(if: Benchmark.isRunning)) struct DisruptionBenchmarks {
    /// The scenario without a health port comes first, because it applies only shortly after the nodes have booted.
    private static let scenarios = [
      "no_health_port", "short_outages", "partition", "crash", "containers_stop", "hang",
      "released_address", "speakers_deleted", "address_on_node", "bound_addresses",
      "pool_of_node_address", "bgp_shutdown_without_api_server", "broken_service", "slow_proxy",
      "network_unavailable", "lost_network", "restart_while_in_use", "balanced_without_api_server",
      "balanced_node_without_api_server", "endpoint_node_stops_forwarding",
      "different_interface_names", "lost_pod_routes", "shutdown_with_hung_api_server",
      "staggered_start", "unadvertised_pool", "pool_returns_first",
    ]

    @Test(.timeLimit(.minutes(60)))
    func `Traffic loss during routine disruptions stays within the targets`() async throws {
      // Switching implementations reinstalls MetalLB. If upstream is not measured, all scenarios share one
      // installation.
      let groups =
        Implementation.available.count == 1 ? [Self.scenarios] : Self.scenarios.map { [$0] }
      for group in groups {
        for implementation in Implementation.available {
          try await Shell.withInstallation(manifest: implementation.manifest) { shell in
            try await shell.runQuickStart()
            for scenario in group { try await measure(scenario, implementation, shell) }
          }
        }
      }
    }

    private func measure(_ scenario: String, _ implementation: Implementation, _ shell: Shell)
      async throws
    {
      let output = try await shell.output(
        "nsenter --net=$CLIENT Tests/EndToEndTests/disruptions.py \(scenario)")
      try #require(!output.isEmpty)
      for fields in output.split(separator: "\n").map({ $0.split(separator: "\t") }) {
        let (value, goal) = (try #require(Double(fields[1])), try #require(Double(fields[2])))
        switch implementation {
        case .ours: Benchmark.record(String(fields[0]), value, atMost: goal)
        case .upstream: print("result: \(fields[0]): \(value) (upstream)")
        }
      }
    }
  }
}
