internal import CompactCollections
internal import KubernetesAPI

/// A store's objects and its secondary indexes, which map index values to object keys. Every mutation also updates the
/// indexes.
struct StoreContents<R: KubernetesResource> {
  private(set) var objects: CompactDictionary<NamespacedName, R> = [:]
  private let indexes: [StoreIndex<R>]
  private var keysByIndex: [String: CompactMultimap<String, NamespacedName>] = [:]

  init(indexes: [StoreIndex<R>] = []) { self.indexes = indexes }

  func keys(index: String, key: String) -> [NamespacedName] { keysByIndex[index]?[key] ?? [] }

  /// Inserts or replaces an object. Returns `nil` if the store already holds an identical object.
  mutating func upsert(_ object: R) -> Change<R>? {
    let key = object.namespacedName
    let old = objects.updateValue(object, forKey: key)
    if let old, old.metadata.resourceVersion == object.metadata.resourceVersion, old == object {
      return nil
    }
    if let old { unindex(old, key) }
    index(object, key)
    return Change(key: key, old: old, new: object)
  }

  mutating func remove(_ key: NamespacedName) -> Change<R>? {
    guard let old = objects.removeValue(forKey: key) else { return nil }
    unindex(old, key)
    return Change(key: key, old: old, new: nil)
  }

  /// Replaces all objects, except those whose keys are in `kept`. Returns the deletions first, followed by the other
  /// changes in no particular order.
  mutating func replace(
    _ replacement: CompactDictionary<NamespacedName, R>, keeping kept: Set<NamespacedName> = []
  ) -> [Change<R>] {
    if objects.isEmpty {
      objects = replacement
      return replacement.map { key, object in
        index(object, key)
        return Change(key: key, old: nil, new: object)
      }
    }
    let removed = objects.keys.filter { replacement[$0] == nil && !kept.contains($0) }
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
