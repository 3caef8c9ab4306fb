import Foundation
import KubernetesTesting
import Subprocess
import Testing

private let python = ProcessInfo.processInfo.environment["METALLB_TEST_PYTHON"].flatMap {
  $0.isEmpty ? nil : $0
}
private let programs = ProcessInfo.processInfo.environment["METALLB_TEST_RELEASE_PROGRAMS"] ?? ""
private let hasHelm = FileManager.default.isExecutableFile(atPath: "\(programs)/helm")

/// Tests the Helm chart against an API server.
@Suite(
  .enabled(if: python != nil, "needs METALLB_TEST_PYTHON, which hack/test sets"),
  .timeLimit(.minutes(15)))
struct ChartTests {
  @Test(.needsExclusiveCluster)
  func `Helm installs, upgrades and uninstalls the chart, and pools are kept`() async throws {
    try await run("chart.py")
  }

  @Test(.needsExclusiveCluster, .enabled(if: hasHelm, "needs Helm; run it with hack/test e2e"))
  func `The values of upstream's chart produce objects that the API server accepts`() async throws {
    try await run("chart_values.py")
  }

  private func run(_ script: String) async throws {
    let python = try #require(python)
    let binary = try MetalLBBinary.path()
    try await withTestCluster(isExclusive: true) { cluster in
      let kubeconfig = FileManager.default.temporaryDirectory.appending(
        path: cluster.uniqueName("chart"))
      defer { try? FileManager.default.removeItem(at: kubeconfig) }
      try Data(cluster.kubeconfig.utf8).write(to: kubeconfig)
      let files = MetalLBBinary.checkout
      let directories = [
        programs, files.appending(path: ".build/kubernetes/bin").path,
        ProcessInfo.processInfo.environment["PATH"] ?? "",
      ]
      let run = try await Subprocess.run(
        .name("env"),
        arguments: [
          "PATH=\(directories.filter { !$0.isEmpty }.joined(separator: ":"))",
          python, files.appending(path: "Tests/EndToEndTests/\(script)").path, kubeconfig.path,
          binary, files.appending(path: "bundle/chart").path,
        ], output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
      #expect(run.terminationStatus.isSuccess, "\(run.standardOutput)\(run.standardError)")
    }
  }
}
