internal import ErrorText
internal import FRR
internal import Subprocess

/// Runs `vtysh`, the command-line interface to FRR's daemons.
package struct VTYShell: Sendable {
  private let baseCommand: [String]

  /// - Parameters:
  ///   - baseCommand: The path of `vtysh`, or a name to look up in `PATH`.
  ///   - options: Extra arguments, such as `--vty_socket DIRECTORY` for sockets outside the default directory.
  package init(baseCommand: String = "vtysh", options: [String] = []) {
    self.baseCommand = [baseCommand] + options
  }

  /// Runs a command and returns its output.
  ///
  /// - Throws: ``VTYShellError``.
  package func run(_ command: String) async throws -> String {
    try await run(["-c", command], describedAs: "-c \"\(command)\"")
  }

  /// Applies the configuration commands in a file.
  ///
  /// - Throws: ``VTYShellError`` with the invalid line. Earlier lines remain in effect.
  package func apply(_ path: String) async throws {
    _ = try await run(["-f", path], describedAs: "-f \(path)")
  }

  /// Checks the syntax of a file without applying it. The values may still be invalid.
  ///
  /// - Throws: ``VTYShellError`` with the invalid line.
  package func checkSyntax(ofFile path: String) async throws {
    _ = try await run(["-C", "-f", path], describedAs: "-C -f \(path)")
  }

  private func run(_ arguments: [String], describedAs command: String) async throws -> String {
    do {
      let result = try await Subprocess.run(
        // env(1) accepts either a path or a command name to look up in `PATH`.
        .name("env"), arguments: Arguments(baseCommand + arguments),
        output: .string(limit: 64 << 20),
        error: .string(limit: 1 << 16))
      guard result.terminationStatus.isSuccess, !FRROutput.reportsDeniedAccess(result.standardError)
      else {
        // vtysh writes errors to either stream.
        let message = [result.standardOutput.suffix(2000), result.standardError.suffix(2000)]
          .flatMap { $0.split(separator: "\n") }.joined(separator: "; ")
        throw VTYShellError(command: command, message: message.redactingPasswords)
      }
      return result.standardOutput
    } catch let error as SubprocessError {
      throw VTYShellError(command: command, message: error.plainText)
    }
  }
}

/// An error indicating that FRR did not respond or rejected a command.
package struct VTYShellError: Error, Hashable, CustomStringConvertible {
  package var command: String
  package var message: String

  package var description: String { "vtysh \(command): \(message)" }
}

extension String {
  /// The text with the password redacted from lines such as `neighbor 192.0.2.1 password secret`.
  var redactingPasswords: String {
    split(separator: "\n", omittingEmptySubsequences: false).map { line in
      guard let word = line.firstRange(of: "password ") else { return String(line) }
      return line[..<word.upperBound] + "<redacted>"
    }.joined(separator: "\n")
  }
}
