package import KubernetesAPI
package import KubernetesClient
package import Logging
package import ServiceLifecycle
internal import Synchronization
package import Timekeeping

/// Keeps a ``Store`` with the API server's objects of one kind, and calls handlers with the changes.
///
/// Handlers run in order, one change after the other, on the informer's task: they must be quick, and usually add a key
/// to a work queue. They see every object when it first appears, also after a reconnection that skipped events: then
/// old and new state of the store are compared.
package final class Informer<R: KubernetesResource>: ServiceLifecycle.Service {
  package typealias Handler = @Sendable (Change<R>) -> Void

  /// See ``expectEchoes(of:areMany:)``.
  struct OwnWrites: Sendable {
    var last: @Sendable (NamespacedName) -> R?
    var areMany: @Sendable () -> Bool
  }

  package let store: Store<R>
  package let kind: ResourceKind
  private let client: APIClient
  private let selection: Reflector<R>.Selection
  private let resync: Duration?
  private let isOptional: Bool
  private let transform: (@Sendable (inout R) -> Void)?
  private let time: TimeSource
  private let logger: Logger
  private let synced = Gate()
  private let state = Mutex(State())

  private struct State {
    var handlers: [Handler] = []
    var ownWrites: OwnWrites?
    /// Why the kind cannot be read at the moment.
    var unavailable: KubernetesError?
  }

  /// - Parameters:
  ///   - kind: the resource to read, if it is not that of the type, as with `PartialObject`.
  ///   - namespace: `nil` for all namespaces.
  ///   - indexes: further ways to look objects up in the store.
  ///   - resync: the interval at which handlers get every object again.
  ///   - isOptional: the kind may be unknown (404) or forbidden (403). Then the store counts as in sync and empty, and
  /// it is tried again with back-off. A kind that is not optional stays out of sync meanwhile. Both are logged
  /// once, an unknown optional kind not as a warning.
  ///   - transform: removes unused fields before an object is stored.
  package init(
    client: APIClient, _ type: R.Type = R.self, kind: ResourceKind = R.resource,
    namespace: String? = nil, labelSelector: String? = nil, fieldSelector: String? = nil,
    indexes: [StoreIndex<R>] = [], resync: Duration? = nil, isOptional: Bool = false,
    time: TimeSource = .system, logger: Logger, transform: (@Sendable (inout R) -> Void)? = nil
  ) {
    self.client = client
    self.kind = kind
    self.resync = resync
    self.isOptional = isOptional
    self.transform = transform
    self.time = time
    selection = .init(
      kind: kind, namespace: namespace, labelSelector: labelSelector, fieldSelector: fieldSelector)
    var logger = logger
    logger[metadataKey: "kind"] = "\(kind)"
    self.logger = logger
    store = Store(indexes: indexes)
  }

  /// Adds a handler. Register it before ``run()``; a later one first gets all present objects.
  package func onChange(_ handler: @escaping Handler) {
    state.withLock { $0.handlers.append(handler) }
    for (key, object) in store.snapshot { handler(Change(key: key, old: nil, new: object)) }
  }

  /// Skips decoding of watch events for versions that we wrote ourselves, or have overwritten since. Call it before ``run()``.
  ///
  /// - Parameters:
  ///   - last: the answer to the last write of an object, until the informer has delivered it.
  ///   - areMany: whether a backlog is being written. Meanwhile, events are read in batches, and up to 0.1 s late.
  package func expectEchoes(
    of last: @escaping @Sendable (NamespacedName) -> R?, areMany: @escaping @Sendable () -> Bool
  ) {
    state.withLock { $0.ownWrites = OwnWrites(last: last, areMany: areMany) }
  }

  /// Queues a key for every change; `nil` queues none.
  package func enqueue<Key>(
    into queue: WorkQueue<Key>, _ key: @escaping @Sendable (Change<R>) -> Key?
  ) {
    onChange { change in
      if let key = key(change) { queue.add(key) }
    }
  }

  /// Whether the store has been filled once since the start.
  package var hasSynced: Bool { synced.isOpen }

  /// Why the server does not let us read the kind (403, 404), `nil` while it does.
  package var unavailable: KubernetesError? { state.withLock { $0.unavailable } }

  /// Returns once the store has been filled; throws `CancellationError`.
  package func waitForSync() async throws { try await synced.wait() }

  /// Lists and watches until graceful shutdown or cancellation. Errors of the API never end it.
  package func run() async throws {
    let reflector = Reflector(
      client: client, selection: selection, ownWrites: state.withLock { $0.ownWrites },
      transform: transform, store: store, time: time, logger: logger
    ) { self.note($0) }
    do {
      try await cancelWhenGracefulShutdown {
        try await withThrowingTaskGroup(of: Void.self) { group in
          group.addTask(executorPreference: RequestThread.shared) { try await reflector.run() }
          if let resync = self.resync {
            group.addTask {
              while true {
                try await self.time.sleep(for: resync)
                await reflector.resync()
              }
            }
          }
          try await group.waitForAll()
        }
      }
    } catch is CancellationError {
      return
    }
  }

  private func note(_ report: Reflector<R>.Report) {
    switch report {
    case .changed(let change):
      for handler in state.withLock({ $0.handlers }) { handler(change) }
    case .listed:
      let wasUnavailable = state.withLock { state in
        defer { state.unavailable = nil }
        return state.unavailable != nil
      }
      if wasUnavailable { logger.info("the resource type is now available") }
      synced.open()
    case .unavailable(let error):
      let isNews = state.withLock { state in
        defer { state.unavailable = error }
        return state.unavailable?.failure != error.failure
      }
      if isNews {
        // A missing optional kind is no fault.
        logger.log(
          level: isOptional && error.isNotFound ? .info : .warning,
          "cannot read the resource type; retrying periodically", metadata: ["error": "\(error)"])
      }
      if isOptional { synced.open() }
    }
  }
}

/// An ``Informer`` of any kind.
package protocol AnyInformer: ServiceLifecycle.Service {
  /// Returns once the store has been filled; throws `CancellationError`.
  func waitForSync() async throws
}

extension Informer: AnyInformer {}

/// An object of any kind with only its metadata. The server sends no other fields.
package struct PartialObject: KubernetesResource {
  package static let resource = ResourceKind(
    group: "meta.k8s.io", version: "v1", kind: "PartialObjectMetadata",
    plural: "partialobjectmetadata")

  package var metadata: ObjectMeta

  package init(metadata: ObjectMeta) { self.metadata = metadata }
}
