package import ChangePlanning
import ClusterModel
package import KubernetesAPI

extension DrainPlan {
  /// Returns the output of `plan --drain`.
  package func text(_ style: TerminalStyle) -> TerminalText {
    var text = movesText(style)
    if !servicesWithoutOtherPods.isEmpty {
      let names = servicesWithoutOtherPods.map(\.description).formattedList()
      text += style.paragraph(
        "All Pods of \(names) are on \(node). Connections fail from their eviction until a new Pod is ready. To avoid this gap, run a replica on another node."
      )
    }
    return switch heldConnections {
    case .notCounted: text
    case .counted(let count): text + "Node \(node) holds \(count.counted("open connection")).\n"
    case .unknown(let reason):
      text + style.paragraph("Cannot count the open connections on \(node): \(reason).")
    }
  }

  private func movesText(_ style: TerminalStyle) -> TerminalText {
    guard !rows.isEmpty || !undeterminedServices.isEmpty else {
      return "Node \(node) does not announce any addresses.\n"
    }
    var text = rows.isEmpty ? "" : TextTable(rows).text(style)
    if !undeterminedServices.isEmpty {
      let names = undeterminedServices.sorted().map(\.description).formattedList()
      text += style.paragraph("Cannot determine whether \(node) announces \(names).")
    }
    let moving = rows.filter { !$0.nextNodes.isEmpty }
    let movingLate = moving.filter { !$0.movesOnCordon }
    if !moving.isEmpty {
      let outlook =
        heldConnections == .notCounted
        ? "may break" : "continue while the node runs, if connection handover covers their Service"
      text += style.paragraph(
        "When an address moves, new connections immediately use the next node. Open connections through \(node) \(outlook). Connections to evicted Pods end with those Pods."
      )
    }
    if movingLate.contains(where: \.movesOnEviction) {
      text += style.paragraph(
        "With externalTrafficPolicy Local, an address moves when the Service's last Pod on \(node) is evicted. The Pod of a DaemonSet is not evicted, so its address moves on shutdown."
      )
    }
    for case (let doubt?, let affected) in rows.groups(by: \.doubt) {
      let names = affected.map(\.service.description).formattedList(limit: 3)
      text += style.paragraph(
        "\(affected[0].fails ? "Would fail" : "Not verified"): \(names): \(doubt).")
    }
    if !moving.isEmpty {
      text += style.paragraph(
        "Not checked: whether the next nodes forward connections, because none was sent through them, and whether the evicted Pods can start on other nodes."
      )
    }
    if !movingLate.isEmpty {
      text += style.paragraph(
        "To move addresses as soon as the node is cordoned, set spec.extensions.failover.drainOn to [Cordoned] in the MetalLB resource."
      )
    }
    if rows.contains(where: \.followsPod) {
      text += style.paragraph(
        "With externalTrafficPolicy Local, an address is unreachable from the eviction of its last Pod until a new Pod is ready on another eligible node. To avoid this gap, run a second replica."
      )
    }
    if rows.contains(where: { $0.nextNodes.isEmpty && !$0.followsPod }) {
      text += style.paragraph(
        "Some addresses have no other eligible node. They stay on \(node) and become unreachable when it shuts down."
      )
    }
    return text
  }

  package var json: JSONValue {
    [
      "node": .string(node), "disruptive": .bool(isDisruptive), "moves": rows.json,
      "verified": .bool(isVerified),
      "servicesWithoutOtherPods": .strings(servicesWithoutOtherPods.map(\.description)),
      "heldConnections": heldConnections.count.map { .integer(Int64($0)) } ?? .null,
    ]
  }
}

extension DrainPlan.Row: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NAMESPACE", key: "namespace") { .text($0.service.namespace) },
    .init(column: "SERVICE", key: "name") { .text($0.service.name) },
    .init(column: "ADDRESS", key: "addresses") { .list($0.addresses) },
    .init(column: "PROTOCOL", key: "protocol") { .text($0.announcementProtocol.rawValue) },
    .init(column: "NEXT NODE", placeholder: "none") { .text($0.nextNodes.formattedList(limit: 3)) },
    .init(key: "nextNodes") { .list($0.nextNodes) },
    .init(column: "MOVES") {
      guard $0.nextNodes.isEmpty else {
        return .text(
          $0.movesOnCordon ? "on cordon" : $0.movesOnEviction ? "on eviction" : "on shutdown")
      }
      return .text($0.followsPod ? "with its Pod" : "never")
    },
    .init(key: "movesOnCordon") { .bool($0.movesOnCordon) },
    .init(key: "movesOnEviction") { .bool($0.movesOnEviction) },
    .init(key: "followsPod") { .bool($0.followsPod) },
    .init(key: "message") { .text($0.doubt) },
  ]
}
