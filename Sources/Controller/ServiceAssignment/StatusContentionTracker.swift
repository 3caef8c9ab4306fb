package import KubernetesAPI
import MetalLBAPI

/// Detects that another client keeps overwriting the load balancer status of Services, and limits how often the
/// controller restores it.
///
/// A status that is overwritten only occasionally is always restored immediately. The controller backs off only when
/// its writes are repeatedly overwritten within seconds, because more writes would then only load the API server.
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

  private struct Record {
    var uid: String?
    /// A hash of the written fields. Only a hash is stored to save memory, because a backlog creates a record for every
    /// Service.
    var fingerprint: Int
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

  package init() {}

  /// Records a successful write. `service` is the API server's response.
  package mutating func recordWrite(of service: Service, now: ContinuousClock.Instant) {
    var record = Record(
      uid: service.metadata.uid, fingerprint: Self.fingerprint(of: service), writtenAt: now)
    if let previous = currentRecord(of: service, now: now), previous.nextWriteAt != nil {
      record.overwriteCount = previous.overwriteCount
      record.quickOverwriteCount = previous.quickOverwriteCount
    }
    records[service.namespacedName] = record
  }

  /// Decides when the status of a Service may be written. Pass the current Service, without the pending update.
  package mutating func decideWrite(for service: Service, now: ContinuousClock.Instant)
    -> WriteDecision
  {
    // The API server itself clears the status when the type changes.
    guard service.spec?.type == .loadBalancer, var record = currentRecord(of: service, now: now),
      record.fingerprint != Self.fingerprint(of: service)
    else { return WriteDecision() }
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
    return !records.isEmpty
  }

  private func currentRecord(of service: Service, now: ContinuousClock.Instant) -> Record? {
    guard let record = records[service.namespacedName], record.uid == service.metadata.uid,
      !record.isExpired(at: now)
    else { return nil }
    return record
  }

  private static func fingerprint(of service: Service) -> Int {
    var hasher = Hasher()
    hasher.combine(service.ingressIPs)
    hasher.combine(service.metadata.annotations[ServiceAnnotation.allocatedFromPool.key])
    hasher.combine(service.metadata.annotations[ServiceAnnotation.lastAddresses.key])
    return hasher.finalize()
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
