import KubernetesAPI

/// Identifies a configuration source across updates.
struct CandidateKey: Sendable, Hashable {
  enum Kind: Sendable, Hashable {
    case legacyPool, legacyPeer, legacyBFDProfile
    /// All community names in the ConfigMap, treated as a single source.
    case legacyCommunities
    case addressPool, ipAddressPool, l2Advertisement, bgpAdvertisement, bgpPeer, bfdProfile
    case community
  }

  var kind: Kind
  var name: String
  /// The UID of the object. Nil for ConfigMap entries, which are identified by name.
  var uid: String?
}

/// The current version of an object or entry, before it is checked for conflicts.
struct Candidate<Version: Sendable>: Sendable {
  var key: CandidateKey
  var object: ConfigurationObject
  var version: Result<Version, FieldError>
  /// Whether the error was already reported for the whole document.
  var isErrorAlreadyReported = false
}

extension Candidate {
  /// Creates a candidate from an API object.
  init<R: KubernetesResource>(
    _ object: R, _ kind: CandidateKey.Kind, _ parse: (R) throws(FieldError) -> Version
  ) {
    key = CandidateKey(kind: kind, name: object.metadata.name, uid: object.metadata.uid)
    self.object = ConfigurationObject(object)
    version = Result { () throws(FieldError) in try parse(object) }
  }
}

/// The last accepted version of each source of one kind.
struct LastValidVersions<Version: Sendable & Hashable>: Sendable {
  private(set) var versionsByKey: [CandidateKey: Version] = [:]
  /// The entries left over after a ConfigMap was deleted by a user or adopted by the operator. Each entry stays in
  /// effect until an object replaces it.
  private(set) var orphanedEntries: [OrphanedEntry] = []

  struct OrphanedEntry: Sendable {
    var key: CandidateKey
    var object: ConfigurationObject
    var version: Version
  }

  /// Passes each candidate to `admit` in order of precedence, followed by the entries of a deleted ConfigMap. An
  /// invalid candidate falls back to its last valid version.
  ///
  /// - Parameters:
  ///   - affectsPools: Whether excluding a candidate can remove pool addresses from the configuration.
  ///   - admit: Accepts a version, or returns an error if it conflicts with a previously accepted version.
  /// - Returns: A problem for each candidate whose current version was not accepted.
  mutating func accept(
    _ candidates: [Candidate<Version>], affectsPools: Bool = false,
    admit: (Version, ConfigurationObject) -> FieldError?
  ) -> [ConfigurationProblem] {
    var accepted: [CandidateKey: Version] = [:]
    var problems: [ConfigurationProblem] = []
    for candidate in candidates {
      let error: FieldError
      switch candidate.version {
      case .success(let version):
        guard let conflict = admit(version, candidate.object) else {
          accepted[candidate.key] = version
          continue
        }
        error = conflict
      case .failure(let validationError):
        error = validationError
      }
      let previous = versionsByKey[candidate.key]
      accepted[candidate.key] = previous
      var consequence = ConfigurationProblem.Consequence.excluded
      if let previous, (try? candidate.version.get()) != previous,
        admit(previous, candidate.object) == nil
      {
        consequence = .lastValidVersion
      }
      if !candidate.isErrorAlreadyReported {
        problems.append(
          ConfigurationProblem(
            object: candidate.object, error: error, consequence: consequence,
            affectsPools: affectsPools))
      }
    }
    versionsByKey = accepted
    orphanedEntries = orphanedEntries.filter { admit($0.version, $0.object) == nil }
    return problems
  }

  /// Moves the entries of a deleted or adopted ConfigMap to `orphanedEntries`, where they stay in effect.
  ///
  /// - Parameter present: The names of the entries that the current ConfigMap still defines. These are skipped.
  mutating func markOrphaned(
    _ kind: CandidateKey.Kind, except present: Set<String> = [],
    _ object: (CandidateKey, Version) -> ConfigurationObject
  ) {
    let removed = versionsByKey.filter { $0.key.kind == kind && !present.contains($0.key.name) }
    for (key, version) in removed.sorted(by: { $0.key.name < $1.key.name }) {
      versionsByKey[key] = nil
      orphanedEntries.append(
        OrphanedEntry(key: key, object: object(key, version), version: version))
    }
  }

  mutating func removeOrphanedEntries(where shouldRemove: (OrphanedEntry) -> Bool = { _ in true }) {
    orphanedEntries.removeAll(where: shouldRemove)
  }
}
