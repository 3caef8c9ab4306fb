import ArgumentParser
import KubectlPlugin
import KubernetesAPI
import LabScenarios
import NetworkLab
import Reports

/// Runs through the typical life cycle of a MetalLB installation, and times each step.
struct DemoCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "demo",
    abstract:
      "Install MetalLB on a temporary cluster, test a Service and a failover, and uninstall it.",
    discussion: """
      Examples:
        # Test layer 2 mode
        hack/lab demo

        # Also test BGP, and save the results
        hack/lab demo --router frr --json demo.json
      """)

  @OptionGroup var lab: LabOptions
  @OptionGroup var routing: RouterOptions

  @Option(
    help: .init("Also write the steps and their results to this file, as JSON.", valueName: "file"))
  var json: String?

  @Option(
    help: .init(
      "Install MetalLB from this manifest instead of the built-in one.", valueName: "file"))
  var manifest: String?

  @Flag(help: "Also switch the BGP backend from native to frr and back. Requires --router.")
  var switchBackends = false

  @Flag(
    help:
      "Also change the kube-proxy mode while the cluster is running, and test the Service again.")
  var switchProxy = false

  @Flag(help: "Keep the cluster running after the last step, until you press Ctrl-C.")
  var keep = false

  func validate() throws {
    guard !switchBackends || routing.router != nil else {
      throw ValidationError("--switch-backends requires --router frr or --router bird.")
    }
  }

  func run() async throws {
    let manifest = try self.manifest.map(LabFiles.read)
    let timeline = Timeline.standardOutput()
    var changes: Set<LabScenario.SettingSwitch> = []
    if switchBackends { changes.insert(.backend) }
    if switchProxy { changes.insert(.proxy) }
    try await runUntilSignal { [changes] in
      try await lab.withScenario(
        timeline, router: routing.router, manifest: manifest, changes: changes
      ) { scenario, session in
        do {
          let summary = try await scenario.run()
          try report(timeline, summary, isComplete: true)
          writeToStandardOutput(
            "\n\(TerminalStyle.standardOutput().bold(TerminalText(verbatim: summary.text)))\n")
          if keep { try await lab.keepRunning(session) }
        } catch {
          try report(timeline, ScenarioSummary(), isComplete: false)
          throw error
        }
      }
    }
  }

  private func report(_ timeline: Timeline, _ summary: ScenarioSummary, isComplete: Bool) throws {
    guard let json else { return }
    let document: JSONValue = [
      "ok": .bool(isComplete), "steps": timeline.json, "summary": summary.json,
    ]
    try LabFiles.write(document.prettyPrinted() + "\n", to: json)
  }
}
