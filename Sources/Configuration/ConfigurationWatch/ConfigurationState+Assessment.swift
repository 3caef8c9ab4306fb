import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

extension ConfigurationState.Status {
  /// The API's limit for the message of a condition.
  private static let maximumMessageLength = 32_768

  /// Creates the status for an assessment, which is nil before the first assessment. A condition keeps its transition
  /// time while its status is unchanged.
  init(
    _ assessment: ConfigurationAssessment?, by component: ConfigurationStateWriter.Component,
    previous: Self?, now: Timestamp
  ) {
    guard let assessment else {
      self.init(result: "Unknown")
      return
    }
    var validity = Condition(
      type: "\(component.reconcilerName)Valid", status: ConditionStatus(assessment.isValid),
      lastTransitionTime: now, reason: assessment.isValid ? "Reconciled" : "ConfigurationError",
      message: Self.joined(assessment.problems.map(\.description)))
    // Warnings do not make the configuration invalid, so they have a condition of their own.
    let isClean = assessment.warnings.isEmpty
    var warnings = Condition(
      type: "\(component.reconcilerName)Warnings", status: ConditionStatus(!isClean),
      lastTransitionTime: now, reason: isClean ? "NoWarnings" : "LikelyMistakes",
      message: Self.joined(assessment.warnings.map(\.description)))
    validity.preserveTransitionTime(from: previous)
    warnings.preserveTransitionTime(from: previous)
    var conditions = [validity]
    /// Adds a condition that is present only while there are messages to report.
    func add(_ type: String, _ reason: String, _ messages: [String]) {
      guard !messages.isEmpty else { return }
      var condition = Condition(
        type: type, status: .true, lastTransitionTime: now, reason: reason,
        message: Self.joined(messages))
      condition.preserveTransitionTime(from: previous)
      conditions.append(condition)
    }
    if component.acceptsQueries {
      add(
        ConfigurationState.acceptsQueriesCondition, "Supported",
        ["the speaker responds to queries from the metallb command"])
    }
    conditions.append(warnings)
    add(
      ConfigurationState.rejectedByFRRCondition, FieldError.Reason.refusedByFRR.rawValue,
      assessment.problems.filter { $0.error.reason == .refusedByFRR }.map(\.description))
    add(
      ConfigurationState.withoutHostRulesCondition,
      ConfigurationWarning.Reason.noHostRules.rawValue,
      assessment.warnings.filter { $0.reason == .noHostRules }.map(\.message))
    self.init(
      result: assessment.isValid ? .valid : .invalid,
      errorSummary: assessment.isValid ? nil : validity.message, conditions: conditions)
  }

  /// Joins as many messages as fit, one per line.
  private static func joined(_ messages: [String]) -> String {
    var text = ""
    var length = 0
    for (index, message) in messages.enumerated() {
      length += message.count + 1
      // Leave room for the last line.
      guard length <= maximumMessageLength - 40 else {
        return text + (text.isEmpty ? "" : "\n") + "… and \(messages.count - index) more"
      }
      text += (text.isEmpty ? "" : "\n") + message
    }
    return text
  }
}

extension Condition {
  fileprivate mutating func preserveTransitionTime(from status: ConfigurationState.Status?) {
    guard let before = status?.conditions?.first(where: { $0.type == type }),
      before.status == self.status
    else { return }
    lastTransitionTime = before.lastTransitionTime
  }
}
