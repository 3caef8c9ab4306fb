import KubernetesAPI
import LegacyConfiguration
package import MetalLBAPI

/// A problem that one or more components report in their ConfigurationStates.
package struct ReportedProblem: Sendable {
  /// The report of the first component.
  package var problem: ConfigurationState.Problem
  /// The states that contain the problem, sorted by name.
  package var states: [ConfigurationState] = []

  private struct Key: Hashable {
    var identity: ConfigurationState.Problem
    /// Distinguishes the problems of one component that have the same identity.
    var occurrence: Int
  }

  /// Combines the reports of all components.
  ///
  /// The result omits the errors and warnings that the caller has found itself, and the rejections by FRR, which
  /// have a condition of their own.
  package static func all(
    in states: [ConfigurationState], except errors: [ConfigurationProblem],
    _ warnings: [ConfigurationWarning]
  ) -> [Self] {
    let found =
      errors.map { ConfigurationState.Problem($0) }
      + (warnings + warnings.map(\.asRendered)).map { ConfigurationState.Problem($0) }
    // A message without a source is omitted only if it would be shown twice.
    let known = Set(found.flatMap { [$0.identity, .init($0.severity, message: $0.message)] })
    var reports: [Key: Self] = [:]
    for state in states.sorted(by: { $0.metadata.name < $1.metadata.name }) {
      var counts: [ConfigurationState.Problem: Int] = [:]
      for problem in state.problems where problem.reason != FieldError.Reason.rejectedByFRR.rawValue
      {
        let identity = problem.identity
        guard !known.contains(identity) else { continue }
        let key = Key(identity: identity, occurrence: counts[identity, default: 0])
        counts[identity] = key.occurrence + 1
        reports[key, default: Self(problem: problem)].states.append(state)
      }
    }
    return reports.values.sorted { $0.problem.message < $1.problem.message }
  }
}

extension ConfigurationState.Problem {
  /// The limits of `status.problems`. The limit per reason keeps one repeated mistake from displacing all others.
  private static let maximumCount = 128
  private static let maximumCountPerReason = 32
  private static let maximumTextLength = 1024

  /// Returns the value of `status.problems`, or nil if there is nothing to report.
  package static func entries(errors: [ConfigurationProblem], warnings: [ConfigurationWarning])
    -> [Self]?
  {
    var counts: [String?: Int] = [:]
    var entries: [Self] = []
    for entry in errors.map({ Self($0) }) + warnings.map({ Self($0) })
    where entries.count < maximumCount && counts[entry.reason, default: 0] < maximumCountPerReason {
      counts[entry.reason, default: 0] += 1
      entries.append(entry)
    }
    return entries.isEmpty ? nil : entries
  }

  fileprivate init(_ problem: ConfigurationProblem) {
    let field = problem.error.field.truncated(to: Self.maximumTextLength)
    self.init(
      .error, reason: problem.error.reason.rawValue, source: Self.source(problem.object),
      field: field.isEmpty ? nil : field,
      message: problem.description.truncated(to: Self.maximumTextLength))
  }

  fileprivate init(_ warning: ConfigurationWarning) {
    self.init(
      .warning, reason: warning.reason.rawValue, source: Self.source(warning.object),
      field: warning.field, message: warning.description.truncated(to: Self.maximumTextLength))
  }

  private static func source(_ object: ConfigurationObject) -> Source {
    Source(
      kind: object.reference.kind, name: object.reference.name,
      entry: object.entry?.truncated(to: maximumTextLength))
  }

  /// Returns whether the problem is an error in the object.
  package func rejects(_ object: ConfigurationObject) -> Bool {
    isError && source == Self.source(object)
  }

  /// Returns whether the speaker's node can use none of the advertisement's interfaces.
  package func reportsNoInterface(for advertisement: ConfigurationObject) -> Bool {
    reason == ConfigurationWarning.Reason.noInterface.rawValue
      && source == Self.source(advertisement)
  }
}

extension ConfigurationWarning {
  /// The warning as the controller reports it. The controller reads AddressPools from the operator's ConfigMap.
  fileprivate var asRendered: Self {
    guard object.reference.kind == AddressPool.resource.kind else { return self }
    let configMap = ConfigMap(
      metadata: ObjectMeta(
        name: LegacyDocument.configMapName, namespace: object.reference.namespace))
    return Self(
      object: ConfigurationObject(configMap, pool: object.reference.name ?? ""), reason: reason,
      message)
  }
}
