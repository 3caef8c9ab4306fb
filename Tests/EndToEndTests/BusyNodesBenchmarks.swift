import Foundation
import KubernetesAPI
import Testing

/// Benchmarks in which Pods saturate the CPU alongside speakers with default settings.
extension SharedLabTests {
  @Suite(.enabled(if: Benchmark.isRunning)) struct BusyNodesBenchmarks {
    /// How long the load runs. `hack/bench busy` sets it in minutes.
    private static let loadDuration =
      ProcessInfo.processInfo.environment["METALLB_TEST_BUSY_MINUTES"].flatMap { Int($0) }
      .map { Duration.seconds(60 * $0) } ?? .seconds(10)

    /// The maximum duration of one round of client load. Shell commands time out after four minutes.
    private static let maximumRoundDuration = Duration.seconds(120)

    /// Substrings of the messages that a speaker logs when it declares a peer dead or changes its announcements.
    private static let disruptionMessages = [
      "member is dead", "considered dead", "did not return", "speaker is down", "inspect ARP",
      "service withdrawn",
      "service announced",
    ]

    @Test(.timeLimit(.minutes(8 + Int(loadDuration.components.seconds) / 50)))
    func `With four busy loops on each node, no address moves and no node is declared dead`()
      async throws
    {
      try await Shell.withInstallation { shell in
        try await shell.runQuickStart()
        let start = try await shell.output(
          """
          set -e
          kubectl create deployment busy --image lab/echo:1 --replicas 0 >&2
          kubectl patch deployment busy -p '\(Self.busyLoopPatch)' >&2
          printf $(date -u +%FT%TZ -d '+1 second')
          sleep 1
          kubectl scale deployment busy --replicas 3 >&2
          kubectl rollout status deployment busy --timeout=2m >&2
          """)
        let end = ContinuousClock.now + Self.loadDuration
        var (fetches, failed, broken): (Int64, Int64, Int64) = (0, 0, 0)
        while case let rest = end - .now, rest > .zero {
          let counts = try await shell.withLoad(on: "${ADDRESSES%%-*}", usesSlowStreams: true) {
            try await shell("sleep \(min(rest, Self.maximumRoundDuration).components.seconds + 1)")
          }
          fetches += counts["fetches"]?.integerValue ?? 0
          failed += counts["failed"]?.integerValue ?? 0
          broken += counts["broken"]?.integerValue ?? 0
        }
        let log = try await shell.output(
          "kubectl -n metallb-system logs -l component=speaker --tail=-1 --prefix --since-time=\(start)"
        )
        let changes = log.split(separator: "\n").filter { line in
          Self.disruptionMessages.contains { line.contains($0) }
        }
        // `hack/bench busy` reports this line.
        print(
          "result: busy nodes for \(Self.loadDuration): \(changes.count) deaths or moves,",
          "\(broken) streams broken, \(failed) of \(fetches) new connections failed")
        #expect(changes == [])
        #expect(broken == 0)
        #expect(fetches > 0)
        // A restart would have discarded part of the log, so check that no speaker restarted.
        let restarts = try await shell.output(
          "kubectl -n metallb-system get pods -l component=speaker -o jsonpath='{..restartCount}'")
        #expect(restarts == "0 0 0")
      }
    }

    /// A Deployment patch that runs four busy loops in one Pod per node, using the host's BusyBox. Each loop requests
    /// as much CPU as a speaker does.
    private static let busyLoopPatch = """
      {"spec": {"template": {"spec": {
        "terminationGracePeriodSeconds": 0,
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
          {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "busy"}}}]}},
        "volumes": [{"name": "shell", "hostPath": {"path": "/bin/busybox"}}],
        "containers": [{
          "name": "echo", "resources": {"requests": {"cpu": "400m"}},
          "volumeMounts": [{"name": "shell", "mountPath": "/busybox"}],
          "command": ["/busybox", "sh", "-c", "for loop in 1 2 3 4; do while :; do :; done & done; wait"]}]}}}}
      """
  }
}
