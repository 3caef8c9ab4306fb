import KubernetesAPI
package import LegacyConfiguration
package import MetalLBAPI
import NetworkAddresses

/// Decides which `AddressPool` objects become entries in the `config` ConfigMap.
///
/// Pools that already work take priority: first the unchanged ConfigMap entries, then the IPAddressPools, and then
/// new or changed objects, oldest first. An invalid or conflicting object is excluded and reported. Its previous
/// entry stays in the ConfigMap unless that entry also conflicts. As a result, neither a bad edit nor an operator
/// restart removes addresses. A pool with a ``LostConflictMark`` comes after the pools that the mark names.
package struct AddressPoolAdmission: Sendable {
  package struct Decision: Sendable, Hashable {
    package var pool: AddressPool
    /// The reason why the pool was rejected, or `nil` if it was accepted.
    package var error: FieldError?
    /// The ConfigMap entry for the current object, or for its last valid version.
    package var entry: LegacyPool?
  }

  /// The admission decision for each AddressPool, sorted by pool name.
  package private(set) var decisions: [Decision] = []
  private var claims = PoolClaims()
  /// The source object of each accepted pool.
  private var sourcesByPoolName: [String: ConfigurationObject] = [:]

  /// - Parameters:
  ///   - pools: The AddressPools of one namespace.
  ///   - ipAddressPools: The IPAddressPools of the same namespace.
  ///   - rendered: The current entries of the ConfigMap.
  ///   - errors: Errors that the caller has found, by pool name. The specs of these pools are ignored.
  package init(
    pools: [AddressPool], ipAddressPools: [IPAddressPool], rendered: [LegacyPool],
    errors: [String: FieldError] = [:]
  ) {
    let previous = Dictionary(rendered.map { ($0.name, $0) }) { first, _ in first }
    let candidates = pools.sortedByPrecedence.map {
      Candidate($0, previousVersion: previous[$0.metadata.name], error: errors[$0.metadata.name])
    }
    let unchanged = candidates.filter(\.isUpToDate).map {
      Contender($0.pool, value: Source.addressPool($0))
    }
    let current = ipAddressPools.sortedByPrecedence.map {
      Contender($0, value: Source.ipAddressPool($0))
    }
    let changed = candidates.filter { !$0.isUpToDate }.map {
      Contender($0.pool, value: Source.addressPool($0))
    }
    for source in Contender.ranking(unchanged + current + changed) {
      switch source {
      case .addressPool(let candidate): decisions.append(decide(candidate))
      case .ipAddressPool(let pool):
        // Skip invalid or conflicting IPAddressPools, because the controller reports their errors.
        guard let parsed = try? ParsedPool(pool), conflict(for: parsed) == nil else { continue }
        accept(parsed, from: ConfigurationObject(pool))
      }
    }
    decisions.sort { $0.pool.metadata.name < $1.pool.metadata.name }
  }

  /// The document to write to the ConfigMap, with its pools sorted by name.
  package var document: LegacyDocument { LegacyDocument(pools: decisions.compactMap(\.entry)) }

  private enum Source {
    case addressPool(Candidate)
    case ipAddressPool(IPAddressPool)
  }

  private struct Candidate {
    var pool: AddressPool
    var version: Result<Version, FieldError>
    var previousVersion: Version?

    init(_ pool: AddressPool, previousVersion entry: LegacyPool?, error: FieldError?) {
      self.pool = pool
      previousVersion = entry.flatMap { try? Version($0) }
      version = error.map(Result.failure) ?? Result { () throws(FieldError) in try Version(pool) }
    }

    /// Whether the existing ConfigMap entry needs no change. Conflicts are not considered.
    var isUpToDate: Bool {
      guard let previousVersion else { return false }
      guard case .success(let version) = version else { return true }
      return version.entry == previousVersion.entry
    }
  }

  private struct Version {
    var entry: LegacyPool
    var parsed: ParsedPool

    init(_ entry: LegacyPool) throws(FieldError) {
      self.entry = entry.normalized
      parsed = try ParsedPool(entry.ipAddressPool(namespace: ""))
      try AddressPoolAdvertisements.check(entry.advertisements, ranges: parsed.ranges)
    }

    init(_ pool: AddressPool) throws(FieldError) {
      let entry: LegacyPool
      do {
        entry = try LegacyPool(pool)
      } catch {
        throw FieldError(.invalidAdvertisement, field: error.path, error.message)
      }
      try self.init(entry)
    }
  }

  private mutating func decide(_ candidate: Candidate) -> Decision {
    let source = ConfigurationObject(candidate.pool)
    let error: FieldError
    switch candidate.version {
    case .success(let version):
      guard let conflict = conflict(for: version.parsed) else {
        accept(version.parsed, from: source)
        return Decision(pool: candidate.pool, error: nil, entry: version.entry)
      }
      error = conflict
    case .failure(let validationError):
      error = validationError
    }
    guard let previous = candidate.previousVersion, conflict(for: previous.parsed) == nil else {
      return Decision(pool: candidate.pool, error: error, entry: nil)
    }
    accept(previous.parsed, from: source)
    return Decision(pool: candidate.pool, error: error, entry: previous.entry)
  }

  private func conflict(for pool: ParsedPool) -> FieldError? {
    if let other = sourcesByPoolName[pool.name] {
      return FieldError(
        .duplicateName, field: "metadata.name", rival: other,
        "\(other) has the same name: rename one of the pools")
    }
    guard let overlap = claims.overlap(of: pool, named: pool.name) else { return nil }
    let other = overlap.claim
    let owner = sourcesByPoolName[other.pool].map(\.description) ?? "pool \(other.pool)"
    return FieldError(
      .overlappingAddresses, field: "spec.addresses[\(overlap.rangeIndex)]",
      rival: sourcesByPoolName[other.pool],
      "\(pool.notations[overlap.rangeIndex]) overlaps \(other.notation) in \(owner): \(overlap.advice(canReplace: true))"
    )
  }

  private mutating func accept(_ pool: ParsedPool, from object: ConfigurationObject) {
    claims.insert(pool, named: pool.name)
    sourcesByPoolName[pool.name] = object
  }
}

extension LegacyPool {
  /// The pool in canonical form. In this form, pools compare equal if they render to the same ConfigMap text.
  fileprivate var normalized: LegacyPool {
    guard case .listed(var entries) = advertisements else { return self }
    for index in entries.indices where entries[index].localPref == 0 {
      entries[index].localPref = nil
    }
    var pool = self
    pool.advertisements = .listed(entries)
    return pool
  }
}
