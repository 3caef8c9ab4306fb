package import ClusterModel
package import KubernetesAPI
import MetalLBAPI

extension MoveHistory {
  /// Formats the moves as a table to be shown below a Service's explanation.
  package func text(_ style: TerminalStyle = .plain, now: Timestamp) -> TerminalText {
    let failures: TerminalText = nodeFailures.map { "\($0.time.rfc3339)  \($0.message)\n" }.joined()
    if let queryFailure {
      return "\nHISTORY\nNot available: \(queryFailure.historyText).\n\(failures)"
    }
    var text: TerminalText = "\nHISTORY\n"
    if entries.isEmpty {
      text += queryFailuresByNode.isEmpty ? "No moves were recorded.\n" : ""
    } else {
      text += TextTable(entries).text(style)
    }
    text += failures
    for (node, queryFailure) in queryFailuresByNode.sorted(by: { $0.key < $1.key }) {
      text += "warning: moves to \(node) are not shown: \(queryFailure.text)\n"
    }
    if let (node, since) = shortestHistory {
      text +=
        "The history is complete for the last \(now.duration(since: since).ageText), since the speaker on \(node) started.\n"
    }
    return text
  }

  package var json: JSONValue { .array(entries.map(\.json) + nodeFailures.map(\.json)) }
}

extension ProbeReport.QueryFailure {
  /// The reason why no history is available.
  var historyText: String {
    switch self {
    case .upstream: "upstream MetalLB speakers do not record moves"
    case .noSpeaker: "there is no speaker to query"
    case .disabled, .forbidden, .busy, .timedOut, .undelivered, .notServed: text
    }
  }
}

extension MoveHistory.Entry: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "TIME") { .text($0.move.at.time.rfc3339) },
    .init(key: "time") { .text($0.move.at.time.rfc3339Micro) },
    .init(column: "FROM", key: "from") { .text($0.move.from) },
    .init(column: "TO", key: "to") { .text($0.node) },
    .init(column: "CAUSE", key: "cause") { .text($0.move.cause) },
    .init(key: "addresses") { .list($0.move.addresses) },
    .init(column: "UNANNOUNCED", placeholder: "unknown") { .text($0.gapText) },
    .init(key: "downtimeMilliseconds") { .number($0.move.gapMilliseconds) },
  ]

  private var gapText: String? {
    move.gapMilliseconds.map { $0 == 0 ? "-" : "up to \(Duration.milliseconds($0).gapText)" }
  }
}

extension MoveHistory.NodeFailure: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "time") { .text($0.time.rfc3339Micro) },
    .init(key: "cause") { _ in .text("nodeFailure") },
    .init(key: "message") { .text($0.message) },
  ]
}
