import ArgumentParser
import LabScenarios

/// Measures how long an address is unreachable when its node fails.
struct FailoverCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "failover",
    abstract: "Measure layer 2 failover times when a node crashes or a speaker stops or pauses.",
    discussion: """
      The command triggers each failure repeatedly and measures the result from a packet capture on the client host.

      By default, it measures these causes:
        crash          The node loses power.
        termination    The speaker receives SIGTERM.
        pause          The speaker is suspended and later resumed.

      These causes run only if you select them with --cause:
        linkDown       The node's link goes down for 0.7 seconds.
        refusal        The node's kernel rejects outgoing gossip for 3 seconds.
        otherFamily    Another speaker gossips from the other IP family.
        lateInterface  An interface appears after its address was assigned.

      Examples:
        # Crash the announcing node 20 times
        hack/lab failover --cause crash --rounds 20
      """)

  @OptionGroup var lab: LabOptions

  @Option(help: .init("The number of times to trigger each type of failure.", valueName: "count"))
  var rounds = 50

  @Option(help: .init("Measure only this type of failure.", valueName: "name"))
  var cause: String?

  @Option(
    help: .init("Also write the steps and their results to this file, as JSON.", valueName: "file"))
  var json: String?

  func validate() throws {
    guard 1...1000 ~= rounds else { throw ValidationError("--rounds must be between 1 and 1000.") }
    guard let cause else { return }
    guard
      FailoverResults.Cause(rawValue: cause) != nil || FailoverResults.Fault(rawValue: cause) != nil
    else {
      let names =
        FailoverResults.Cause.allCases.map(\.rawValue)
        + FailoverResults.Fault.allCases.map(\.rawValue)
      throw ValidationError("--cause must be one of: \(names.joined(separator: ", ")).")
    }
  }

  func run() async throws {
    let timeline = Timeline.standardOutput()
    let causes = FailoverResults.Cause.allCases.filter { $0.rawValue == cause ?? $0.rawValue }
    let faults = FailoverResults.Fault.allCases.filter { $0.rawValue == cause }
    try await runUntilSignal {
      let results = try await lab.withScenario(timeline) { scenario, _ in
        try await scenario.measureFailovers(rounds: rounds, causes: causes, faults: faults)
      }
      try timeline.report(results.text, results.json, to: json)
    }
  }
}
