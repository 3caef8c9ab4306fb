import Foundation
import KubernetesTesting
import Subprocess
import Testing

private let python = ProcessInfo.processInfo.environment["METALLB_TEST_PYTHON"].flatMap {
  $0.isEmpty ? nil : $0
}

/// Lints, installs, upgrades, rolls back and uninstalls the Helm chart with Helm's own library, which is available from
/// PyPI.
@Suite(
  .enabled(if: python != nil, "needs METALLB_TEST_PYTHON, which hack/test sets"),
  .timeLimit(.minutes(15)))
struct ChartTests {
  @Test(.needsExclusiveCluster)
  func `Helm installs, upgrades and uninstalls the chart, and pools are kept`() async throws {
    let python = try #require(python)
    let binary = try MetalLBBinary.path()
    try await withTestCluster(isExclusive: true) { cluster in
      let kubeconfig = FileManager.default.temporaryDirectory.appending(
        path: cluster.uniqueName("chart"))
      defer { try? FileManager.default.removeItem(at: kubeconfig) }
      try Data(cluster.kubeconfig.utf8).write(to: kubeconfig)
      let files = MetalLBBinary.checkout
      let run = try await Subprocess.run(
        .name("env"),
        arguments: [
          python, files.appending(path: "Tests/EndToEndTests/chart.py").path, kubeconfig.path,
          binary, files.appending(path: "bundle/chart").path,
        ], output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
      #expect(run.terminationStatus.isSuccess, "\(run.standardOutput)\(run.standardError)")
    }
  }
}
