import ClusterConfiguration
import Announcement
package import ClusterModel
import Diagnosis
package import KubernetesAPI
import MetalLBAPI

extension SessionReport {
  /// If there are more sessions than this, the table starts with the sessions that are not established.
  private static let failuresFirstThreshold = 20

  /// Returns the output of `peers`.
  package func text(_ style: TerminalStyle = .plain, isWide: Bool = false) -> TerminalText {
    if let emptyReason { return text(of: emptyReason, style) + (isWide ? unselectedNodesText : "") }
    let up = sessions.count(where: \.isEstablished)
    let total = sessions.count.counted("BGP session")
    let unknown = sessions.count { $0.reportedState == nil && !$0.isRejected }
    var text: TerminalText =
      hasSessionState
      ? "\(up) of \(total) established\(unknown > 0 ? ", \(unknown) in an unknown state" : "")\n\n"
      : "\(total) configured; no speaker reports session state\n\n"
    let shown =
      sessions.count > Self.failuresFirstThreshold
      ? sessions.filter { !$0.isEstablished } + sessions.filter(\.isEstablished) : sessions
    let table = TextTable(shown, isWide ? .wide : .overview) { session in
      session.nextStep.map { [Advice.nextStep($0)].text(style).trimmingTrailingNewline }
    }
    text += table.text(style) + invalidPeerText(style)
    for peer in peersWithoutSessions {
      text +=
        style.paragraph("warning: BGPPeer \(peer) does not select any node that runs a speaker")
    }
    return text + (isWide ? unselectedNodesText : "")
  }

  private func text(of reason: EmptyReason, _ style: TerminalStyle) -> TerminalText {
    invalidPeerErrors.isEmpty ? "\(reason.text)\n" : invalidPeerText(style)
  }

  private func invalidPeerText(_ style: TerminalStyle) -> TerminalText {
    invalidPeerErrors.values.sorted().map { style.paragraph("error: \($0)") }.joined()
  }

  private var unselectedNodesText: TerminalText {
    unselectedNodes.map { "BGPPeer \($0.peer) does not select \($0.nodes.formattedList())\n" }
      .joined()
  }

  /// Formats one line per prefix and peer.
  ///
  /// - Parameter namespace: Limits the output to the routes of Services in this namespace. Nil shows all routes.
  package func routesText(
    _ style: TerminalStyle = .plain, namespace: String? = nil
  ) -> TerminalText {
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
    let omissions = sessions.compactMap { session -> TerminalText? in
      let listed = session.reportedState?.routes?.count ?? 0
      guard let sent = session.reportedState?.routeCount, sent > listed else { return nil }
      return
        "Showing \(listed) of \(sent.counted("prefix", "prefixes")) that \(session.node) advertises to \(session.peer).\n"
    }
    let unknown = Set(sessions.filter { $0.reportedState == nil }.map(\.node)).sorted()
    let isUnconfirmed = sessions.contains { $0.reportedState?.configured != nil }
    let note: TerminalText =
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

extension SessionReport.Session: ReportRow {
  /// All fields of a session. To add a field, see `SessionDetail`.
  static let fields = basicFields + detailFields + errorFields

  private static let basicFields: [ReportField<Self>] = [
    .init(column: "NODE", key: "node") { .text($0.node) },
    .init(column: "PEER", key: "peer") { .text($0.peer) },
    .init(column: "ADDRESS", key: "address") { .text($0.address) },
    .init(key: "port") { .number($0.settings.port) },
    .init(column: "ASN", key: "peerASN", placeholder: "any") { .number($0.peerAS) },
    .init(column: "STATE", key: "state", placeholder: "unknown") {
      .text($0.reportedState?.state.rawValue)
    },
    .init(column: "AGE") { .text($0.age?.ageText) },
    .init(key: "since") { .text($0.reportedState?.since?.rfc3339) },
    .init(column: "SENT", key: "sent") { .number($0.reportedState?.sent) },
    .init(column: "BFD", key: "bfd") { .text($0.reportedState?.bfd?.rawValue) },
    .init(column: "DETECT", key: "detectionTime") {
      $0.reportedState?.details?[SessionDetail.detectionTimeKey]
    },
    .init(column: "VRF", key: "vrf", minimumDetail: .wide) { .text($0.settings.vrf) },
    .init(column: "LOCAL ASN", key: "localASN", minimumDetail: .wide) { .number($0.localAS) },
  ]

  private static let detailFields = SessionDetail.all.map { detail in
    ReportField<Self>(column: detail.column, minimumDetail: .wide) {
      $0.reportedState?.details?[detail.key]
    }
  }

  private static let errorFields: [ReportField<Self>] = [
    .init(column: "LAST ERROR", placeholder: "") { .text($0.lastError) },
    .init(key: "error") { $0.reportedState?.error.flatMap { try? JSONValue(encoding: $0) } },
    .init(key: "nextStep") { .text($0.nextStep) },
  ]

  /// The peer's AS number, or nil if the BGPPeer does not specify a fixed number.
  private var peerAS: UInt32? {
    if case .number(let number) = settings.peerASN { number } else { nil }
  }
}
