import Foundation
import KubernetesAPI
import Testing

/// Measures the effect of speaker restarts on a three-node cluster with default settings.
extension SharedLabTests {
  @Suite(.enabled(if: Benchmark.isRunning)) struct RestartBenchmarks {
    /// The number of rounds, which `hack/bench restarts` sets.
    private static let rounds =
      ProcessInfo.processInfo.environment["METALLB_TEST_ROUNDS"].flatMap { Int($0) } ?? 1

    @Test(.timeLimit(.minutes(5 + 3 * rounds)), arguments: Implementation.available)
    func `Restarting all speakers and crashing each speaker breaks no connection`(
      implementation: Implementation
    ) async throws {
      try await Shell.withInstallation(manifest: implementation.manifest) { shell in
        try await shell.runQuickStart()
        let address = try await shell.announceToRouter()
        for _ in 0..<Self.rounds {
          try await measureRestarts(implementation, shell, routedAddress: address)
        }
      }
    }

    private func measureRestarts(
      _ implementation: Implementation, _ shell: Shell, routedAddress address: String
    ) async throws {
      var layer2 = JSONValue.null
      let routed = try await shell.withLoad(on: address, usesSlowStreams: true) {
        layer2 = try await shell.withLoad(on: "${ADDRESSES%%-*}") {
          try await shell(
            """
            sleep 2
            kubectl -n metallb-system rollout restart daemonset/speaker
            kubectl -n metallb-system rollout status daemonset/speaker --timeout=3m
            speakers='kubectl -n metallb-system get pods -l component=speaker'
            for id in $($speakers -o jsonpath='{.items[*].status.containerStatuses[0].containerID}'); do
              kill -9 $(grep -l "${id##*/}" /proc/[0-9]*/cgroup | cut -d/ -f3)
              until $speakers -o jsonpath='{.items[*].status.containerStatuses[0].containerID}' |
                grep -qv "$id"; do sleep 0.1; done
              kubectl -n metallb-system rollout status daemonset/speaker --timeout=1m
            done
            sleep 2
            """)
        }
      }
      for (way, counts) in [("layer 2", layer2), ("BGP", routed)] {
        // `hack/bench restarts` reports this line.
        print(
          "result: speakers restarted, and each was killed; \(implementation), \(way): \(counts.jsonText)"
        )
        #expect(counts["streams"] == 200)
        guard implementation == .ours else { continue }
        #expect(counts["broken"] == 0, "\(way)")
        #expect(counts["failed"] == 0, "\(way)")
      }
    }
  }
}
