internal import CompactCollections
internal import KubernetesAPI

/// A decoded watch event, which is the input of `WatchStateMachine`.
enum DecodedWatchEvent<R: KubernetesResource>: Sendable, Equatable {
  case upsert(R, version: String)
  case remove(NamespacedName, version: String)
  /// An object that cannot be decoded as its Swift type. The store keeps its last readable version.
  case undecodable(UndecodableObject, version: String)
  case bookmark(version: String, isEndOfInitialEvents: Bool)
  case error(APIStatus)
}

/// The contents of a collection at one resource version.
struct WatchSnapshot<R: KubernetesResource>: Sendable, Equatable {
  var version = ""
  var objects: CompactDictionary<NamespacedName, R> = [:]
  /// The objects that exist but cannot be decoded.
  var undecodable: [NamespacedName: UndecodableObject] = [:]
}
