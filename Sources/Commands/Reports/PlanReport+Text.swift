package import ChangePlanning
import ClusterModel
package import KubernetesAPI
package import ServiceAssignment

extension PlanReport {
  /// Formats the plan as a table, followed by problems, warnings and the objects that were not checked.
  ///
  /// - Parameter isWide: Whether to also show the pools.
  package func text(_ style: TerminalStyle, isWide: Bool = false) -> TerminalText {
    var text: TerminalText = ""
    if !plan.changes.isEmpty {
      text = TextTable(plan.changes, isWide ? .wide : .overview).text(style)
    }
    if isVerified, !isDisruptive {
      text += "No Service would lose its address or its announcement.\n"
    }
    for problem in problems { text += style.paragraph("error: \(problem)") }
    for change in unverified { text += style.paragraph("not verified: \(change)") }
    for warning in warnings { text += style.paragraph("warning: \(warning)") }
    if !skipped.isEmpty {
      let names = skipped.formattedList(limit: isWide ? skipped.count : 20)
      text += style.paragraph("not checked: the effect of \(names)")
    }
    return text
  }

  package var json: JSONValue {
    [
      "disruptive": .bool(isDisruptive), "verified": .bool(isVerified),
      "changes": plan.changes.json,
      "problems": .strings(problems), "warnings": .strings(warnings),
      "unverified": .strings(unverified), "skipped": .strings(skipped),
    ]
  }
}

extension AssignmentPlan.Change: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NAMESPACE", key: "namespace") { .text($0.service.namespace) },
    .init(column: "SERVICE", key: "name") { .text($0.service.name) },
    .init(column: "CHANGE", key: "change") { .text($0.kind.rawValue) },
    .init(column: "ADDRESS", key: "before") { .list($0.before) },
    .init(column: "NEW ADDRESS", key: "after") { .list($0.after) },
    .init(column: "POOL", key: "poolsBefore", minimumDetail: .wide) { .list($0.poolsBefore) },
    .init(column: "NEW POOL", key: "poolsAfter", minimumDetail: .wide) { .list($0.poolsAfter) },
    .init(column: "REASON", key: "message", placeholder: "") { .text($0.reason) },
  ]
}
