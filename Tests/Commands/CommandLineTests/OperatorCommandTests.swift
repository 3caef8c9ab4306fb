import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import MetalLBAPI
import Synchronization
import Testing

/// Runs `metallb operator` as a separate process.
@Suite(.timeLimit(.minutes(3))) struct OperatorCommandTests {
  private static let leaseName = "metallb.io.metallboperator"

  /// Runs an operator process while `body` runs. Its webhook server waits for certificates that never appear, so that
  /// several operators can run on one host.
  private func withOperator(
    _ name: String, _ cluster: TestCluster, kubeconfig: String, logLevel: String = "info",
    _ body: @escaping @Sendable (RunningProcess) async throws -> Void
  ) async throws -> RunningProcess.ExitStatus {
    try await RunningProcess.run(
      [
        "operator", "--enable-leader-election", "--port", "0", "--disable-cert-rotation",
        "--cert-dir", "/nonexistent", "--log-level", logLevel, "--kubeconfig", kubeconfig,
      ],
      variables: [
        "POD_NAME": name, "OPERATOR_NAMESPACE": cluster.namespace,
        "CONTROLLER_IMAGE": "example.org/metallb:v1", "SPEAKER_IMAGE": "example.org/metallb:v1",
      ], body)
  }

  private func withCluster(
    _ body: (TestCluster, _ kubeconfig: String) async throws -> Void
  ) async throws {
    let file = FileManager.default.temporaryDirectory.appending(
      path: "metallb-operator-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: file) }
    try await withTestCluster(crds: CustomResourceDefinitions.yaml.map(\.text)) { cluster in
      try Data(cluster.kubeconfig.utf8).write(to: file)
      try await body(cluster, file.path)
    }
  }

  private func waitForLeader(_ name: String, in cluster: TestCluster) async throws {
    try await cluster.eventually(Lease.self, Self.leaseName, "held by \(name)") {
      $0?.spec?.holderIdentity == name
    }
  }

  @Test func `The leader and a follower both exit cleanly on SIGTERM`() async throws {
    try await withCluster { cluster, kubeconfig in
      let waiting = Mutex<RunningProcess.ExitStatus?>(nil)
      let leading = try await withOperator("one", cluster, kubeconfig: kubeconfig) { _ in
        try await self.waitForLeader("one", in: cluster)
        let end = try await self.withOperator("two", cluster, kubeconfig: kubeconfig) { two in
          try await two.waitForLine(#""platform":"#)
        }
        waiting.withLock { $0 = end }
      }
      for end in [leading, try #require(waiting.withLock { $0 })] {
        #expect(end.isSuccess)
        // A process that waits for the end of its grace period needs 5 seconds.
        #expect(end.shutdownDuration < .seconds(5))
      }
    }
  }

  @Test func `The leader releases its Lease on shutdown, and a follower takes over`() async throws {
    try await withCluster { cluster, kubeconfig in
      let end = try await withOperator("one", cluster, kubeconfig: kubeconfig) { one in
        try await self.waitForLeader("one", in: cluster)
        let other = try await self.withOperator("two", cluster, kubeconfig: kubeconfig) { two in
          try await two.waitForLine(#""platform":"#)
          let changes = try await cluster.client.watch(
            Lease.resource, namespace: cluster.namespace, options: WatchOptions())
          var holders: [String] = []
          var released = ContinuousClock.now
          for try await change in changes {
            switch change {
            case .added(let lease), .modified(let lease):
              let holder = try lease.value()[path: ["spec", "holderIdentity"]]?.stringValue ?? ""
              if holders.isEmpty {
                released = .now
                try one.terminate()
              }
              if holder != holders.last { holders.append(holder) }
            case .deleted, .bookmark, .error: continue
            }
            if holders.last == "two" { break }
          }
          // The empty holder proves that the Lease was released. An expired Lease would pass directly to the next
          // holder.
          #expect(holders == ["one", "", "two"])
          #expect(ContinuousClock.now - released < .seconds(12), "the Lease lasts 15 seconds")
          _ = try await cluster.client.create(
            MetalLB(
              metadata: ObjectMeta(name: MetalLB.singletonName, namespace: cluster.namespace)))
          try await cluster.eventually(DaemonSet.self, "speaker") { $0 != nil }
        }
        #expect(other.isSuccess)
        // Wait for the leader to exit, because a second SIGTERM would abort its shutdown.
        for await _ in one.outputLines {}
      }
      #expect(end.isSuccess)
    }
  }

  @Test(.faultInjection) func `A second signal aborts the graceful shutdown`() async throws {
    try await withCluster { cluster, kubeconfig in
      let end = try await withOperator("one", cluster, kubeconfig: kubeconfig) { process in
        try await self.waitForLeader("one", in: cluster)
        // Prevent the operator from releasing its Lease.
        try cluster.inject(.latency(.seconds(60)), ["leases.coordination.k8s.io"])
        try process.terminate()
        var levels: [JSONValue?] = []
        for await line in process.outputLines {
          let entry = try JSONValue(parsing: line)
          guard entry["signal"] != nil else { continue }
          levels.append(entry["level"])
          if levels.count == 1 { try process.terminate() }
        }
        #expect(levels == ["info", "warn"])
      }
      #expect(end.exitCode == 1)
    }
  }

  @Test func `Logs are JSON and include debug lines only at the debug level`() async throws {
    try await withCluster { cluster, kubeconfig in
      for (level, hasDebugLines) in [("info", false), ("debug", true)] {
        let levels = Mutex<Set<String>>([])
        let end = try await withOperator(
          level, cluster, kubeconfig: kubeconfig, logLevel: level
        ) { process in
          for await line in process.outputLines {
            let event = try JSONValue(parsing: line)
            levels.withLock { _ = $0.insert(event["level"]?.stringValue ?? "") }
            guard event["platform"] != nil else { continue }
            try await self.waitForLeader(level, in: cluster)
            try process.terminate()
          }
        }
        #expect(end.isSuccess)
        #expect(levels.withLock { $0.contains("info") })
        #expect(levels.withLock { $0.contains("debug") } == hasDebugLines)
      }
    }
  }
}
