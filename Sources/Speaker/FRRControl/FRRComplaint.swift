/// FRR's tool could not apply a configuration.
package struct FRRComplaint: Error, Hashable, CustomStringConvertible {
  /// The reason in FRR's output, without passwords.
  package let description: String

  /// No daemon of FRR answers, so none has refused the configuration.
  static let notRunning = "FRR is not running: check the logs of the frr container"

  package init(output: String) {
    guard !output.contains("failed to connect to any daemons") else {
      description = Self.notRunning
      return
    }
    // Colours of terminals.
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
  /// The output without the stack of a Python error.
  fileprivate var withoutTraceback: [String] {
    guard let start = firstIndex(where: { $0.hasPrefix("Traceback (most recent call last)") })
    else {
      return self
    }
    // The lines of the stack are indented. The error follows, after the name of its type.
    let errors = self[start...].dropFirst().filter { $0.first?.isWhitespace == false }
      .map { $0.replacing(#/^[\w.]+(Error|Exception): /#, with: "") }
    return self[..<start] + errors
  }
}
