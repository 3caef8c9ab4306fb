/// An error indicating that FRR's reload tool could not apply a configuration.
package struct FRRComplaint: Error, Hashable, CustomStringConvertible {
  /// The reason in FRR's output, without passwords.
  package let description: String

  /// The message for when no FRR daemon responds, which means that the configuration was not actually rejected.
  static let notRunning = "FRR is not running: check the logs of the frr container"

  package init(output: String) {
    guard !output.contains("failed to connect to any daemons") else {
      description = Self.notRunning
      return
    }
    // Strip ANSI color codes.
    let plain = output.replacing(/\u{1B}\[[0-9;]*m/, with: "")
    let lines = plain.withoutPasswords.split(separator: "\n").map { String($0) }
      .withoutTraceback
    let complaints = lines.filter { line in
      ["% ", "ERROR", "rror:", "Failure"].contains { line.contains($0) }
    }
    description = (complaints.isEmpty ? lines.suffix(5) : complaints.prefix(5)[...])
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
