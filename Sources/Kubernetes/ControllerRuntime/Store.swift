package import CompactCollections
package import KubernetesAPI
internal import Synchronization

/// A secondary index that looks up objects by the values that `keys` extracts from them.
package struct StoreIndex<R: KubernetesResource>: Sendable {
  package var name: String
  package var keys: @Sendable (R) -> [String]

  package init(name: String, keys: @escaping @Sendable (R) -> [String]) {
    self.name = name
    self.keys = keys
  }
}

/// An informer's cache of the objects of one kind. Reads are synchronous and see a consistent state. Only the
/// informer writes to the store.
package final class Store<R: KubernetesResource>: Sendable {
  private let contents: Mutex<StoreContents<R>>

  package init(indexes: [StoreIndex<R>] = []) {
    contents = Mutex(StoreContents(indexes: indexes))
  }

  package subscript(key: NamespacedName) -> R? { contents.withLock { $0.objects[key] } }

  /// A snapshot of all objects. Taking it is cheap, but retaining it forces the next write to copy the dictionary.
  package var snapshot: CompactDictionary<NamespacedName, R> { contents.withLock { $0.objects } }

  /// All objects, in no particular order.
  package var values: [R] { Array(snapshot.values) }
  package var keys: [NamespacedName] { snapshot.keys }
  package var count: Int { contents.withLock { $0.objects.count } }

  /// Returns the objects stored under `key` in the named index. Returns an empty array if the index does not exist.
  package func values(index: String, key: String) -> [R] {
    contents.withLock { contents in
      (contents.keys(index: index, key: key)).compactMap { contents.objects[$0] }
    }
  }

  func upsert(_ object: R) -> Change<R>? { contents.withLock { $0.upsert(object) } }
  func remove(_ key: NamespacedName) -> Change<R>? { contents.withLock { $0.remove(key) } }

  /// Replaces the store's contents and returns the changes. If an object could not be decoded, the store keeps its
  /// previous version.
  func replace(_ snapshot: WatchSnapshot<R>) -> [Change<R>] {
    contents.withLock { $0.replace(snapshot.objects, keeping: snapshot.unreadableKeys) }
  }
}

/// A change to one object in a store. At least one of `old` and `new` is non-`nil`.
package struct Change<R: KubernetesResource>: Sendable, Hashable {
  package var key: NamespacedName
  /// The previous object, or `nil` if the object was added.
  package var old: R?
  /// The current object, or `nil` if the object was deleted.
  package var new: R?

  /// Whether the spec changed. This is `false` for updates that do not change `generation`, such as status writes, and
  /// always `true` for kinds without a generation.
  package var isGenerationChange: Bool {
    guard let old, let new, let generation = new.metadata.generation else { return true }
    return old.metadata.generation != generation || old.metadata.uid != new.metadata.uid
  }
}
