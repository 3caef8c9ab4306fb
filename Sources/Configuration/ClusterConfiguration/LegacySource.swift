import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// The current `config` ConfigMap. If an operator-rendered ConfigMap was deleted, this is its last version.
struct LegacySource {
  var configMap: ConfigMap
  var document: LegacyDocument
  var problems: [LegacyProblem]
  /// Whether a user wrote the ConfigMap, rather than the operator.
  var isUserManaged: Bool { !configMap.isRendered }
  /// The object names of the pool and BFD profile entries, keyed by entry name.
  let poolNames: [String: String]
  let profileNames: [String: String]
  /// Whether the ConfigMap that the operator rendered was deleted.
  private var isDeleted = false

  /// - Parameter rendered: The ConfigMap that the operator last rendered. The initializer updates it.
  init?(_ configMap: ConfigMap?, rendered: inout ConfigMap?) {
    if let configMap {
      let result =
        configMap.legacyText.map { LegacyDocument.read($0) }
        ?? LegacyParseResult(document: LegacyDocument(), problems: [.missingDataKey])
      self.configMap = configMap
      document = result.document
      problems = result.problems
      rendered = configMap.isRendered ? configMap : nil
    } else if let rendered {
      // The operator never deletes the ConfigMap; it writes an empty document instead. Either the operator will restore
      // the ConfigMap that another client deleted, or the whole installation is being removed.
      self.configMap = rendered
      document = LegacyDocument()
      problems = [.missingConfigMap]
      isDeleted = true
    } else {
      return nil
    }
    poolNames = LegacyDocument.objectNames(document.pools.map(\.name))
    profileNames = LegacyDocument.objectNames(document.bfdProfiles.map(\.name))
  }

  /// Returns the name of the peer at a zero-based index. Advertisements and the converter both use this name.
  static func peerName(_ index: Int) -> String { "peer\(index + 1)" }

  func configurationObject(forEntry entry: String) -> ConfigurationObject {
    ConfigurationObject(configMap, entry: entry)
  }

  /// Returns a failed candidate for each entry that cannot be read. If the whole document is invalid, its previously
  /// accepted entries are treated as present but unreadable.
  ///
  /// - Parameters:
  ///   - kind: The kind of the entries.
  ///   - accepted: The entries that have been accepted so far.
  ///   - readable: The entries that can be read.
  func invalidCandidates<Version: Hashable>(
    _ kind: CandidateKey.Kind, accepted: LastValidVersions<Version>, readable: [Candidate<Version>]
  ) -> [Candidate<Version>] {
    var candidates: [Candidate<Version>] = []
    for problem in problems {
      let error = fieldError(for: problem)
      let named: (CandidateKey.Kind, String, String)? =
        switch problem.entry {
        case .pool(let name): (.legacyPool, name, "pool \"\(name)\"")
        case .peer(let index): (.legacyPeer, Self.peerName(index), "peers[\(index)]")
        case .bfdProfile(let name): (.legacyBFDProfile, name, "bfd-profile \"\(name)\"")
        case .document: nil
        }
      if let (entryKind, name, entry) = named {
        guard entryKind == kind else { continue }
        candidates.append(
          Candidate(
            key: CandidateKey(kind: kind, name: name), object: configurationObject(forEntry: entry),
            version: .failure(error)))
      } else {
        let keys = Set(readable.map(\.key)).union(candidates.map(\.key))
        candidates += accepted.versionsByKey.keys
          .filter { $0.kind == kind && !keys.contains($0) }
          .sorted { $0.name < $1.name }
          .map {
            Candidate(
              key: $0, object: ConfigurationObject(configMap, pool: $0.name),
              version: .failure(error), isErrorAlreadyReported: true)
          }
      }
    }
    return candidates
  }

  private func fieldError(for problem: LegacyProblem) -> FieldError {
    isDeleted
      ? FieldError(.configMapGone, field: "", problem.message) : FieldError(problem)
  }

  /// Returns the errors that apply to the whole document.
  func documentProblems(hasUnreadablePools: Bool) -> [ConfigurationProblem] {
    problems.filter { $0.entry == .document }.map {
      ConfigurationProblem(
        object: ConfigurationObject(configMap), error: fieldError(for: $0),
        consequence: hasUnreadablePools ? .lastValidVersion : .excluded, affectsPools: true)
    }
  }
}

extension String {
  /// The ConfigMap key for an object's field. For example, `spec.peerAddress` becomes `peer-address`.
  var legacyKeyPath: String {
    var text = ""
    var previous: Character = " "
    for character in replacing("spec.", with: "").replacing("MultiHop", with: "Multihop") {
      if character.isUppercase, previous.isLowercase { text.append("-") }
      text.append(character.lowercased())
      previous = character
    }
    return text
  }
}

extension LegacyProblem {
  fileprivate static let missingConfigMap = LegacyProblem(
    .missingKey,
    message:
      "the ConfigMap that the operator generated was deleted: start the operator so that it recreates the ConfigMap, or delete the MetalLB resource as well"
  )
  fileprivate static let missingDataKey = LegacyProblem(
    .missingKey, path: "data",
    message:
      "the data key \"\(LegacyDocument.dataKey)\" is missing: put the configuration under that key"
  )
}
