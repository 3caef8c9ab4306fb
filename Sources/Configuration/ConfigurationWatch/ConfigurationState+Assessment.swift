import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

extension ConfigurationState.Status {
  /// The maximum length of a condition message in the Kubernetes API.
  private static let maximumMessageLength = 32_768

  /// Creates the status for an assessment, or an `Unknown` status if there is no assessment yet. A condition keeps its
  /// transition time while its status is unchanged.
  init(
    _ assessment: ConfigurationAssessment?, by component: ConfigurationStateWriter.Component,
    metricsFailure: String?, previous: Self?, now: Timestamp
  ) {
    guard let assessment else {
      self.init(result: "Unknown")
      return
    }
    func condition(type: String, isTrue: Bool, reason: String, messages: [String])
      -> Condition
    {
      let status = ConditionStatus(isTrue)
      let before = previous?.conditions?.first { $0.type == type }
      let since = before.flatMap { $0.status == status ? $0.lastTransitionTime : nil }
      return Condition(
        type: type, status: status, lastTransitionTime: since ?? now, reason: reason,
        message: Self.conditionMessage(joining: messages))
    }
    let validity = condition(
      type: "\(component.reconcilerName)Valid", isTrue: assessment.isValid,
      reason: assessment.isValid ? "Reconciled" : "ConfigurationError",
      messages: assessment.problems.map(\.description))
    // Warnings do not make the configuration invalid, so they have a condition of their own.
    let hasWarnings = !assessment.warnings.isEmpty
    let warnings = condition(
      type: "\(component.reconcilerName)Warnings", isTrue: hasWarnings,
      reason: hasWarnings ? "LikelyMistakes" : "NoWarnings",
      messages: assessment.warnings.map(\.description))
    var conditions = [validity]
    /// Adds a condition that is present only while there are messages to report.
    func addCondition(type: String, reason: String, messages: [String]) {
      if !messages.isEmpty {
        conditions.append(condition(type: type, isTrue: true, reason: reason, messages: messages))
      }
    }
    if component.acceptsQueries {
      addCondition(
        type: ConfigurationState.acceptsQueriesCondition, reason: "Supported",
        messages: ["the speaker responds to queries from the metallb command"])
    }
    conditions.append(warnings)
    addCondition(
      type: ConfigurationState.rejectedByFRRCondition,
      reason: FieldError.Reason.rejectedByFRR.rawValue,
      messages: assessment.problems.filter { $0.error.reason == .rejectedByFRR }.map(\.description))
    addCondition(
      type: ConfigurationState.missingHostRulesCondition,
      reason: ConfigurationWarning.Reason.noHostRules.rawValue,
      messages: assessment.warnings.filter { $0.reason == .noHostRules }.map(\.message))
    addCondition(
      type: ConfigurationState.metricsUnavailableCondition, reason: "EndpointClosed",
      messages: metricsFailure.map { [$0] } ?? [])
    self.init(
      result: assessment.isValid ? .valid : .invalid,
      errorSummary: assessment.isValid ? nil : validity.message, conditions: conditions)
    problems = ConfigurationState.Problem.entries(
      errors: assessment.problems, warnings: assessment.warnings)
  }

  /// Joins as many messages as fit into a condition message, one per line.
  private static func conditionMessage(joining messages: [String]) -> String {
    var length = 0
    for (index, message) in messages.enumerated() {
      length += message.count + 1
      // Leave room for the final "… and N more" line.
      guard length <= maximumMessageLength - 40 else {
        let lines = messages[..<index] + ["… and \(messages.count - index) more"]
        return lines.joined(separator: "\n")
      }
    }
    return messages.joined(separator: "\n")
  }
}
