import ArgumentParser

@testable import metallb

/// A container's command line, parsed in this process.
struct ParsedCommand {
  /// The name of the selected subcommand, or nil if the command line is invalid.
  var name: String?
  /// The message of the usage error.
  var error = ""
  /// The flags that the component would log and ignore.
  var unknownFlags: [String] = []

  init(_ programName: String, _ arguments: [String], variables: [String: String] = [:]) {
    do {
      let command = try CommandEnvironment.$variables.withValue(variables) {
        let words = MetalLBCommand.containerArguments(arguments, programName: programName)
        return try MetalLBCommand.parseAsRoot(words ?? arguments)
      }
      name = type(of: command).configuration.commandName
      switch command {
      case let command as ControllerCommand: unknownFlags = command.ignoredFlags.unknown
      case let command as SpeakerCommand: unknownFlags = command.ignoredFlags.unknown
      case let command as OperatorCommand: unknownFlags = command.ignoredFlags.unknown
      default: break
      }
    } catch {
      self.error = MetalLBCommand.message(for: error)
    }
  }

  var isAccepted: Bool { name != nil && unknownFlags.isEmpty }
}
