import BGP

/// Interprets the text that FRR writes for people. Its wording can change with any release, so all matching is here.
package enum FRROutput {
  /// Returns the version number in the output of `show version`, which starts like `FRRouting 10.3 (worker-1)`.
  static func version(in output: String) -> String { output.words.dropFirst().first ?? "" }

  /// Returns whether `vtysh` or the reload tool found no running daemon.
  package static func reportsNoDaemons(_ output: String) -> Bool {
    output.contains("failed to connect to any daemons")
  }

  /// Returns whether PAM denied access. In that case, `vtysh` exits successfully without running the command.
  package static func reportsDeniedAccess(_ output: String) -> Bool {
    output.contains("vtysh_pam: Failed")
  }

  /// Returns up to five lines of the reload tool's output that explain its failure.
  package static func errorLines(in output: String) -> [String] {
    // Strip ANSI color codes.
    let plain = output.replacing(/\u{1B}\[[0-9;]*m/, with: "")
    let lines = plain.split(separator: "\n").map { String($0) }.withoutTraceback
    let errorLines = lines.filter { line in
      ["% ", "ERROR", "rror:", "Failure"].contains { line.contains($0) }
    }
    return errorLines.isEmpty ? Array(lines.suffix(5)) : Array(errorLines.prefix(5))
  }

  /// Converts the reason that FRR reports for the last reset of a session.
  static func failure(forReset reset: String) -> SessionFailure {
    switch reset {
    case "Waiting for NHT", "No path to specified Neighbor": .notConnected(.unreachable)
    case "Waiting for peer OPEN": .notConnected(.timedOut)
    case "Waiting for Peer IPv6 LLA": .notConnected(.noNeighbor)
    case "BFD down received": .bfdDown
    case "Peer closed the session": .connectionLost
    default: .reportedByFRR("FRR reported: \(reset)")
    }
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
