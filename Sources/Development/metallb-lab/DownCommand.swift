import ArgumentParser
import NetworkLab

/// Stops running labs and cleans up after labs that were killed.
struct DownCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "down",
    abstract: "Stop running labs and clean up after labs that were killed.",
    discussion: """
      Examples:
        # Remove all labs on this machine
        hack/lab down

        # Remove one lab
        hack/lab down mlab-3f2a
      """)

  @Argument(help: .init("The labs to remove. Defaults to all labs.", valueName: "name"))
  var names: [String] = []

  private struct LabNotFound: Error, CustomStringConvertible {
    let name: String
    var description: String { "lab \"\(name)\" not found in \(LabJournal.defaultDirectory)" }
  }

  func run() async throws {
    // Cleaning up requires the same privileges as running a lab, but fewer tools.
    if let unmetRequirement = LabRequirements.unmetRequirement(),
      case .notPrivileged = unmetRequirement
    {
      throw unmetRequirement
    }
    let journals = LabJournal.all().filter { names.isEmpty || names.contains($0.labName) }
    for name in names where !journals.contains(where: { $0.labName == name }) {
      throw LabNotFound(name: name)
    }
    if journals.isEmpty { print("No labs found.") }
    for journal in journals {
      let wasRunning = try await journal.stop(within: .seconds(30))
      print("lab \(journal.labName) \(wasRunning ? "stopped" : "cleaned up")")
    }
  }
}
