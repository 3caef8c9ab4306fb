package import KubernetesAPI

/// The results of writes that an informer has not delivered yet. So a reconcile right after a write compares with the
/// written object, not with the previous one.
///
/// Each write is noted before it is sent, as the informer may deliver its result, or even a later deletion, before the
/// answer. The owner of this value calls ``observe(_:_:)`` from the informer's handler.
///
/// The owner reads the informer's store while it holds the lock of this value. Otherwise the informer can deliver a write between
/// the two reads, and both miss it.
package struct PendingWrites<Key: Hashable & Sendable, Object: KubernetesResource>: Sendable {
  private enum State: Sendable {
    /// The request is running. `seen` is the newest version that the informer has delivered since, 0 for none.
    case writing(seen: UInt64)
    case written(Object)
    case deleted(uid: String?)
  }

  private var states: [Key: State] = [:]

  package init() {}

  package mutating func begin(_ key: Key) { states[key] = .writing(seen: 0) }

  /// - Returns: whether the informer delivered another version during the request.
  @discardableResult
  package mutating func finish(_ key: Key, written object: Object) -> Bool {
    guard case .writing(let seen) = states[key] else { return false }
    states[key] = seen < object.metadata.version ? .written(object) : nil
    return seen != 0 && seen != object.metadata.version
  }

  package mutating func finish(_ key: Key, deleted object: Object) {
    guard case .writing(let seen) = states[key], seen < .max else {
      states[key] = nil
      return
    }
    states[key] = .deleted(uid: object.metadata.uid)
  }

  /// Notes a created object whose name the server chose, so the write could not be noted before.
  ///
  /// - Parameter shown: the informer's object with that name.
  package mutating func add(_ key: Key, created object: Object, shown: Object?) {
    states[key] = shown == nil ? .written(object) : nil
  }

  /// - Returns: whether the informer delivered a version during the request.
  @discardableResult
  package mutating func fail(_ key: Key) -> Bool {
    defer { states[key] = nil }
    if case .writing(let seen) = states[key] { return seen != 0 }
    return false
  }

  /// Notes a change from the informer; nil for a deleted object.
  ///
  /// - Returns: whether the change is new. Our own write is not; for a change during a request, the end of the request returns
  ///   it.
  @discardableResult
  package mutating func observe(_ key: Key, _ object: Object?) -> Bool {
    let version = object?.metadata.version ?? .max
    switch states[key] {
    case .writing(let seen):
      states[key] = .writing(seen: max(seen, version))
      return false
    case .written(let written):
      if version >= written.metadata.version { states[key] = nil }
      return version != written.metadata.version
    case .deleted(let uid):
      if object?.metadata.uid != uid { states[key] = nil }
      return true
    case nil: return true
    }
  }

  /// The latest known version of an object.
  package func current(_ key: Key, shown: Object?) -> Object? {
    switch states[key] {
    case .written: written(key, after: shown?.metadata) ?? shown
    case .deleted: nil
    case .writing, nil: shown
    }
  }

  /// The answer to the last write, if it is newer than what the caller has read.
  package func written(_ key: Key, after shown: ObjectMeta? = nil) -> Object? {
    guard case .written(let object) = states[key], (shown?.version ?? 0) < object.metadata.version
    else { return nil }
    return object
  }

  /// The written objects that the informer has not delivered yet, in no order.
  package var written: [Object] {
    states.values.compactMap { state in
      guard case .written(let object) = state else { return nil }
      return object
    }
  }

  /// Forgets writes to objects that are gone.
  package mutating func removeAll(where isGone: (Key) -> Bool) {
    states = states.filter { !isGone($0.key) }
  }
}

extension ObjectMeta {
  /// Resource versions of one kind are decimal numbers that grow. Anything else counts as the newest.
  var version: UInt64 { resourceVersion.flatMap { UInt64($0) } ?? .max - 1 }
}
