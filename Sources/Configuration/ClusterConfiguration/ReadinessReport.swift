package import KubernetesAPI
package import MetalLBAPI

/// The readiness of each object that an assessment covers.
///
/// Any problem makes an object not ready, even if part of it or an earlier version is in effect. Warnings appear only
/// in the message, because a later sync wave often resolves them, and that wave waits until the object is ready.
package struct ReadinessReport: Sendable {
  private let generations: [ConfigurationObject: Int64]
  private let problems: [ConfigurationObject: [ConfigurationProblem]]
  private let warnings: [ConfigurationObject: [ConfigurationWarning]]

  /// - Parameter assessment: The result of assembling `sources`, with the problems of all components.
  package init(_ assessment: ConfigurationAssessment, of sources: ConfigurationSources) {
    var generations: [ConfigurationObject: Int64] = [:]
    func addGenerations(of kind: some AnyConfigurationKind) {
      for object in sources[keyPath: kind.objects] {
        generations[ConfigurationObject(object)] = object.metadata.generation
      }
    }
    for kind in ConfigurationSources.currentKinds { addGenerations(of: kind) }
    for source in sources.unreadable { generations[source.object] = source.metadata?.generation }
    self.generations = generations
    problems = Dictionary(grouping: assessment.problems, by: \.object)
    warnings = Dictionary(grouping: assessment.warnings, by: \.object)
  }

  /// Returns the readiness of a resource, or `nil` if this generation of the resource was not assessed.
  package func readiness(of resource: some KubernetesResource) -> Readiness? {
    let object = ConfigurationObject(resource)
    guard let assessed = generations[object], assessed == resource.metadata.generation else {
      return nil
    }
    let problems = problems[object] ?? []
    guard let decisive = problems.first(where: { !$0.error.isMissingReference }) ?? problems.first
    else {
      let lines = warnings[object]?.map(\.message) ?? ["the resource is part of the configuration"]
      return Readiness(
        .ready, reason: ReadinessReason.accepted.rawValue, message: lines.joined(separator: "\n"))
    }
    return Readiness(
      decisive.error.isMissingReference ? .reconciling : .stalled,
      reason: decisive.error.reason.rawValue,
      message: problems.map(\.details).joined(separator: "\n"),
      conflictsWith: problems.flatMap(\.error.conflictsWith))
  }
}
