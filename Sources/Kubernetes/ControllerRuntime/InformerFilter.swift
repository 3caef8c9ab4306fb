/// An optional selector that reduces the traffic of an ``Informer``.
///
/// Older API servers do not support some field selectors, and proxies limit the length of URLs. If a request with a
/// filter is rejected, the informer reads all objects instead. Its handlers must therefore tolerate objects that do not
/// match the filter.
package enum InformerFilter: Sendable, Hashable {
  /// A field selector, such as `spec.type=LoadBalancer`.
  case fields(String)
  /// A label selector, such as `app in (a,b)`.
  case labels(String)

  /// The length of the selector in bytes.
  var length: Int {
    switch self {
    case .fields(let text), .labels(let text): text.utf8.count
    }
  }
}

/// How an ``Informer`` lists and watches the objects of its kind.
package struct ListPolicy: Sendable {
  /// Whether to request gzip-compressed pages instead of a streaming list, which the API server does not compress.
  package var isCompressed: Bool
  /// Returns the upper bound of the random delay before a relist. After an API server restart, all clients have to
  /// relist, and the delay keeps them from doing so at the same time. The store keeps its objects in the meantime.
  package var relistJitter: @Sendable () -> Duration
  /// Whether a dead connection must be noticed within 35 s instead of 75 s. The server is then asked to end each watch
  /// after half a minute instead of five minutes, and a watch that stays open is considered dead.
  package var isUrgent: Bool

  package init(
    isCompressed: Bool = false, isUrgent: Bool = false,
    relistJitter: @escaping @Sendable () -> Duration = { .zero }
  ) {
    self.isCompressed = isCompressed
    self.isUrgent = isUrgent
    self.relistJitter = relistJitter
  }
}
