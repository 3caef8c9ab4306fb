import ArgumentParser
import UnixSignals

/// Does nothing until SIGTERM. A Pod with it brings the image to a node before a speaker restarts with it.
struct WaitCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wait", abstract: "Sleep until SIGTERM or SIGINT is received.",
    shouldDisplay: false)

  func run() async {
    for await _ in await UnixSignalsSequence(trapping: .sigterm, .sigint) { return }
  }
}
