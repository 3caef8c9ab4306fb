import CompactCollections
package import KubernetesAPI
package import Synchronization

/// Tracks writes that an informer has not delivered yet. A reconcile that runs right after a write can then use the
/// written object instead of the stale cached copy.
///
/// Keep this value in a `Mutex`, and send requests through its `trackWrite` and `trackDeletion`. They register a write before
/// sending it, because the informer may deliver the result, or even a later deletion, before the response arrives. Call
/// ``observe(_:_:)`` from the informer's handler.
///
/// Read the informer's store while holding the lock that protects this value. Otherwise, the informer could
/// deliver a write after the store is read but before this value is read, and both reads would miss the write.
package struct PendingWrites<Key: Hashable & Sendable, Object: KubernetesResource>: Sendable {
  private enum State: Sendable {
    /// The request is in flight. `seen` is the newest resource version that the informer has delivered during the
    /// request, or 0 if there is none.
    case writing(seen: UInt64)
    case written(Object)
    case deleted(uid: String?)
  }

  private var states: CompactDictionary<Key, State> = [:]

  package init() {}

  mutating func beginWrite(of key: Key) { states[key] = .writing(seen: 0) }

  /// Records a successful write.
  ///
  /// - Returns: Whether the informer delivered a different version while the request was in flight.
  @discardableResult
  mutating func finishWrite(of key: Key, written object: Object) -> Bool {
    guard case .writing(let seen) = states[key] else { return false }
    states[key] = seen < object.metadata.numericResourceVersion ? .written(object) : nil
    return seen != 0 && seen != object.metadata.numericResourceVersion
  }

  mutating func finishWrite(of key: Key, deleted object: Object) {
    guard case .writing(let seen) = states[key], seen < .max else {
      states[key] = nil
      return
    }
    states[key] = .deleted(uid: object.metadata.uid)
  }

  /// Records the creation of an object with a server-generated name. Such a write cannot be registered in advance.
  ///
  /// - Parameter cached: The informer's object with that name, if any.
  package mutating func add(_ key: Key, created object: Object, cached: Object?) {
    states[key] = cached == nil ? .written(object) : nil
  }

  /// Records a failed write.
  ///
  /// - Returns: Whether the informer delivered a version while the request was in flight.
  @discardableResult
  package mutating func recordFailedWrite(of key: Key) -> Bool {
    defer { states[key] = nil }
    if case .writing(let seen) = states[key] { return seen != 0 }
    return false
  }

  /// Records a change from the informer. `object` is `nil` for a deletion.
  ///
  /// - Returns: Whether the caller must handle the change. The result is `false` if the change is this process's own
  ///   write. It is also `false` while a write is in flight, because the change is reported when that write completes.
  @discardableResult
  package mutating func observe(_ key: Key, _ object: Object?) -> Bool {
    let version = object?.metadata.numericResourceVersion ?? .max
    switch states[key] {
    case .writing(let seen):
      states[key] = .writing(seen: max(seen, version))
      return false
    case .written(let written):
      if version >= written.metadata.numericResourceVersion { states[key] = nil }
      return version != written.metadata.numericResourceVersion
    case .deleted(let uid):
      if object?.metadata.uid != uid { states[key] = nil }
      return true
    case nil: return true
    }
  }

  /// The latest known version of an object.
  package func latestObject(for key: Key, cached: Object?) -> Object? {
    switch states[key] {
    case .written: lastWrite(of: key, newerThan: cached?.metadata) ?? cached
    case .deleted: nil
    case .writing, nil: cached
    }
  }

  /// Returns the response to the last write if it is newer than `cached`.
  package func lastWrite(of key: Key, newerThan cached: ObjectMeta? = nil) -> Object? {
    guard case .written(let object) = states[key],
      (cached?.numericResourceVersion ?? 0) < object.metadata.numericResourceVersion
    else { return nil }
    return object
  }

  /// The written objects that the informer has not delivered yet, in no particular order.
  package var writtenObjects: [Object] {
    states.values.compactMap { state in
      guard case .written(let object) = state else { return nil }
      return object
    }
  }

  /// Discards the completed writes and returns their objects. Writes in flight are kept.
  @discardableResult
  package mutating func discardCompletedWrites() -> [Object] {
    let written = writtenObjects
    states = states.filter { if case .writing = $0.value { true } else { false } }
    return written
  }

  /// Discards the pending writes of objects that no longer exist.
  package mutating func removeAll(where isDeleted: (Key) -> Bool) {
    states = states.filter { !isDeleted($0.key) }
  }
}

extension Mutex where Value: Sendable {
  /// Sends a request that returns the written object, and records the outcome in `pending`.
  ///
  /// - Parameter onMissedChange: Called if the informer delivered another version while the request was in flight.
  @discardableResult
  package func trackWrite<Key, Object>(
    of key: Key, in pending: WritableKeyPath<Value, PendingWrites<Key, Object>>,
    onMissedChange: () -> Void = {}, _ send: () async throws -> Object
  ) async throws -> Object {
    withLock { $0[keyPath: pending].beginWrite(of: key) }
    do {
      let written = try await send()
      if withLock({ $0[keyPath: pending].finishWrite(of: key, written: written) }) {
        onMissedChange()
      }
      return written
    } catch {
      if withLock({ $0[keyPath: pending].recordFailedWrite(of: key) }) { onMissedChange() }
      throw error
    }
  }

  /// Sends a request that deletes `object`, and records the outcome in `pending`.
  package func trackDeletion<Key, Object>(
    of object: Object, key: Key, in pending: WritableKeyPath<Value, PendingWrites<Key, Object>>,
    _ send: () async throws -> Void
  ) async throws {
    withLock { $0[keyPath: pending].beginWrite(of: key) }
    do {
      try await send()
      withLock { $0[keyPath: pending].finishWrite(of: key, deleted: object) }
    } catch {
      withLock { _ = $0[keyPath: pending].recordFailedWrite(of: key) }
      throw error
    }
  }
}

extension ObjectMeta {
  /// The resource version as a number. Within one resource type, versions are increasing decimal numbers; any other
  /// value is treated as the newest.
  var numericResourceVersion: UInt64 { resourceVersion.flatMap { UInt64($0) } ?? .max - 1 }
}
