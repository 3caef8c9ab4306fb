import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import OperatorPlanning
import OperatorRendering
import Synchronization
import Timekeeping
import WebhookServer

/// Caches and modifies the objects that the operator owns.
///
/// There is one informer per kind, restricted to objects with the inventory label (`metallb.io/inventory`). Until the
/// informer observes a write, the API server's response is used as the live object.
/// If another client keeps reverting an object, the
/// repairs back off and the conflict is reported.
final class OwnedObjects: Sendable {
  /// One informer per kind.
  let informers: [Informer<LiveObject>]
  private let client: APIClient
  private let logger: Logger
  private let pendingWrites = Mutex(PendingWrites<ObjectKey, LiveObject>())
  private let time: TimeSource
  private let events = EventSource<(key: ObjectKey, repairDelay: Duration?)>()
  private let applyHistory = Mutex<[ObjectKey: ApplyHistory]>([:])

  /// The content that this process last applied to an object, and the backoff state for reapplying it.
  private struct ApplyHistory {
    var lastAppliedObject: RenderedObject
    /// The resource version that the last write returned.
    var resourceVersion: String?
    var repairBackoff = BackoffLimiter.repairs
    var conflict: (message: String, expiry: ContinuousClock.Instant)?
  }

  /// The state that an object must have for a write to succeed. In any other state, the write fails with a conflict.
  enum Precondition: Equatable {
    /// No other client has set a rendered field to a different value.
    case noConflictingFields
    case resourceVersion(String)

    /// Returns the precondition for a write that was decided based on `object`, or on its absence.
    init(basedOn object: LiveObject?) {
      self = object?.metadata.resourceVersion.map(Self.resourceVersion) ?? .noConflictingFields
    }
  }

  /// How long to keep reporting a conflict after the last postponed repair.
  private static let conflictRetention = Duration.seconds(60)

  init(
    client: APIClient, kinds: [ResourceKind], namespace: String, time: TimeSource, logger: Logger
  ) {
    self.time = time
    self.client = client
    self.logger = logger
    informers = kinds.map { kind in
      Informer(
        client: client, LiveObject.self, kind: kind, namespace: kind.isNamespaced ? namespace : nil,
        labelSelector: Inventory.selector(namespace: namespace), isOptional: true, time: time,
        logger: logger)
    }
    for informer in informers {
      informer.onChange { [weak self, kind = informer.kind] change in
        let key = ObjectKey(kind, change.key)
        self?.pendingWrites.withLock { _ = $0.observe(key, change.new) }
        self?.events.send((key, nil))
      }
    }
  }

  /// Watches all owned objects. The watch does not wait for optional kinds; see ``availability``.
  ///
  /// - Parameter handler: Called once ``object(_:)`` reflects a change. It is also called when a repair is
  ///   postponed. In that case, `repairDelay` is how long to wait before reapplying the object.
  func watch(
    _ handler: @escaping @Sendable (ObjectKey, _ repairDelay: Duration?) -> Void
  ) -> Watch<Void> {
    Watch(waitingFor: informers.filter { !$0.kind.isOptional }) { _ in
      self.events.subscribe { handler($0.key, $0.repairDelay) }
    }
  }

  /// Returns the last known state of an object, or `nil` if the cache lacks it. That does not prove its absence, because
  /// the object may lack the inventory label, or its kind may be unreadable.
  func object(_ key: ObjectKey) -> LiveObject? {
    let store = informer(of: key.resource)?.store
    return pendingWrites.withLock {
      $0.latestObject(for: key, cached: store?.lookup(key.name).ifPresent)
    }
  }

  /// The keys of all objects that may exist, including those whose creation no informer has observed yet.
  var keys: Set<ObjectKey> {
    let cached = informers.flatMap { informer in
      informer.store.keys().partial.map { ObjectKey(informer.kind, $0) }
    }
    return Set(cached).union(lastApplied.keys)
  }

  /// The content that this process last applied to each object.
  var lastApplied: [ObjectKey: RenderedObject] {
    applyHistory.withLock { $0.mapValues(\.lastAppliedObject) }
  }

  /// Whether each kind can be read.
  var availability: [ResourceKind: Availability] {
    Dictionary(informers.map { ($0.kind, $0.store.availability) }) { first, _ in first }
  }

  /// A user-facing message for each object that another client keeps changing or deleting.
  var conflicts: [String] {
    let now = time.now
    return applyHistory.withLock { $0.values.compactMap(\.conflict) }
      .filter { now < $0.expiry }.map(\.message).sorted()
  }

