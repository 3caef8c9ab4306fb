package import ClusterModel
package import Diagnosis
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension ServiceExplanation {
  /// Formats the explanation as a headline followed by one line per check.
  ///
  /// - Parameter isWide: Whether to also show the details of passing checks, such as why a pool was skipped.
  package func text(_ style: TerminalStyle = .plain, isWide: Bool = false) -> TerminalText {
    var text = style.wrapped(headline(style)) + "\n\n"
    let labels: [TerminalText] = checks.map { "\($0.label)" }
    let names = max(Finding.Step.connection.rawValue.count, labels.map(\.width).max() ?? 0)
    let states = checks.map(\.state.label.count).max() ?? 0
    for (check, label) in zip(checks, labels) {
      let name = label.padded(to: names)
      let state = check.state.text(style, width: states)
      let message = style.wrapped("\(check.message)", at: names + states + 4)
      let line: TerminalText = "\(name)  \(state)  \(message)"
      text += line.trimmingTrailingSpaces + "\n"
      guard isWide || check.state != .ok else { continue }
      let subjects: [TerminalText] = check.details.map { "\($0.subject)" }
      let width = subjects.map(\.width).max() ?? 0
      for (detail, subject) in zip(check.details, subjects) {
        text +=
          TerminalText.spaces(names + 4) + subject.padded(to: width)
          + "  \(style.wrapped("\(detail.text)", at: names + width + 6))\n"
      }
    }
    // Remove the trailing spaces left behind when a whole message wraps to the next line.
    if style.isTerminal {
      text = TerminalText(verbatim: text.description.replacing(#/ +\n/#, with: "\n"))
    }
    // If a check failed, omit the advice for warnings, because the user could mistake that advice for the fix.
    let failed = checks.filter(\.affectsResult)
    var advice: [Advice] = []
    for step in (failed.isEmpty ? checks : failed).flatMap(\.advice) where !advice.contains(step) {
      advice.append(step)
    }
    return text + advice.text(style)
  }

  private func headline(_ style: TerminalStyle) -> TerminalText {
    let list = addresses.map(\.description).joined(separator: ", ")
    let subject = "Service \(service)" + (list.isEmpty ? "" : " (\(list))")
    switch result {
    case .works: return "\(subject) is working"
    case .looksHealthy:
      if let port = checks.first(where: { $0.step == .ports }) {
        return "\(subject) \(style.warning("may be misconfigured")): \(port.message)"
      }
      let gap = checks.first { $0.reason == .notProbed }?.message ?? "connectivity was not verified"
      return "\(subject) looks correct, but \(gap)"
    case .unclear:
      return "\(subject) \(style.warning("could not be verified"))"
        + (cause?.headline.map { ": \($0)" } ?? "")
    case .broken:
      let noun = failedPorts.count == 1 ? "port" : "ports"
      let scope = failedPorts.isEmpty ? "" : " on \(noun) \(failedPorts.formattedList(limit: 4))"
      return
        "Service \(service) is \(style.error("not working"))\(scope): \(cause?.headline ?? cause?.message ?? "")"
    }
  }

  package var json: JSONValue {
    var object: JSONValue = [
      "service": ["namespace": .string(service.namespace), "name": .string(service.name)],
      "addresses": .strings(addresses.map(\.description)), "result": .string(result.rawValue),
      "checks": checks.map(CheckRow.init).json,
      "pools": .array(
        poolOutcomes.map { ["name": .string($0.name), "reason": .string($0.outcome)] }),
      "nodes": .array(
        nodeOutcomes.map { ["name": .string($0.name), "reason": .string($0.outcome)] }),
      "peers": sessions.json,
    ]
    object["failover"] = failover.map { ForecastRow(traffic: nil, forecast: $0).json }
    return object
  }
}

extension CheckState {
  /// The name in text output.
  var label: String { self == .skipped ? "-" : rawValue }

  /// Returns the state's name, padded with spaces and colored if the style supports color.
  package func text(_ style: TerminalStyle, width: Int) -> TerminalText {
    let text: TerminalText = "\(label)"
    let name =
      switch self {
      case .ok, .unknown: text
      case .warning: style.warning(text)
      case .failed: style.error(text)
      case .skipped: style.faint(text)
      }
    return name + .spaces(width - text.width)
  }
}

extension ReadIssues {
  private static let undecodableObjectLimit = 5

  /// Formats the issues as a footer for a command's output.
  package func text(commands: CommandBuilder, style: TerminalStyle = .plain) -> TerminalText {
    var commands = commands
    commands.user = user
    var lines = failedRequests.sorted().map { style.paragraph("warning: failed to query \($0)") }
      .joined()
    let undecodable = undecodableObjects.sorted()
    for message in undecodable.prefix(Self.undecodableObjectLimit) {
      lines += style.paragraph("warning: \(message)")
    }
    if undecodable.count > Self.undecodableObjectLimit {
      lines += "… and \(undecodable.count - Self.undecodableObjectLimit) more\n"
    }
    if let failure = webhookProbeFailure {
      lines += style.paragraph(
        "note: webhook reachability not checked: cannot create a pool as a dry run (\(failure.text))"
      )
    }
    if !otherInstallations.isEmpty {
      lines += style.sentence(
        "MetalLB is also installed in \(otherInstallations.formattedList()). To inspect another installation, run:",
        followedBy: commands.metallb("status", metalLBNamespace: otherInstallations[0]))
    }
    if let namespace = forbiddenQueryNamespace {
      lines += style.sentence(
        "You do not have permission to query the speakers. An administrator can grant it with:",
        followedBy: commands.grantRoleCommand("metallb-tools-probe", in: namespace))
    }
    if !forbiddenResources.isEmpty {
      lines += style.sentence(
        "You do not have permission to read \(forbiddenResources.sorted().joined(separator: ", ")). An administrator can grant it with:",
        followedBy: commands.grantRoleCommand("metallb-tools-view"))
    }
    return lines
  }

  package var json: JSONValue {
    .strings(forbiddenResources.sorted() + failedRequests.sorted() + undecodableObjects.sorted())
  }
}
