package import KubernetesAPI
import MetalLBAPI

/// Detects that another client keeps overwriting the load balancer status of Services, and limits how often the
/// controller restores it.
///
/// A status that is overwritten only occasionally is always restored immediately. The controller backs off only when
/// its writes are repeatedly overwritten within seconds, because more writes would then only load the API server.
/// A client that overwrites only the annotations never delays a change of the addresses.
package struct StatusContentionTracker: Sendable {
  /// A decision about when to write a Service's status and whether to report a conflict.
  package struct WriteDecision: Sendable, Hashable {
    /// The delay before the write. Zero means that the controller writes now.
    package var delay = Duration.zero
    /// Whether the Service has just become contested. If so, the caller should report the conflict.
    package var isNewConflict = false
  }

  /// How long a written status must remain unchanged before the Service stops counting as contested.
  package static let contentionWindow = Duration.seconds(300)
  /// The number of consecutive overwrites after which a Service counts as contested.
  private static let overwriteThreshold = 3
  /// The window for detecting a competing client. If a status is overwritten within this window, another client is
  /// probably reacting to every write. This is also the initial backoff delay.
  private static let quickOverwriteWindow = Duration.seconds(5)

  /// The number of versions of a Service on which a revocation is attempted before it is forced.
  private static let lostRaceThreshold = 3

  /// Hashes of the fields that the controller writes. They save memory, because a backlog creates a record for every
  /// Service.
  private struct Fingerprint: Equatable {
    var addresses: Int
    var annotations: Int

    init(_ service: Service) {
      let keys = [ServiceAnnotation.allocatedFromPool.key, ServiceAnnotation.lastAddresses.key]
      addresses = service.ingressIPs.hashValue
      annotations = keys.map { service.metadata.annotations[$0] }.hashValue
    }
  }

  private struct LostRaces {
    var count = 0
    var version: String?
    var lastLostAt: ContinuousClock.Instant
  }

  private struct Record {
    var uid: String?
    var written: Fingerprint
    var writtenAt: ContinuousClock.Instant
    /// The time at which the status may be restored, or `nil` if the last write is still in place.
    var nextWriteAt: ContinuousClock.Instant?
    var overwriteCount = 0
    var quickOverwriteCount = 0

    var isContested: Bool { overwriteCount >= overwriteThreshold }

    func isExpired(at now: ContinuousClock.Instant) -> Bool {
      now - (nextWriteAt ?? writtenAt) >= contentionWindow
    }
  }

  private var records: [NamespacedName: Record] = [:]
  private var lostRaces: [NamespacedName: LostRaces] = [:]

  package init() {}

  /// Records a successful write. `service` is the API server's response.
  package mutating func recordWrite(of service: Service, now: ContinuousClock.Instant) {
    var record = Record(uid: service.metadata.uid, written: Fingerprint(service), writtenAt: now)
    if let previous = currentRecord(of: service, now: now), previous.nextWriteAt != nil {
      record.overwriteCount = previous.overwriteCount
      record.quickOverwriteCount = previous.quickOverwriteCount
    }
    records[service.namespacedName] = record
    lostRaces[service.namespacedName] = nil
  }

  /// Postpones the next write that changes only annotations, because the API server has rejected them. Call this after
  /// ``recordWrite(of:now:)``.
  package mutating func postponeAnnotations(
    of update: Service, until time: ContinuousClock.Instant
  ) {
    records[update.namespacedName]?.written = Fingerprint(update)
    records[update.namespacedName]?.nextWriteAt = time
  }

  /// Records that a revocation failed because the Service had changed, and returns whether that keeps happening.
  ///
  /// Failures on one version count once. They indicate a stalled watch, which may hide that the cause has been removed.
  package mutating func recordLostRace(for service: Service, now: ContinuousClock.Instant) -> Bool {
    var races = lostRaces[service.namespacedName] ?? LostRaces(lastLostAt: now)
    guard races.version != service.metadata.resourceVersion else { return false }
    races.count += 1
    races.version = service.metadata.resourceVersion
    races.lastLostAt = now
    lostRaces[service.namespacedName] = races
    return races.count >= Self.lostRaceThreshold
  }

  /// Discards the records of a Service that has been deleted or is no longer a load balancer.
  package mutating func forget(_ service: NamespacedName) {
    records[service] = nil
    lostRaces[service] = nil
  }

  /// Decides when `update` may be written over the current version of a Service.
  package mutating func decideWrite(
    of update: Service, over service: Service, now: ContinuousClock.Instant
  ) -> WriteDecision {
    guard service.spec?.type == .loadBalancer, var record = currentRecord(of: service, now: now)
    else { return WriteDecision() }
    let current = Fingerprint(service)
    let isStatusIntact = current.addresses == record.written.addresses
    let isNewAssignment = isStatusIntact && update.ingressIPs != service.ingressIPs
    guard current != record.written, !isNewAssignment else { return WriteDecision() }
    if let nextWrite = record.nextWriteAt {
      return WriteDecision(delay: max(nextWrite - now, .zero))
    }
    record.overwriteCount += 1
    record.quickOverwriteCount =
      now - record.writtenAt < Self.quickOverwriteWindow ? record.quickOverwriteCount + 1 : 0
    let doublings = record.quickOverwriteCount - Self.overwriteThreshold
    let delay =
      doublings < 0
      ? .zero : min(Self.quickOverwriteWindow * (1 << min(doublings, 8)), Self.contentionWindow)
    record.nextWriteAt = now + delay
    records[service.namespacedName] = record
    return WriteDecision(
      delay: delay, isNewConflict: record.overwriteCount == Self.overwriteThreshold)
  }

  /// Returns whether another client keeps overwriting the status of the Service.
  package func isContested(_ service: Service, now: ContinuousClock.Instant) -> Bool {
    currentRecord(of: service, now: now)?.isContested ?? false
  }

  /// Discards expired records, and returns whether any records remain.
  package mutating func removeExpired(now: ContinuousClock.Instant) -> Bool {
    records = records.filter { !$0.value.isExpired(at: now) }
    lostRaces = lostRaces.filter { now - $0.value.lastLostAt < Self.contentionWindow }
    return !records.isEmpty || !lostRaces.isEmpty
  }

  private func currentRecord(of service: Service, now: ContinuousClock.Instant) -> Record? {
    guard let record = records[service.namespacedName], record.uid == service.metadata.uid,
      !record.isExpired(at: now)
    else { return nil }
    return record
  }
}

extension StatusContentionTracker {
  /// Returns the field manager that last wrote `status.loadBalancer.ingress`, or `nil` if the field is empty.
  ///
  /// - Parameter service: A Service that includes `metadata.managedFields`.
  package static func statusManager(of service: JSONValue) -> String? {
    service[path: ["metadata", "managedFields"]]?.arrayValue?.last {
      $0[path: ["fieldsV1", "f:status", "f:loadBalancer", "f:ingress"]] != nil
    }?["manager"]?.stringValue
  }
}
