internal import CompactCollections
internal import KubernetesAPI

/// A store's objects and its secondary indexes, which map index values to object keys. Every mutation also updates the
/// indexes.
struct StoreContents<R: KubernetesResource> {
  private(set) var objects: CompactDictionary<NamespacedName, R> = [:]
  /// The objects whose current version cannot be decoded. ``objects`` keeps their last valid version, if any.
  private(set) var undecodable: [NamespacedName: UndecodableObject] = [:]
  var availability = Availability.notListed
  private let kind: ResourceKind
  private let indexes: [StoreIndex<R>]
  private var keysByIndex: [String: CompactMultimap<String, NamespacedName>] = [:]

  init(kind: ResourceKind = R.resource, indexes: [StoreIndex<R>] = []) {
    self.kind = kind
    self.indexes = indexes
  }

  /// The state that determines what is unknown, for detecting changes.
  var readability: (Availability, [NamespacedName: UndecodableObject]) {
    (availability, undecodable)
  }

  /// The reason why any object may be missing from ``objects``.
  var kindFailure: ReadFailure? {
    switch availability {
    case .listed, .notInstalled: nil
    case .notListed: .notListed(kind)
    case .rejected(let error): .rejected(kind, error)
    }
  }

  /// The reason why at least one object may be missing from ``objects``.
  var gap: ReadFailure? {
    let missing = undecodable.values.lazy.filter { objects[$0.key] == nil }
    return kindFailure ?? missing.min { $0.key < $1.key }.map(ReadFailure.undecodable)
  }

  func lookup(_ key: NamespacedName) -> Presence<R> {
    if let object = objects[key] { return .present(object) }
    if let object = undecodable[key] { return .unknown(.undecodable(object)) }
    return kindFailure.map(Presence.unknown) ?? .absent
  }

  func keys(index: String, key: String) -> [NamespacedName] { keysByIndex[index]?[key] ?? [] }

  /// Inserts or replaces an object. Returns `nil` if the store already holds an identical object.
  mutating func upsert(_ object: R) -> Change<R>? {
    let key = object.namespacedName
    if !undecodable.isEmpty { undecodable[key] = nil }
    let old = objects.updateValue(object, forKey: key)
    if let old, old.metadata.resourceVersion == object.metadata.resourceVersion, old == object {
      return nil
    }
    if let old { unindex(old, key) }
    index(object, key)
    return Change(key: key, old: old, new: object)
  }

  mutating func markUndecodable(_ object: UndecodableObject) { undecodable[object.key] = object }

  mutating func remove(_ key: NamespacedName) -> Change<R>? {
    undecodable[key] = nil
    guard let old = objects.removeValue(forKey: key) else { return nil }
    unindex(old, key)
    return Change(key: key, old: old, new: nil)
  }

  /// Replaces the contents with a complete list. Returns the deletions first, followed by the other changes in no
  /// particular order.
  mutating func replace(_ snapshot: WatchSnapshot<R>) -> [Change<R>] {
    let replacement = snapshot.objects
    availability = .listed
    undecodable = snapshot.undecodable
    if objects.isEmpty {
      objects = replacement
      return replacement.map { key, object in
        index(object, key)
        return Change(key: key, old: nil, new: object)
      }
    }
    let removed = objects.keys.filter { replacement[$0] == nil && undecodable[$0] == nil }
    var changes = removed.compactMap { remove($0) }
    for object in replacement.values {
      if let change = upsert(object) { changes.append(change) }
    }
    return changes
  }

  private mutating func index(_ object: R, _ key: NamespacedName) {
    for index in indexes {
      for value in index.keys(object) {
        keysByIndex[index.name, default: CompactMultimap()].insert(key, forKey: value)
      }
    }
  }

  private mutating func unindex(_ object: R, _ key: NamespacedName) {
    for index in indexes {
      for value in index.keys(object) {
        keysByIndex[index.name]?.remove(key, forKey: value)
      }
    }
  }
}
