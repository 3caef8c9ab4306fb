package import ArgumentParser
import ErrorText
import OperatorRendering
import Reports

/// The user-facing commands, shared by the kubectl plugin and the `metallb` binary. They must not depend on Linux,
/// because the plugin also runs on users' workstations.
package struct PluginCommand: AsyncParsableCommand {
  /// The commands, grouped as in the help text.
  package static let groups = [
    CommandGroup(
      name: "Installation",
      subcommands: [
        InstallCommand.self, UninstallCommand.self, RenderCommand.self, ConvertCommand.self,
      ]),
    CommandGroup(
      name: "Troubleshooting",
      subcommands: [StatusCommand.self, ExplainCommand.self, PeersCommand.self, GatherCommand.self]),
    CommandGroup(name: "Maintenance", subcommands: [PlanCommand.self, RebalanceCommand.self]),
    CommandGroup(name: "Other", subcommands: [CompletionCommand.self, VersionCommand.self]),
  ]

  /// The section of the help text that lists the exit statuses.
  package static let exitStatusHelp = ExitStatus.allCases.reduce("Exit statuses:") { text, status in
    text + "\n  \(status.rawValue < 10 ? " " : "")\(status.rawValue)  \(status.meaning)"
  }

  package static let configuration = CommandConfiguration(
    commandName: "kubectl metallb",
    abstract: "Install, inspect and troubleshoot MetalLB.",
    discussion: """
      Examples:
        # Install MetalLB with a pool of addresses
        kubectl metallb install --addresses 192.0.2.240-192.0.2.250

        # Check the health of the installation
        kubectl metallb status

        # Find out why a Service is not reachable
        kubectl metallb explain web -n shop

      \(exitStatusHelp)
      """,
    version: ProductVersion.current,
    groupedSubcommands: groups)

  package init() {}

  /// Returns whether the arguments name a user-facing command and contain only options of that command.
  package static func recognizes(_ arguments: [String]) -> Bool {
    let invocation = Invocation(arguments, root: self)
    return !invocation.path.isEmpty && invocation.unknownOptions.isEmpty
  }

  /// Runs the plugin with the arguments that follow `kubectl metallb`. If the binary was invoked as
  /// `kubectl_complete-metallb`, prints shell completions instead.
  ///
  /// - Parameter programName: The name used to invoke the binary.
  package static func run(programName: String, arguments: [String]) async {
    let isCompleting = programName == PluginCompletion.programName
    await runWithKubectlSyntax(
      isCompleting ? [PluginCompletion.commandName] + arguments : arguments)
  }
}

extension ExitCode {
  init(_ status: ExitStatus) { self.init(status.rawValue) }
}

extension AsyncParsableCommand {
  /// Runs or completes a user-facing subcommand. Exits the process if the subcommand fails.
  package static func runWithKubectlSyntax(_ words: [String]) async {
    if words.first == PluginCompletion.commandName {
      writeToStandardOutput(await PluginCompletion(Array(words.dropFirst()), root: self).text)
      return
    }
    let invocation = Invocation(words, root: self)
    if let message = invocation.spellingError {
      let name = ([configuration.commandName ?? ""] + invocation.path).joined(separator: " ")
      writeToStandardError("Error: \(message)\n  See '\(name) --help' for more information.")
      exit(withError: ExitCode(.usage))
    }
    do {
      let isComplete = invocation.command.configuration.subcommands.isEmpty
      try await parseAndRun(isComplete ? invocation.arguments : words)
    } catch {
      exit(withError: error)
    }
  }

  /// Prints ArgumentParser's message for an invalid command line.
  package static func writeUsageError(_ error: any Error) {
    writeToStandardError(TerminalText(verbatim: fullMessage(for: error)))
  }

  /// Runs the subcommand that the arguments select.
  ///
  /// - Throws: An error to pass to `exit(withError:)`. A runtime error is printed here and replaced with an exit code,
  ///   because ArgumentParser would print it as a Swift value.
  package static func parseAndRun(_ arguments: [String]) async throws {
    do {
      var command = try await asyncParseAsRoot(arguments)
      if var command = command as? any AsyncParsableCommand {
        try await command.run()
      } else {
        try command.run()
      }
    } catch let error where !(error is ExitCode) && exitCode(for: error) == .failure {
      writeToStandardError("Error: \(error.plainText)")
      throw ExitCode.failure
    }
  }
}
