internal import Subprocess

/// Runs a command to completion and captures its output.
package enum CommandRunner {
  /// The exit status and output of a command. Running the command throws if its standard output exceeds 1 MiB or
  /// its standard error exceeds 64 KiB.
  package struct Result: Sendable, Hashable {
    /// The termination status, such as `exited(0)` or `signaled(9)`.
    package var status: Status
    package var output: String
    package var error: String
  }

  package enum Status: Sendable, Hashable, CustomStringConvertible {
    case exited(Int32)
    case signaled(Int32)

    package var isSuccess: Bool { self == .exited(0) }

    package var description: String {
      switch self {
      case .exited(let code): "exit status \(code)"
      case .signaled(let signal): "signal \(signal)"
      }
    }
  }

  /// Runs `command` and throws `LabError.commandFailed` unless it succeeds.
  @discardableResult
  package static func run(_ command: [String], input: String = "") async throws -> String {
    let result = try await runUnchecked(command, input: input)
    guard result.status.isSuccess else {
      throw LabError.commandFailed(
        command: command.joined(separator: " "), status: result.status.description,
        message: result.error.trimmingTrailingNewlines)
    }
    return result.output
  }

  /// Runs `command`, an executable followed by its arguments, and returns the result regardless of the exit status.
  /// Throws if the command cannot be started or produces too much output. Canceling the task kills the process
  /// with SIGKILL.
  package static func runUnchecked(_ command: [String], input: String = "") async throws -> Result {
    guard let name = command.first else { throw LabError.invalidName("") }
    // `Subprocess` has separate APIs for executable names and paths. Running paths through `env` lets both use the
    // name-based API.
    let isPath = name.contains("/")
    let result = try await Subprocess.run(
      .name(isPath ? "env" : name), arguments: .init(isPath ? command : Array(command.dropFirst())),
      environment: .inherit.updating([
        "PATH": LabRequirements.searchPath.joined(separator: ":"), "LC_ALL": "C",
      ]),
      input: .inputWriter, output: .string(limit: 1 << 20), error: .string(limit: 1 << 16)
    ) { execution in
      // The process may exit before it has read all input. Write the input here, because Subprocess always closes the
      // pipe after this closure. When Subprocess writes the input itself, it may leave the pipe open and then crash
      // this process.
      _ = try? await execution.standardInputWriter.write(Array(input.utf8))
    }
    return Result(
      status: Status(result.terminationStatus), output: result.standardOutput,
      error: result.standardError)
  }
}

extension CommandRunner.Status {
  init(_ status: TerminationStatus) {
    switch status {
    case .exited(let code): self = .exited(code)
    case .signaled(let signal): self = .signaled(signal)
    }
  }
}

extension String {
  var trimmingTrailingNewlines: String {
    var text = self[...]
    while text.last?.isNewline == true { text.removeLast() }
    return String(text)
  }
}
