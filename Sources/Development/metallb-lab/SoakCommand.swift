import ArgumentParser
import LabScenarios

/// Runs a soak test that lasts for hours. The test churns Services and disrupts nodes, BGP sessions and API
/// server access.
struct SoakCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "soak",
    abstract: "Run a long test that looks for resource leaks and failed requests.",
    discussion: """
      The command repeatedly changes Services and endpoints and disrupts nodes, BGP sessions and the API server. It tracks the \
      memory and file descriptors of each component, and exits with status 1 if it finds a problem.

      Examples:
        # Run for two hours with an FRR router
        hack/lab soak --hours 2 --router frr
      """)

  @OptionGroup var lab: LabOptions
  @OptionGroup var routing: RouterOptions

  @Option(help: .init("The duration of the test in hours, from 0.1 to 1000.", valueName: "number"))
  var hours = 1.0

  @Option(
    help: .init("Also write the steps and their results to this file, as JSON.", valueName: "file"))
  var json: String?

  func validate() throws {
    guard 0.1...1000 ~= hours else {
      throw ValidationError("--hours must be between 0.1 and 1000.")
    }
  }

  func run() async throws {
    let timeline = Timeline.standardOutput()
    try await runUntilSignal {
      let results = try await lab.withScenario(timeline, router: routing.router) { scenario, _ in
        try await scenario.soak(for: .seconds(hours * 3600))
      }
      try timeline.report(results.text, results.json, to: json)
      guard results.failures.isEmpty else { throw ExitCode.failure }
    }
  }
}
