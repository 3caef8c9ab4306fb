/// An error indicating that FRR's reload tool could not apply a configuration.
package struct FRRReloadError: Error, Hashable, CustomStringConvertible {
  /// The reason extracted from FRR's output, with passwords redacted.
  package let description: String

  /// The message used when no FRR daemon responds. In that case, the configuration was not actually rejected.
  static let notRunningMessage = "FRR is not running: check the logs of the frr container"

  package init(output: String) {
    guard !output.contains("failed to connect to any daemons") else {
      description = Self.notRunningMessage
      return
    }
    // Strip ANSI color codes.
    let plain = output.replacing(/\u{1B}\[[0-9;]*m/, with: "")
    let lines = plain.redactingPasswords.split(separator: "\n").map { String($0) }
      .withoutTraceback
    let errorLines = lines.filter { line in
      ["% ", "ERROR", "rror:", "Failure"].contains { line.contains($0) }
    }
    description = (errorLines.isEmpty ? lines.suffix(5) : errorLines.prefix(5)[...])
      .joined(separator: "; ")
  }
}

extension [String] {
  /// The output lines without the stack frames of a Python traceback.
  fileprivate var withoutTraceback: [String] {
    guard let start = firstIndex(where: { $0.hasPrefix("Traceback (most recent call last)") })
    else {
      return self
    }
    // Stack frames are indented. The error message follows them, prefixed with the exception type.
    let errors = self[start...].dropFirst().filter { $0.first?.isWhitespace == false }
      .map { $0.replacing(#/^[\w.]+(Error|Exception): /#, with: "") }
    return self[..<start] + errors
  }
}
