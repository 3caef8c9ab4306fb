import Foundation
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import Subprocess
import Testing

@testable import OperatorRendering

/// Checks the alerts and the dashboard with the tools that consume them.
@Suite struct MonitoringTests {
  private static let fixturesDirectory = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "Monitoring")
  private static let environment = ProcessInfo.processInfo.environment
  private static let pythonPath = environment["METALLB_TEST_PYTHON"]
    .flatMap { $0.isEmpty ? nil : $0 }
  private static let hasPromtool = (environment["PATH"] ?? "").split(separator: ":")
    .contains { FileManager.default.isExecutableFile(atPath: "\($0)/promtool") }

  private static func dashboard() throws -> JSONValue { try JSONValue(parsing: Dashboard.jsonText) }

  /// Returns the expressions of all panels, with a fixed duration in place of Grafana's interval variable.
  private static func dashboardExpressions() throws -> [String] {
    (try dashboard()["panels"]?.arrayValue ?? []).flatMap { $0["targets"]?.arrayValue ?? [] }
      .compactMap { $0["expr"]?.stringValue?.replacing("$__rate_interval", with: "5m") }
  }

  private static func rules(variables: [String: String], runsSpeakers: Bool) throws -> JSONValue {
    let image = "example.org/metallb:v1"
    let environment = try OperatorEnvironment(
      variables: variables.merging([
        "OPERATOR_NAMESPACE": "metallb-system", "CONTROLLER_IMAGE": image, "SPEAKER_IMAGE": image,
      ]) { $1 })
    var metalLB = MetalLB(metadata: ObjectMeta(name: "metallb"))
    metalLB.spec = .init()
    metalLB.spec?.extensions = .init()
    metalLB.spec?.extensions?.speakers = runsSpeakers ? nil : .disabled
    let input = RenderingInput(
      metalLB: metalLB, environment: environment,
      platform: .kubernetes, backend: .native)
    return PrometheusRules.render(input).value["spec"] ?? .null
  }

  private static func alerts(variables: [String: String] = [:], runsSpeakers: Bool = true) throws
    -> [JSONValue]
  {
    try rules(variables: variables, runsSpeakers: runsSpeakers)["groups"]?[0]?["rules"]?.arrayValue
      ?? []
  }

  private func run(_ arguments: [String]) async throws -> (isSuccess: Bool, output: String) {
    let result = try await Subprocess.run(
      .name("env"), arguments: Arguments(arguments), output: .string(limit: 1 << 20),
      error: .string(limit: 1 << 20))
    return (result.terminationStatus.isSuccess, result.standardOutput + result.standardError)
  }

  private func withTemporaryDirectory(_ body: (URL) async throws -> Void) async throws {
    let directory = FileManager.default.temporaryDirectory
      .appending(path: "metallb-monitoring-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    try await body(directory)
  }

  @Test(.enabled(if: hasPromtool, "needs promtool, which hack/test installs"))
  func `Alerts fire when they should and not otherwise`() async throws {
    try await withTemporaryDirectory { directory in
      // promtool compares all annotations. The golden file covers their wording, so this test keeps only the summaries,
      // which show that labels and values are expanded.
      let alerts = try Self.alerts(variables: [
        "EXHAUSTED_ALERT_EXCLUDE_POOLS": #"full-\d|reserved"#,
        "USAGE_ALERT_EXCLUDE_POOLS": #"full-\d"#,
        "NOT_ANNOUNCED_ALERT_EXCLUDE_POOLS": "external",
      ]).map { alert in
        var alert = alert
        alert["annotations"] = ["summary": alert[path: ["annotations", "summary"]] ?? .null]
        return alert
      }
      let groups: JSONValue = ["groups": [["name": "metallb.rules", "rules": .array(alerts)]]]
      try Data(try groups.yamlText().utf8).write(to: directory.appending(path: "rules.yaml"))
      try FileManager.default.copyItem(
        at: Self.fixturesDirectory.appending(path: "alerts.test.yaml"),
        to: directory.appending(path: "alerts.test.yaml"))
      let result = try await run([
        "promtool", "test", "rules", directory.appending(path: "alerts.test.yaml").path,
      ])
      #expect(result.isSuccess, "\(result.output)")
    }
  }

  @Test(.enabled(if: hasPromtool, "needs promtool, which hack/test installs"))
  func `The guide's alert fires once the installation is gone`() async throws {
    let page = Self.fixturesDirectory.appending(path: "../../../../docs/operations/production.md")
    let text = try String(contentsOf: page.standardized, encoding: .utf8)
    let alert = text.components(separatedBy: "```yaml\n").dropFirst().joined().prefix { $0 != "`" }
    let rules: JSONValue = [
      "groups": [["name": "own", "rules": try JSONValue(yaml: String(alert))]]
    ]
    let test = """
      rule_files: [rules.yaml]
      tests:
      - interval: 1m
        input_series: [{series: metallb_k8s_client_config_loaded_bool, values: 1x20 stale}]
        alert_rule_test:
        - {eval_time: 25m, alertname: MetalLBMissing}
        - {eval_time: 35m, alertname: MetalLBMissing, exp_alerts: [{exp_labels: {severity: critical}}]}
      """
    try await withTemporaryDirectory { directory in
      let file = directory.appending(path: "test.yaml")
      try Data(try rules.yamlText().utf8).write(to: directory.appending(path: "rules.yaml"))
      try Data(test.utf8).write(to: file)
      let result = try await run(["promtool", "test", "rules", file.path])
      #expect(result.isSuccess, "\(result.output)")
    }
  }

  @Test(.enabled(if: hasPromtool, "needs promtool, which hack/test installs"))
  func `Every expression of the dashboard parses`() async throws {
    let rules = try Self.dashboardExpressions().enumerated().map { index, expression -> JSONValue in
      ["record": .string("panel:\(index)"), "expr": .string(expression)]
    }
    let groups: JSONValue = ["groups": [["name": "panels", "rules": .array(rules)]]]
    try await withTemporaryDirectory { directory in
      let file = directory.appending(path: "panels.yaml")
      try Data(try groups.yamlText().utf8).write(to: file)
      let result = try await run(["promtool", "check", "rules", file.path])
      #expect(result.isSuccess, "\(result.output)")
    }
  }

  @Test func `Alerts and the dashboard use only metrics that some process exports`() throws {
    let alerts = try Self.alerts()
    #expect(alerts.count == 23)
    let expressions =
      try Self.dashboardExpressions() + alerts.compactMap { $0["expr"]?.stringValue }
    // `MetricReferenceTests` checks that this page lists exactly the exported metrics.
    let page = Self.fixturesDirectory.appending(path: "../../../../docs/reference/metrics.md")
    let reference = try String(contentsOf: page.standardized, encoding: .utf8)
    for expression in expressions {
      for match in expression.matches(of: /\b(?:metallb|process)_\w+/) {
        let name = String(match.output).replacing(/_bucket$/, with: "")
        #expect(reference.contains("- **`\(name)`**"), "\(name) in \(expression)")
      }
    }
  }

  @Test func `Each alert can be disabled`() throws {
    let alerts = try Self.alerts()
    for alert in alerts {
      let name = try #require(alert["alert"]?.stringValue)
      #expect(
        try Self.alerts(variables: ["DISABLED_ALERTS": name])
          == alerts.filter { $0 != alert })
    }
  }

  @Test func `Unknown alerts cause one error, and omitted alerts are not unknown`() {
    #expect(throws: OperatorEnvironmentError(problems: [.unknownAlerts(["Other", "StaleConfig"])]))
    {
      try Self.alerts(
        variables: ["DISABLED_ALERTS": "StaleConfig, MetalLBSplitBrain,Other"], runsSpeakers: false)
    }
  }

  @Test func `The chart disables only alerts that exist`() throws {
    let file = Self.fixturesDirectory.appending(
      path: "../../../../bundle/chart/templates/_helpers.tpl")
    let template = try String(contentsOf: file.standardized, encoding: .utf8)
    let names = template.matches(of: /MetalLB[A-Z]\w+/).map { String($0.output) }
    #expect(!names.isEmpty)
    #expect(Set(names).subtracting(PrometheusRules.alertNames) == [])
  }

  @Test func `Disabled speakers are not reported as absent`() throws {
    let names = try Self.alerts(runsSpeakers: false).compactMap { $0["alert"]?.stringValue }
    #expect(!names.contains("MetalLBSpeakersAbsent"))
    #expect(names.contains("MetalLBServiceWaiting"))
  }

  @Test(
    arguments: ["EXHAUSTED", "USAGE", "NOT_ANNOUNCED"],
    ["*-pool", "(a", "a`b", "(?!a).*", #"(a)\1"#, "a++"])
  func `An invalid pool pattern is rejected`(alert: String, pattern: String) {
    #expect(throws: OperatorEnvironmentError.self) {
      try Self.alerts(variables: ["\(alert)_ALERT_EXCLUDE_POOLS": pattern])
    }
  }

  @Test func `Every alert links to its own section of the runbooks`() throws {
    let page = "docs/operations/runbooks.md"
    let lines = try String(
      contentsOf: Self.fixturesDirectory.appending(path: "../../../../\(page)").standardized,
      encoding: .utf8
    ).split(separator: "\n")
    #expect(OperatorEnvironment.defaultRunbooksURL.hasSuffix("/\(page)"))
    let url = "https://docs.example.org/runbooks/"
    for alert in try Self.alerts(variables: ["RUNBOOKS_URL": url]) {
      let name = try #require(alert["alert"]?.stringValue)
      #expect(
        alert[path: ["annotations", "runbook_url"]] == .string("\(url)#\(name.lowercased())"))
      #expect(lines.contains("## \(name)"), "\(page) has no section for \(name)")
    }
  }

  @Test func `Every alert description includes the command that the quick start installs`() throws {
    for alert in try Self.alerts() {
      let text = alert[path: ["annotations", "description"]]?.stringValue ?? ""
      #expect(text.contains("run: metallb "), "\(text)")
    }
  }

  @Test(.enabled(if: pythonPath != nil, "needs METALLB_TEST_PYTHON, which hack/test sets"))
  func `The dashboard matches Grafana's schema, and a misspelled field does not`() async throws {
    let python = try #require(Self.pythonPath)
    let misspelled = Dashboard.jsonText.replacing(
      "\"targets\"", with: "\"target\"", maxReplacements: 1)
    try await withTemporaryDirectory { directory in
      for (text, isValid) in [(Dashboard.jsonText, true), (misspelled, false)] {
        let file = directory.appending(path: "dashboard.json")
        try Data(text.utf8).write(to: file)
        let result = try await run([
          python, Self.fixturesDirectory.appending(path: "check-dashboard.py").path, file.path,
        ])
        #expect(result.isSuccess == isValid, "\(result.output)")
      }
    }
  }
}
