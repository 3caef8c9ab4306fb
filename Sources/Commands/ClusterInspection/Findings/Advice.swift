import KubernetesAPI

/// A suggestion for resolving a problem.
package enum Advice: Sendable, Hashable {
  /// A command that fixes the problem and can be pasted into a shell as is. The caveat describes a side effect or
  /// limitation of the fix.
  case fix(String, caveat: String? = nil)
  /// A step that needs the user's judgment, such as a diagnostic command, an edit, or a change outside the cluster.
  case nextStep(String, command: String? = nil)

  /// Returns a ``fix(_:caveat:)`` if `fixesProblem` is true. Otherwise, returns a ``nextStep(_:command:)`` with the given
  /// description.
  static func command(_ command: String, fixesProblem: Bool, otherwise description: String) -> Self
  {
    fixesProblem ? .fix(command) : .nextStep(description, command: command)
  }
}

extension [Advice] {
  /// The commands that repair the problem.
  package var fixes: [String] {
    compactMap { if case .fix(let command, _) = $0 { command } else { nil } }
  }

  /// The next steps as JSON objects with a `description` and an optional `command`.
  var nextStepsJSON: JSONValue {
    .array(
      compactMap { advice in
        guard case .nextStep(let description, let command) = advice else { return nil }
        var object: JSONObject = ["description": .string(description)]
        object["command"] = command.map { .string($0) }
        return .object(object)
      })
  }

  /// Formats the advice. Commands are never wrapped, so that they can be copied.
  func text(_ style: TerminalStyle) -> String {
    map { advice in
      switch advice {
      case .fix(let command, let caveat):
        "  fix: \(command)\n" + (caveat.map { "  note: \(style.wrapped($0, at: 8))\n" } ?? "")
      case .nextStep(let description, let command?):
        "  next step: \(style.wrapped(description + ":", at: 13))\n             \(command)\n"
      case .nextStep(let description, nil):
        "  next step: \(style.wrapped(description, at: 13))\n"
      }
    }.joined()
  }
}
