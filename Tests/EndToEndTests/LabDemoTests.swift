import Foundation
import KubernetesAPI
import TestEnvironment
import Testing

/// Runs the end-to-end user scenario on a real, local Kubernetes cluster, using a container image of the binary and the
/// shipped manifest and RBAC rules.
@Suite(.serialized, .needsLab)
struct LabDemoTests {
  @Test(.timeLimit(.minutes(15)))
  func `Without IPv6: install, reach a Service, change backend and proxies, uninstall`()
    async throws
  {
    let (json, output) = try await Self.runLabCommand([
      "demo", "--router", "frr", "--switch-backends", "--switch-proxy", "--node-grace-period", "16",
      "--disable-ipv6",
    ])
    let steps = try #require(json["steps"]?.arrayValue)
    #expect(steps.allSatisfy { $0["ok"] == true })
    #expect(json["ok"] == true)
    let summary = try #require(json["summary"])
    #expect(summary["ownerBefore"]?.stringValue != nil)
    #expect(summary["ownerBefore"] != summary["ownerAfter"])
    #expect(summary["objectsLeft"]?.integerValue == 0)
    // The step itself verifies that each node has only one session at a time.
    let switches = try #require(summary[path: ["router", "switches"]]?.arrayValue)
    #expect(switches.map { $0["backend"] } == ["frr", "native"])
    for change in switches {
      let seconds = try #require(change["withoutRouteSeconds"]?.doubleValue)
      Benchmark.record("seconds without a route during a backend change", seconds, atMost: 0)
    }
    let failover = try #require(summary["failoverSeconds"]?.doubleValue)
    Benchmark.record("seconds until failover in the demo", failover, atMost: 10)
    let proxy = try #require(steps.firstIndex { $0[path: ["figures", "proxyMode"]] == "iptables" })
    #expect(steps[proxy...].contains { $0[path: ["figures", "reachableSeconds"]] != nil })

    let excerpt = try [/.* ELAPSED .*\n/, /.* send a request .*\n.*\n/, /.* crash node-.*\n.*\n/]
      .map { try #require(output.firstMatch(of: $0)).output }
    try ReadmeOutput(heading: "Try it without a cluster").expect(excerpt.joined())
  }

  @Test(
    .timeLimit(.minutes(10)),
    .enabled(if: TestEnvironment.runsAllCases, "needs METALLB_TEST_ALL=1"),
    arguments: ["nftables", "iptables"])
  func `Replies leave through the network that the request came from`(proxy: String) async throws {
    try await Shell.withLab(options: ["--second-network", "--nodes", "2", "--proxy", proxy]) {
      shell in
      for step in ["install", "test"] {
        try await shell("Tests/EndToEndTests/second-network.sh \(step)")
      }
    }
  }

  /// Runs a command of `metallb-lab`, and returns the report that it writes and its standard output.
  private static func runLabCommand(_ arguments: [String]) async throws -> (
    report: JSONValue, output: String
  ) {
    let report = FileManager.default.temporaryDirectory.appending(
      path: "metallb-lab-\(UUID().uuidString).json")
    defer { try? FileManager.default.removeItem(at: report) }
    let lab = try await MetalLBBinary.run(
      executable: "metallb-lab", arguments + ["--json", report.path])
    #expect(lab.isSuccess, "\(lab.output)\(lab.errorOutput)")
    return (try JSONValue(parsing: String(contentsOf: report, encoding: .utf8)), lab.output)
  }
}
