package import KubernetesAPI
import LegacyConfiguration
package import MetalLBAPI

/// The annotation with which the operator records the objects to which an object has lost a conflict.
///
/// The older object wins a conflict, but a restore gives all objects new creation times. Annotations are part of a
/// backup, so a marked object loses again: it ranks directly after the winners that the mark names. If none of them
/// exists, the mark has no effect. The value is a comma-separated list such as `IPAddressPool/a,AddressPool/b`.
package enum LostConflictMark {
  package static let annotation = "metallb.io/lost-conflict"
  /// The longest time between the creation of two objects during one restore.
  private static let restoreDuration = Duration.seconds(600)

  package enum Step: Sendable, Hashable {
    case set(String)
    case remove
    case keep
    /// Keeps the mark for now, because a winner may not have been restored yet.
    case recheck(after: Duration)
  }

  /// Returns the change that brings an object's mark in line with its status.
  ///
  /// - Parameter objects: All objects of the configuration.
  package static func step(
    for object: some ConfigurationResource, among objects: [any ConfigurationResource],
    now: Timestamp
  ) -> Step {
    guard !object.currentConditions.isEmpty else { return .keep }
    let metadata = object.metadata
    let isUnedited = metadata.generation == 1
    var winners: Set<String> = []
    if object.reportsConflict {
      // An edited object may be in use with its last valid version, which must keep its precedence.
      guard isUnedited else { return .keep }
      winners = self.winners(over: object, among: objects)
    }
    let marked = metadata.conflictWinners
    guard winners != marked else { return .keep }
    let remaining = restoreDuration - now.duration(since: metadata.creationTimestamp ?? now)
    let mayHaveBeenRestored = isUnedited && remaining > .zero
    if mayHaveBeenRestored { winners.formUnion(marked) }
    guard winners != marked else { return .recheck(after: remaining) }
    return winners.isEmpty ? .remove : .set(winners.sorted().joined(separator: ","))
  }

  private static func winners(
    over loser: some ConfigurationResource,
    among objects: [any ConfigurationResource]
  ) -> Set<String> {
    let named = loser.metadata.conflictWinners.union(loser.status?.conflictsWith ?? [])
    let pool = loser.parsedPool
    let winners = objects.filter { other in
      // During a restore, the winner can briefly report a conflict with the object that it has defeated.
      guard other.markName != loser.markName,
        !other.metadata.conflictWinners.contains(loser.markName)
      else { return false }
      if named.contains(other.markName) { return true }
      // The status names only the first pool that overlaps, and names an AddressPool by its ConfigMap entry.
      guard let pool, other.isAccepted, let rival = other.parsedPool else { return false }
      var claims = PoolClaims()
      claims.insert(rival, named: rival.name)
      return rival.name == pool.name || claims.overlap(of: pool, named: pool.name) != nil
    }
    return Set(winners.map { $0.markName })
  }
}

extension FieldError {
  /// The entries that the error contributes to `status.conflictsWith`.
  package var conflictsWith: [String] {
    guard let kind = rival?.reference.kind, let name = rival?.reference.name else { return [] }
    return ["\(kind)/\(name)"]
  }
}

extension ObjectMeta {
  /// The objects that the ``LostConflictMark`` names, each as `KIND/NAME`.
  package var conflictWinners: Set<String> {
    Set((annotations[LostConflictMark.annotation] ?? "").split(separator: ",").map(String.init))
  }
}

extension KubernetesResource {
  /// The name of the object in a ``LostConflictMark``.
  var markName: String { "\(Self.resource.kind)/\(metadata.name)" }
}

extension ConfigurationResource {
  fileprivate var currentConditions: [Condition] {
    (status?.conditions ?? []).filter {
      $0.type == Readiness.State.ready.rawValue && $0.observedGeneration == metadata.generation
    }
  }

  fileprivate var reportsConflict: Bool {
    currentConditions.contains { FieldError.Reason(rawValue: $0.reason)?.isConflict == true }
  }

  fileprivate var isAccepted: Bool {
    currentConditions.contains { $0.reason == ReadinessReason.accepted.rawValue }
  }

  /// The pool that the object defines, or nil if the object is not a valid pool.
  fileprivate var parsedPool: ParsedPool? {
    if let pool = self as? IPAddressPool { return try? ParsedPool(pool) }
    guard let pool = self as? AddressPool else { return nil }
    return try? ParsedPool(LegacyPool(pool).ipAddressPool(namespace: ""))
  }
}