  /// Applies a rendered object, unless the live object is already up to date.
  func apply(_ object: RenderedObject, precondition: Precondition? = nil) async throws {
    let key = ObjectKey(object)
    let live = self.object(key)
    guard live?.matches(object, lastApplied: lastApplied[key]) != true else { return }
    guard !postponeRepairIfNeeded(of: object, live: live) else { return }
    let written = try await pendingWrites.trackWrite(of: key, in: \.self) {
      let written = try await write(object, precondition)
      let isTakeover = live == nil && precondition != .noConflictingFields
      guard
        let entries = ManagedFields(written.value).transferringOwnership(
          to: FieldManager.renderedObjects, includingInstallers: isTakeover)
      else { return written }
      let transferred = try await replaceManagedFields(of: written, key: key, with: entries)
      // Now that we own all fields, another apply removes those that are not rendered.
      return try await write(object, precondition == nil ? nil : Precondition(basedOn: transferred))
    }
    // Only an informer event clears a pending write, so do not keep it if the informer is not running.
    let availability = informer(of: key.resource)?.store.availability
    if availability?.rejection != nil || availability == .notInstalled {
      pendingWrites.withLock { $0.removeAll { $0 == key } }
    }
    let version = written.metadata.resourceVersion
    let isChange = applyHistory.withLock { history in
      defer { history[key]?.resourceVersion = version }
      guard let last = history[key], last.lastAppliedObject == object else {
        history[key] = ApplyHistory(lastAppliedObject: object)
        return true
      }
      guard version != (live?.metadata.resourceVersion ?? last.resourceVersion) else {
        return false
      }
      history[key]?.repairBackoff.record(at: time.now)
      return true
    }
    guard isChange else { return }
    logger.info(
      live == nil ? "applied object" : "updated object", metadata: ["object": "\(key)"])
  }

  /// Postpones the write and records a conflict if the same content has been reapplied too often. Returns whether the
  /// write was postponed.
  private func postponeRepairIfNeeded(of object: RenderedObject, live: LiveObject?) -> Bool {
    let (key, now) = (ObjectKey(object), time.now)
    let manager = live.flatMap {
      ManagedFields($0.value).lastManager(otherThan: FieldManager.renderedObjects)
    }
    let writer = manager.map { "field manager \($0)" } ?? "another client or an admission policy"
    let delay = applyHistory.withLock { history -> Duration in
      guard let last = history[key], last.lastAppliedObject == object else { return .zero }
      let delay = last.repairBackoff.delay(at: now)
      if delay > .zero {
        history[key]?.conflict = (
          "\(writer) keeps \(live == nil ? "deleting" : "changing") \(key)",
          now.advanced(by: delay + Self.conflictRetention)
        )
      }
      return delay
    }
    if delay > .zero { events.send((key, delay)) }
    return delay > .zero
  }

  /// Deletes the object with its UID as a precondition. It is not an error if the object is already gone.
  func delete(_ object: LiveObject, _ key: ObjectKey) async throws {
    applyHistory.withLock { $0[key] = nil }
    do {
      try await pendingWrites.trackDeletion(of: object, key: key, in: \.self) {
        try await client.delete(
          key.resource, key.name.name, namespace: key.name.namespace,
          options: DeleteOptions(propagation: .background, uid: object.metadata.uid))
      }
      logger.info("deleted object", metadata: ["object": "\(key)"])
    } catch let error as KubernetesError where error.isNotFound || error.isConflict {
      // The object is gone or was replaced. The informer will deliver the change.
    }
  }

  private func informer(of kind: ResourceKind) -> Informer<LiveObject>? {
    informers.first { $0.kind == kind }
  }

  private func write(_ object: RenderedObject, _ precondition: Precondition?) async throws
    -> LiveObject
  {
    var value = AppliedAnnotations.annotated(object)
    if case .resourceVersion(let version) = precondition {
      value[path: ["metadata", "resourceVersion"]] = .string(version)
    }
    return try LiveObject(
      await client.apply(
        value, object.resource, fieldManager: FieldManager.renderedObjects,
        force: precondition != .noConflictingFields))
  }

  /// Transfers field ownership to our field manager by replacing `managedFields` with `entries`. The patch fails if the
  /// object's resource version has changed.
  private func replaceManagedFields(
    of object: LiveObject, key: ObjectKey, with entries: [JSONValue]
  ) async throws -> LiveObject {
    let version = object.metadata.resourceVersion ?? ""
    let patched = try await client.patch(
      key.resource, key.name.name, namespace: key.name.namespace,
      .json([
        ["op": "replace", "path": "/metadata/managedFields", "value": .array(entries)],
        ["op": "replace", "path": "/metadata/resourceVersion", "value": .string(version)],
      ]), options: WriteOptions(fieldManager: FieldManager.renderedObjects))
    logger.info("took ownership of managed fields", metadata: ["object": "\(key)"])
    return try LiveObject(patched)
  }
}
