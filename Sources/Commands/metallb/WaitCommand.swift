import ArgumentParser
import UnixSignals

/// Sleeps until SIGTERM. Pods run this command to pre-pull a new image onto a node before the speaker restarts.
struct WaitCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wait", abstract: "Sleep until SIGTERM or SIGINT is received.",
    shouldDisplay: false)

  func run() async {
    for await _ in await UnixSignalsSequence(trapping: .sigterm, .sigint) { return }
  }
}
