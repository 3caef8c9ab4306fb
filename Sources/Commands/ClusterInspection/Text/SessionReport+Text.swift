package import KubernetesAPI
import MetalLBAPI

extension SessionReport {
  /// If there are more sessions than this, the table starts with the sessions that are not established.
  private static let failuresFirstThreshold = 20

  package func text(_ style: TerminalStyle = .plain, isWide: Bool = false) -> String {
    if let emptyReason { return text(of: emptyReason, style) + (isWide ? unselectedNodesText : "") }
    let up = sessions.count(where: \.isEstablished)
    let total = sessions.count.counted("BGP session")
    let unknown = sessions.count { $0.reportedState == nil && !$0.isRejected }
    var text =
      hasSessionState
      ? "\(up) of \(total) established\(unknown > 0 ? ", \(unknown) in an unknown state" : "")\n\n"
      : "\(total) configured; no speaker reports session state\n\n"
    let shown =
      sessions.count > Self.failuresFirstThreshold
      ? sessions.filter { !$0.isEstablished } + sessions.filter(\.isEstablished) : sessions
    let table = TextTable(shown, isWide ? .wide : .overview) { session in
      session.nextStep.map { String([Advice.nextStep($0)].text(style).dropLast()) }
    }
    text += table.text(style) + invalidPeerText(style)
    for peer in peersWithoutSessions {
      text +=
        style.paragraph("warning: BGPPeer \(peer) does not select any node that runs a speaker")
    }
    return text + (isWide ? unselectedNodesText : "")
  }

  private func text(of reason: EmptyReason, _ style: TerminalStyle) -> String {
    invalidPeerErrors.isEmpty ? reason.text + "\n" : invalidPeerText(style)
  }

  private func invalidPeerText(_ style: TerminalStyle) -> String {
    invalidPeerErrors.values.sorted().map { style.paragraph("error: \($0)") }.joined()
  }

  private var unselectedNodesText: String {
    unselectedNodes.map { "BGPPeer \($0.peer) does not select node \($0.node)\n" }.joined()
  }

  /// Formats one line per prefix and peer.
  ///
  /// - Parameter namespace: Limits the output to the routes of Services in this namespace. Nil shows all routes.
  package func routesText(
    _ style: TerminalStyle = .plain, namespace: String? = nil
  ) -> String {
    if let emptyReason { return text(of: emptyReason, style) }
    var table = TextTable(
      header: [
        "NODE", "PEER", "PREFIX", "NEXT HOP", "LOCALPREF", "COMMUNITIES", "SERVICES",
      ])
    for session in sessions {
      for route in session.reportedState?.routes ?? []
      where namespace.map({ route.belongsToService(in: $0) }) ?? true {
        table.add([
          session.node, session.peer, route.prefix, route.nextHop,
          route.localPref.map { "\($0)" } ?? "-", (route.communities ?? []).cell,
          (route.services ?? []).cell,
        ])
      }
    }
    // Speakers omit routes if the response would be too long.
    let omissions = sessions.compactMap { session -> String? in
      let listed = session.reportedState?.routes?.count ?? 0
      guard let sent = session.reportedState?.routeCount, sent > listed else { return nil }
      return
        "Showing \(listed) of \(sent.counted("prefix", "prefixes")) that \(session.node) advertises to \(session.peer).\n"
    }
    let unknown = Set(sessions.filter { $0.reportedState == nil }.map(\.node)).sorted()
    let isUnconfirmed = sessions.contains { $0.reportedState?.configured != nil }
    let note =
      isUnconfirmed
      ? "These routes are configured. frr-k8s does not report whether it sent them.\n" : ""
    return table.text(style) + omissions.joined() + note
      + (unknown.isEmpty ? "" : "The routes of \(unknown.formattedList()) are unknown.\n")
  }

  package var json: JSONValue {
    [
      "result": .string(result.rawValue), "sessions": sessions.json,
      "errors": .strings(invalidPeerErrors.values.sorted()),
    ]
  }
}

extension SessionReport.EmptyReason {
  fileprivate var text: String {
    switch self {
    case .noPeer: "No BGP peers are configured."
    case .unreadable(let kind): "Cannot list BGP sessions: failed to read \(kind.plural)."
    case .notSelected:
      "No BGP sessions are expected: no BGPPeer selects a node that runs a speaker."
    }
  }
}

extension SpeakerResponse.Route {
  fileprivate func belongsToService(in namespace: String) -> Bool {
    (services ?? []).contains { $0.hasPrefix("\(namespace)/") }
  }
}
