internal import KubernetesAPI

/// A watch event, decoded as far as the state machine needs.
enum DecodedWatchEvent<R: KubernetesResource>: Sendable, Equatable {
  case upsert(R, version: String)
  case remove(NamespacedName, version: String)
  /// An object that cannot be decoded as its Swift type. The store keeps its last readable version.
  case unreadable(NamespacedName, version: String)
  case bookmark(version: String, isEndOfInitialEvents: Bool)
  case error(APIStatus)
}

/// The contents of a collection at one version.
struct WatchSnapshot<R: KubernetesResource>: Sendable, Equatable {
  var version = ""
  var objects: [NamespacedName: R] = [:]
  /// The objects that exist but cannot be decoded.
  var unreadableKeys: Set<NamespacedName> = []
}
