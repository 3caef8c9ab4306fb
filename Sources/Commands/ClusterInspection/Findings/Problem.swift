import ClusterConfiguration
import KubernetesAPI

/// An error or warning about an installation.
package struct Problem: Sendable, Hashable {
  /// The severity: `failed` or `warning`.
  package var state: CheckState
  package var reason: FindingReason
  /// The affected object, for example `service shop/web`, `IPAddressPool gold` or `node worker-1`.
  package var object: String
  package var message: String
  package var advice: [Advice]
  /// The affected nodes, if the problem is node-specific.
  package var nodes: [String]

  package init(
    _ state: CheckState, _ reason: FindingReason, _ object: String, _ message: String,
    advice: [Advice] = [], nodes: [String] = []
  ) {
    self.state = state
    self.reason = reason
    self.object = object
    self.message = message
    self.advice = advice
    self.nodes = nodes
  }
}

extension Problem {
  /// Converts a warning that the webhooks and the controller also report.
  init(_ warning: ConfigurationWarning, commands: CommandBuilder) {
    let reference = warning.object.reference
    self.init(
      .warning, warning.reason == .outsideSubnet ? .outsideSubnet : .likelyMistake,
      reference.kindAndName, "\(reference.kindAndName): \(warning.message)",
      advice: [commands.editAdvice(for: reference)])
  }
}

extension Problem: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "state") { .text($0.state.rawValue) },
    .init(key: "reason") { .text($0.reason.rawValue) },
    .init(key: "object") { .text($0.object) },
    .init(key: "message") { .text($0.message) },
    .init(key: "fixes") { .list($0.advice.fixes) },
    .init(key: "nextSteps") { $0.advice.nextStepsJSON },
  ]
}

extension Sequence {
  /// Groups the elements that have the same cause, in the order of their first appearance. No group is empty.
  func groups<Cause: Hashable>(
    by cause: (Element) -> Cause
  ) -> [(cause: Cause, members: [Element])] {
    Dictionary(grouping: enumerated()) { cause($0.element) }
      .sorted { $0.value[0].offset < $1.value[0].offset }
      .map { ($0.key, $0.value.map(\.element)) }
  }
}
