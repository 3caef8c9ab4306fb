import ArgumentParser
import KubectlPlugin
import KubernetesAPI
import LabScenarios
import NetworkLab
import Reports
import UnixSignals

@main
enum MetalLBLab {
  static func main() { MainThread.run { await MetalLBLabCommand.run() } }
}

/// The development tool that runs a Kubernetes cluster on this machine. It is not part of a release.
struct MetalLBLabCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "metallb-lab",
    abstract: "Run a multi-node Kubernetes cluster in network namespaces on this machine.",
    discussion: """
      The lab requires root privileges. hack/lab installs its dependencies, builds it, and runs it with your arguments.

      Examples:
        # Install, test and uninstall MetalLB on a temporary cluster
        hack/lab demo

        # Start a cluster, and then use it from a second terminal
        hack/lab up
        eval "$(hack/lab env)"
      """,
    subcommands: [
      UpCommand.self, DemoCommand.self, DownCommand.self, EchoCommand.self,
    ])

  /// Parses the command line and runs the subcommand.
  fileprivate static func run() async {
    do {
      try await parseAndRun(Array(CommandLine.arguments.dropFirst()))
    } catch {
      exit(withError: error)
    }
  }
}

extension Timeline {
  /// Creates a timeline that writes to standard output.
  static func standardOutput() -> Timeline {
    Timeline(style: .standardOutput(), write: writeToStandardOutput)
  }

  /// Prints the results, and also writes them to a JSON file if `path` is not nil.
  func report(_ text: String, _ summary: JSONValue, to path: String?) throws {
    writeToStandardOutput(
      "\n\(TerminalStyle.standardOutput().bold(TerminalText(verbatim: text)))\n")
    guard let path else { return }
    let document: JSONValue = ["steps": json, "summary": summary]
    try LabFiles.write(document.prettyPrinted() + "\n", to: path)
  }
}

/// Runs `body` until it returns, or until SIGINT or SIGTERM cancels it.
///
/// - Throws: An `ExitCode` of 130 for SIGINT or 143 for SIGTERM, after `body` has finished cleaning up.
func runUntilSignal(_ body: @escaping @Sendable () async throws -> Void) async throws {
  try await withThrowingTaskGroup(of: UnixSignal?.self) { group in
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    group.addTask {
      try await body()
      return nil
    }
    group.addTask {
      for await signal in signals { return signal }
      return nil
    }
    guard let signal = try await group.next() ?? nil else {
      group.cancelAll()
      return
    }
    writeToStandardError("\nReceived \(signal). Removing the lab.")
    group.cancelAll()
    // Any error that the body throws from here on is a result of the cancellation.
    while await group.nextResult() != nil {}
    throw ExitCode(signal == .sigint ? 130 : 143)
  }
}
