import ArgumentParser
import UnixSignals

/// Does nothing until SIGTERM. A Pod that runs this command pre-pulls the image onto a node before the speaker restarts
/// with that image.
struct WaitCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wait", abstract: "Sleep until SIGTERM or SIGINT is received.",
    shouldDisplay: false)

  func run() async {
    for await _ in await UnixSignalsSequence(trapping: .sigterm, .sigint) { return }
  }
}
