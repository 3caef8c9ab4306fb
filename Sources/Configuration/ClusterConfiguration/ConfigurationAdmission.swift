package import KubernetesAPI
import MetalLBAPI

/// Decides whether to admit a configuration change, taking the rest of the configuration into account.
///
/// A change is denied if the object itself is invalid or if it causes a new error in another object. A missing
/// reference is only a warning, because objects can be created in any order. For a new object, a warning is
/// suppressed if creating another object could resolve it. Such warnings are reported later if they persist.
package struct ConfigurationAdmission: Sendable {
  /// The reason for denying the change, as one line with the object, the field and the fix. Nil if the change is
  /// allowed.
  package var denial: String?
  /// The warnings that the change introduces.
  package var warnings: [String]

  /// - Parameters:
  ///   - before: The current sources.
  ///   - after: The sources after the change.
  ///   - object: The created or updated object, or nil for a deletion.
  ///   - isNew: Whether the object is being created.
  package init(
    before: ConfigurationSources, after: ConfigurationSources, object: ConfigurationObject?,
    isNew: Bool = false
  ) {
    var (old, new) = (ConfigurationAssembler(), ConfigurationAssembler())
    let previousAssessment = old.assemble(before)
    let assessment = new.assemble(after)
    let existingErrors = Set(previousAssessment.problems.map { ErrorKey($0) })
    let existingWarnings = Set(previousAssessment.warnings)
    let newProblems = assessment.problems.filter {
      $0.object.isSameObject(as: object) || !existingErrors.contains(ErrorKey($0))
    }
    // During a restore, the loser of a conflict can be created first. It must not keep the winner out.
    let winners = isNew ? before.conflictWinners : [:]
    let blocking = newProblems.filter { problem in
      let marked = winners[problem.object] ?? []
      let losesAgain = problem.error.conflictsWith.contains(where: marked.contains)
      return !problem.error.isMissingReference && !losesAgain
    }
    let problemInObject = blocking.first { $0.object.isSameObject(as: object) }
    denial =
      problemInObject.map { $0.object.entry == nil ? $0.error.description : $0.summary }
      ?? blocking.first?.summary
    warnings = isNew ? [] : newProblems.filter(\.error.isMissingReference).map(\.summary)
    warnings += assessment.warnings.filter { warning in
      let silencesOtherPool =
        warning.reason == .poolNotAdvertised && !warning.object.isSameObject(as: object)
      let isPremature = isNew && warning.reason.mayResolveLater && !silencesOtherPool
      return !existingWarnings.contains(warning) && !isPremature
    }.map(\.description)
  }

  /// Returns the reasons for denying the deletion of the BFDProfiles and Communities that are missing from `after`: one
  /// for each whose definitions are still in use.
  package static func deletionDenials(before: ConfigurationSources, after: ConfigurationSources)
    -> [String]
  {
    func users(in sources: ConfigurationSources, _ reason: FieldError.Reason) -> Set<String> {
      var assembler = ConfigurationAssembler()
      let problems = assembler.assemble(sources).problems
      return Set(problems.filter { $0.error.reason == reason }.map { "\($0.object)" })
    }
    func denials<R: KubernetesResource>(
      _ kind: WritableKeyPath<ConfigurationSources, [R]>, _ reason: FieldError.Reason, fix: String
    ) -> [String] {
      let remaining = Set(after[keyPath: kind].map(\.namespacedName))
      let deleted = before[keyPath: kind].filter { !remaining.contains($0.namespacedName) }
      return deleted.compactMap { object in
        var with = after
        with[keyPath: kind] += deleted
        var without = with
        without.remove(object.namespacedName, from: kind)
        let broken = users(in: without, reason).subtracting(users(in: with, reason))
          .intersection(users(in: after, reason))
        guard !broken.isEmpty else { return nil }
        return
          "failed to delete \(R.resource.kind) \(object.metadata.name): used by \(broken.sorted().joined(separator: ", ")); \(fix)"
      }
    }
    return denials(
      \.bfdProfiles, .unknownBFDProfile, fix: "remove the profile from each listed peer first")
      + denials(
        \.communities, .unknownCommunity,
        fix:
          "first remove its names from each listed advertisement, or replace them with their values"
      )
  }

  /// Identifies an error by its object and reason, ignoring the message.
  private struct ErrorKey: Hashable {
    var object: ConfigurationObject
    var reason: FieldError.Reason

    init(_ problem: ConfigurationProblem) {
      object = problem.object
      object.reference.uid = nil
      reason = problem.error.reason
    }
  }
}

extension ConfigurationSources {
  /// The winners that each object's ``LostConflictMark`` names.
  fileprivate var conflictWinners: [ConfigurationObject: Set<String>] {
    var winners: [ConfigurationObject: Set<String>] = [:]
    func addWinners(of kind: some AnyConfigurationKind) {
      for object in self[keyPath: kind.objects] {
        winners[ConfigurationObject(object)] = object.metadata.conflictWinners
      }
    }
    for kind in Self.currentKinds + [ConfigurationKind(\.addressPools)] { addWinners(of: kind) }
    return winners
  }

  /// Adds an object, or replaces the object that has the same name.
  package mutating func upsert<R: KubernetesResource>(
    _ object: R, in kind: WritableKeyPath<Self, [R]>
  ) {
    remove(object.namespacedName, from: kind)
    self[keyPath: kind].append(object)
  }

  package mutating func remove<R: KubernetesResource>(
    _ name: NamespacedName, from kind: WritableKeyPath<Self, [R]>
  ) {
    self[keyPath: kind].removeAll { $0.namespacedName == name }
  }
}

extension ConfigurationObject {
  /// Returns whether both values refer to the same API object.
  fileprivate func isSameObject(as other: Self?) -> Bool {
    guard let other else { return false }
    return (reference.kind, reference.namespace, reference.name)
      == (other.reference.kind, other.reference.namespace, other.reference.name)
  }
}
