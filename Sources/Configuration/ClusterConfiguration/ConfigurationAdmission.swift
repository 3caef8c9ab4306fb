package import KubernetesAPI

/// Decides whether to admit a configuration change, taking the rest of the configuration into account.
///
/// A change is denied if the object itself is invalid or if it causes a new error in another object. A missing
/// reference is only a warning, because objects can be created in any order. For a new object, warnings that later
/// objects may resolve are omitted. They are reported later if they persist.
package struct ConfigurationAdmission: Sendable {
  /// Why the change is denied, as one line with the object, the field and the fix. Nil if the change is allowed.
  package var denial: String?
  /// The new warnings.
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
    let known = old.assemble(before)
    let assessment = new.assemble(after)
    let knownFaults = Set(known.problems.map { Fault($0) })
    let knownWarnings = Set(known.warnings)
    let news = assessment.problems.filter { problem in
      object.map { problem.object.isSame(as: $0) } == true || !knownFaults.contains(Fault(problem))
    }
    let grave = news.filter { !$0.fault.isMissingReference }
    let own = object.flatMap { object in grave.first { $0.object.isSame(as: object) } }
    denial = (own ?? grave.first).map { problem in
      own == nil ? "\(problem.object): \(problem.fault)" : problem.fault.description
    }
    warnings =
      isNew ? [] : news.filter(\.fault.isMissingReference).map { "\($0.object): \($0.fault)" }
    warnings += assessment.warnings.filter {
      !knownWarnings.contains($0) && !(isNew && $0.reason.awaitsOthers)
    }.map(\.description)
  }

  /// Identifies an error by its object and reason, ignoring the message.
  private struct Fault: Hashable {
    var object: ConfigurationObject
    var reason: ConfigurationFault.Reason

    init(_ problem: ConfigurationProblem) {
      object = problem.object
      object.reference.uid = nil
      reason = problem.fault.reason
    }
  }
}

extension ConfigurationSources {
  /// Adds an object, or replaces the one with its name.
  package mutating func put<R: KubernetesResource>(
    _ object: R, in kind: WritableKeyPath<Self, [R]>
  ) {
    self[keyPath: kind].removeAll { $0.namespacedName == object.namespacedName }
    self[keyPath: kind].append(object)
  }

  package mutating func remove<R: KubernetesResource>(
    _ name: NamespacedName, from kind: WritableKeyPath<Self, [R]>
  ) {
    self[keyPath: kind].removeAll { $0.namespacedName == name }
  }

  /// Replaces the object with this name, or removes it.
  package mutating func replace<R: KubernetesResource>(
    _ name: NamespacedName, by object: R?, in kind: WritableKeyPath<Self, [R]>
  ) {
    remove(name, from: kind)
    if let object { self[keyPath: kind].append(object) }
  }
}

extension ConfigurationObject {
  /// Creates a reference to any configuration object.
  package init(describing object: some KubernetesResource) { self.init(object) }

  /// Returns whether both values refer to the same API object.
  fileprivate func isSame(as other: Self) -> Bool {
    (reference.kind, reference.namespace, reference.name)
      == (other.reference.kind, other.reference.namespace, other.reference.name)
  }
}
