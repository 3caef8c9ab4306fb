package import KubernetesAPI
import MetalLBAPI

extension MoveHistory {
  /// The moves as a table below an explanation.
  package func text(_ style: TerminalStyle = .plain, now: Timestamp) -> String {
    let failures = failures.map { "\($0.at.rfc3339)  \($0.message)\n" }.joined()
    if let silence { return "\nHISTORY\n\(silence.historyText)\n\(failures)" }
    var text = "\nHISTORY\n"
    if entries.isEmpty {
      text += silent.isEmpty ? "no speaker remembers a move\n" : ""
    } else {
      text += TextTable(entries).text(style)
    }
    text += failures
    for (node, silence) in silent.sorted(by: { $0.key < $1.key }) {
      text += "the moves to \(node) are missing: its speaker is silent (\(silence.text))\n"
    }
    if let (node, since) = shortest {
      text +=
        "complete for the last \(now.duration(since: since).ageText): then the speaker on \(node) started\n"
    }
    return text
  }

  package var json: JSONValue {
    .array(
      (entries.json.arrayValue ?? [])
        + failures.map {
          [
            "at": .string($0.at.rfc3339Micro), "cause": .string(NodeFailureEvent.reason),
            "message": .string($0.message),
          ]
        })
  }
}

extension WireProof.Silence {
  /// The reason why there is no history.
  package var historyText: String {
    switch self {
    case .notWanted: "speakers remember it, and were not asked"
    case .forbidden: "you may not ask speakers"
    case .upstream: "speakers of upstream remember no moves"
    case .nobody: "there is no speaker to ask"
    case .busy, .noAnswer, .undelivered, .notServed: text
    }
  }
}

extension Duration {
  /// The time without an owner: `0.74 s`.
  package var gapText: String {
    let hundredths =
      components.seconds * 100 + (components.attoseconds + 5_000_000_000_000_000)
      / 10_000_000_000_000_000
    let rest = hundredths % 100
    return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest) s"
  }
}

extension ServiceL2Status.Previous {
  /// The last move of a Service: `3d ago from worker-1, which died: at most 0.74 s without owner`.
  func text(now: Timestamp) -> String {
    let reason =
      switch MoveCause(anySpelling: cause) {
      case .death: "which died"
      case .handover: "whose speaker ended"
      case .drain: "which was being drained"
      case .configuration: "as configuration or endpoints had changed"
      case .rebalance: "for an even share"
      case .start: "as this node had come back"
      case nil: cause
      }
    let gap = gapMilliseconds.flatMap { milliseconds in
      milliseconds < 5
        ? nil : ": at most \(Duration.milliseconds(milliseconds).gapText) without owner"
    }
    return "\(now.duration(since: at).ageText) ago from \(node), \(reason)\(gap ?? "")"
  }
}
