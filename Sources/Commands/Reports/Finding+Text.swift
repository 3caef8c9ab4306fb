package import Diagnosis
import KubernetesAPI

extension Finding: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "state") { .text($0.state.rawValue) },
    .init(key: "reason") { .text($0.reason?.rawValue) },
    .init(key: "object") { .text($0.subject.description) },
    .init(key: "message") { .text($0.message) },
    .init(key: "fixes") { .list($0.advice.fixes) },
    .init(key: "nextSteps") { $0.advice.nextStepsJSON },
  ]
}

/// A finding as a line of `explain`.
struct CheckRow: ReportRow {
  let finding: Finding

  static let fields: [ReportField<Self>] = [
    .init(key: "check") { .text($0.finding.step?.rawValue) },
    .init(key: "peer") { .text($0.finding.peer) },
    .init(key: "state") { .text($0.finding.state.rawValue) },
    .init(key: "reason") { .text($0.finding.reason?.rawValue) },
    .init(key: "message") { .text($0.finding.message) },
    .init(key: "fixes") { .list($0.finding.advice.fixes) },
    .init(key: "nextSteps") { $0.finding.advice.nextStepsJSON },
    .init(key: "details") {
      .object(JSONObject($0.finding.details.map { ($0.subject, .string($0.text)) }))
    },
  ]

}

extension Finding {
  /// The names in text output that differ from the raw values.
  private static let stepLabels: [Step: String] = [
    .serviceClass: "class", .dataPlane: "data plane", .flows: "UDP", .neighborResolution: "ARP/NDP",
    .localConnection: "from here",
  ]

  /// The name in the output of `explain`, such as `address` or the name of a BGP peer.
  var label: String {
    guard let step else { return subject.description }
    return peer ?? Self.stepLabels[step, default: step.rawValue]
  }

  /// The width of the column in which `install` and `uninstall` show the state.
  static let stateWidth = CheckState.warning.label.count

  /// Formats the state, the message and the advice.
  package func text(_ style: TerminalStyle, stateWidth: Int = stateWidth) -> TerminalText {
    let label = state.text(style, width: stateWidth)
    return "\(label)   \(style.wrapped("\(message)", at: stateWidth + 3))\n\(advice.text(style))"
  }
}

extension [Advice] {
  /// The commands that repair the problem.
  var fixes: [String] {
    compactMap { if case .fix(let command, _) = $0 { command.description } else { nil } }
  }

  /// The next steps as JSON objects with a `description` and an optional `command`.
  var nextStepsJSON: JSONValue {
    .array(
      compactMap { advice in
        guard case .nextStep(let description, let command) = advice else { return nil }
        var object: JSONObject = ["description": .string(description)]
        object["command"] = command.map { .string($0.description) }
        return .object(object)
      })
  }

  /// Formats the advice. Commands are never wrapped, so that they can be copied.
  package func text(_ style: TerminalStyle) -> TerminalText {
    map { advice -> TerminalText in
      switch advice {
      case .fix(let command, let caveat):
        "  fix: \(command)\n" + (caveat.map { "  note: \(style.wrapped("\($0)", at: 8))\n" } ?? "")
      case .nextStep(let description, let command?):
        "  next step: \(style.wrapped("\(description):", at: 13))\n             \(command)\n"
      case .nextStep(let description, nil):
        "  next step: \(style.wrapped("\(description)", at: 13))\n"
      }
    }.joined()
  }
}
