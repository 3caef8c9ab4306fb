package import Announcement
package import ChangePlanning
package import KubernetesAPI

extension RebalancePlan {
  /// Returns the plan that `rebalance` shows.
  package func text(_ style: TerminalStyle) -> TerminalText {
    guard balancedServiceCount > 0 else {
      return style.paragraph(
        "No Services use Balanced placement. To enable it, set spec.extensions.placement to Balanced in an L2Advertisement."
      )
    }
    guard !moves.isEmpty else { return "Addresses are already evenly distributed.\n" }
    return TextTable(moves).text(style)
      + (isVerified
        ? ""
        : style.paragraph(
          "This plan is unverified: no speaker reported the state of the nodes, so it assumes that every eligible node has the required interfaces."
        ))
  }

  package var json: JSONValue { ["moves": moves.json, "verified": .bool(isVerified)] }
}

extension AddressOwners.Move: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NAMESPACE") { .list(Set($0.services.map(\.namespace)).sorted()) },
    .init(column: "SERVICE") { .list($0.services.map(\.name)) },
    .init(key: "services") { .list($0.services) },
    .init(column: "ADDRESS", key: "addresses") { .list($0.addresses) },
    .init(column: "FROM", key: "from") { .text($0.from) },
    .init(column: "TO", key: "to") { .text($0.to) },
  ]
}
