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
      "staggered_start", "unadvertised_pool", "pool_returns_first", "speaker_interrupted",
      "gossip_rejected", "late_interface", "other_family", "speaker_restarts",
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
            for scenario in group { try await shell.runDisruption(scenario, implementation) }
          }
        }
      }
    }
  }
}

extension Shell {
  /// Runs a scenario of `disruptions.py` after the quick start, and records its measurements.
  func runDisruption(_ scenario: String, _ implementation: Implementation) async throws {
    let options = Benchmark.isRunning ? "--check-alerts" : ""
    let report = try await output(
      "nsenter --net=$CLIENT Tests/EndToEndTests/disruptions.py \(options) \(scenario)")
    try #require(!report.isEmpty)
    for fields in report.split(separator: "\n").map({ $0.split(separator: "\t") }) {
      let value = try #require(Double(fields[1]))
      let goal = try #require(Double(fields[2]))
      switch implementation {
      case .ours: Benchmark.record(String(fields[0]), value, atMost: goal)
      case .upstream: print("result: \(fields[0]): \(value) (upstream)")
      }
    }
  }
}
