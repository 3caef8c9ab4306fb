internal import CompactCollections
package import KubernetesAPI
package import KubernetesClient
package import Logging
package import ServiceLifecycle
internal import Synchronization
package import Timekeeping

/// Keeps a ``Store`` in sync with the API server's objects of one kind and notifies handlers of changes.
///
/// Handlers run sequentially on the informer's task, one change at a time, so they must be fast. They typically add a
/// key to a work queue. They are called for every object when it first appears. If events were missed during a
/// reconnect, the changes are derived by comparing the old and new contents of the store.
package final class Informer<R: KubernetesResource>: ServiceLifecycle.Service {
  package typealias Handler = @Sendable (Change<R>) -> Void

  /// The callbacks that identify this process's writes. See ``skipOwnWrites(lastWrite:hasBacklog:)``.
  struct OwnWriteCallbacks: Sendable {
    var lastWrite: @Sendable (NamespacedName) -> R?
    var hasBacklog: @Sendable () -> Bool
  }

  package let store: Store<R>
  package let kind: ResourceKind
  private let client: APIClient
  private let selection: Reflector<R>.Selection
  private let policy: ListPolicy
  private let isOptional: Bool
  private let startLatch: Latch?
  private let transform: (@Sendable (inout R) -> Void)?
  private let time: TimeSource
  private let logger: Logger
  private let syncLatch = Latch()
  private let state = Mutex(State())

  private struct State {
    var handlers: [Handler] = []
    var readabilityHandlers: [@Sendable () -> Void] = []
    var listHandlers: [@Sendable (ListEvent) -> Void] = []
    var ownWrites: OwnWriteCallbacks?
    var filter: InformerFilter?
    /// The length of the shortest filter that the API server or a proxy rejected. Filters of this length or longer
    /// are ignored.
    var rejectedFilterLength = Int.max
    /// A latch that opens when the filter changes. Opening it restarts the reflector.
    var filterChanged = Latch()

    var usableFilter: InformerFilter? {
      filter.flatMap { $0.length < rejectedFilterLength ? $0 : nil }
    }
  }

  /// Creates an informer.
  ///
  /// - Parameters:
  ///   - kind: The resource to watch. Defaults to the resource of `R`.
  ///   - namespace: The namespace to watch, or `nil` for all namespaces.
  ///   - indexes: Secondary indexes for the store.
  ///   - isOptional: Whether a 403 or 404 response ends the wait for the first list. Either way, the informer retries
  ///     with backoff, and the store reports what is unknown.
  ///   - startsAfter: A latch that delays the initial list. Until it opens, ``waitForSync()`` returns immediately.
  ///   - transform: Removes unused fields before an object is stored.
  package init(
    client: APIClient, _ type: R.Type = R.self, kind: ResourceKind = R.resource,
    namespace: String? = nil, labelSelector: String? = nil, fieldSelector: String? = nil,
    indexes: [StoreIndex<R>] = [], isOptional: Bool = false,
    startsAfter: Latch? = nil, listPolicy: ListPolicy = ListPolicy(),
    time: TimeSource = .system, logger: Logger, transform: (@Sendable (inout R) -> Void)? = nil
  ) {
    self.client = client
    self.kind = kind
    self.isOptional = isOptional
    startLatch = startsAfter
    policy = listPolicy
    self.transform = transform
    self.time = time
    selection = .init(
      kind: kind, namespace: namespace, labelSelector: labelSelector, fieldSelector: fieldSelector)
    var logger = logger
    logger[metadataKey: "kind"] = "\(kind)"
    self.logger = logger
    store = Store(kind: kind, indexes: indexes)
  }

  /// Adds a handler. Call this before ``run()``; a handler that is added later first receives all existing objects.
  package func onChange(_ handler: @escaping Handler) {
    onFutureChange(handler)
    for (key, object) in store.snapshot().partial {
      handler(Change(key: key, old: nil, new: object))
    }
  }

  /// Adds a handler that does not receive the existing objects. Read the store after this call, so that no change is missed.
  package func onFutureChange(_ handler: @escaping Handler) {
    state.withLock { $0.handlers.append(handler) }
  }

  /// Adds a handler for changes in what the store can read: its availability, including the first list, and its
  /// undecodable objects. Such a change can make an unknown object absent without any ``Change``.
  package func onReadabilityChange(_ handler: @escaping @Sendable () -> Void) {
    state.withLock { $0.readabilityHandlers.append(handler) }
  }

  /// Adds a handler for breaks in the history of the store. After a restore of etcd, a list can undo changes that the
  /// informer has delivered, and it never delivers this process's earlier writes.
  package func onListEvent(_ handler: @escaping @Sendable (ListEvent) -> Void) {
    state.withLock { $0.listHandlers.append(handler) }
  }

  /// Skips decoding watch events for versions that this process wrote or has since overwritten. Call this before
  /// ``run()``.
  ///
  /// - Parameters:
  ///   - lastWrite: Returns the response to the last write of an object, or `nil` once the informer has delivered that
  ///     version.
  ///   - hasBacklog: Returns whether this process has a backlog of writes. While it does, events are read in batches,
  ///     which delays them by up to 0.1 s.
  package func skipOwnWrites(
    lastWrite: @escaping @Sendable (NamespacedName) -> R?,
    hasBacklog: @escaping @Sendable () -> Bool
  ) {
    state.withLock {
      $0.ownWrites = OwnWriteCallbacks(lastWrite: lastWrite, hasBacklog: hasBacklog)
    }
  }

  /// Restricts the informer to the objects that match the filter. Pass `nil` to remove the filter.
  ///
  /// If the informer is running, it relists. The store keeps its objects until the new list is complete. Handlers
  /// then receive the difference as additions and deletions, so no change is lost.
  package func setFilter(_ filter: InformerFilter?) {
    let changed = state.withLock { state -> Latch? in
      let old = state.usableFilter
      state.filter = filter
      return state.usableFilter == old ? nil : exchange(&state.filterChanged, with: Latch())
    }
    changed?.open()
  }

  /// Whether the wait for the first list is over. The list of an optional kind can still be incomplete.
  package var hasSynced: Bool { syncLatch.isOpen }

  /// The problems to report to the user. See ``Store/readFailures``.
  package var readFailures: [ReadFailure] { store.readFailures }

  /// Waits until the store has synced. Throws `CancellationError` if the task is canceled.
  package func waitForSync() async throws {
    if startLatch?.isOpen ?? true { try await syncLatch.wait() }
  }

  /// Returns the decodable objects from the store, or from the API server while the store has not synced or the watch
  /// is forbidden. Returns `nil` if the kind is not served, or if that request fails or exceeds `timeout`.
  package func objects(readingWithin timeout: Duration) async -> [R]? {
    switch store.availability {
    case .listed: return store.list().partial
    case .notInstalled: return nil
    case .rejected(let error) where error.isNotFound: return nil
    case .rejected, .notListed: break
    }
    let options = selection.listOptions
    return try? await time.withTimeout(timeout) { [client, selection] in
      try await client.listSeparately(R.self, namespace: selection.namespace, options: options)
        .objects
    }
  }

  /// Reads the objects from the API server and returns whether the store has the same objects. Call this before an
  /// irreversible step that depends on the store, because a watch can lag behind without any error.
  ///
  /// - Parameter relevantPart: Returns the part of an object to compare, or `nil` to ignore the object.
  package func isUpToDate<Part: Equatable>(
    comparing relevantPart: (R) -> Part?
  ) async throws -> Bool {
    let options = selection.listOptions
    var parts: [NamespacedName: Part] = [:]
    var unreadableKeys: [NamespacedName] = []
    try await client.forEach(kind, namespace: selection.namespace, options: options) { encoded in
      guard var object = try? encoded.decode(R.self) else {
        return unreadableKeys.append(encoded.identity.key)
      }
      transform?(&object)
      parts[object.namespacedName] = relevantPart(object)
    }
    var cached: [NamespacedName: Part] = [:]
    for (key, object) in store.snapshot().partial { cached[key] = relevantPart(object) }
    for key in unreadableKeys { cached[key] = nil }
    return parts == cached
  }

  /// Lists and watches until graceful shutdown or cancellation. API errors are retried and never thrown.
  package func run() async throws {
    do {
      try await cancelWhenGracefulShutdown {
        try await self.startLatch?.wait()
        var version: String?
        while true {
          try Task.checkCancellation()
          version = try await self.runUntilFilterChanges(from: version)
        }
      }
    } catch is CancellationError {
      return
    }
  }

  /// Lists and watches until the current filter changes or is rejected. Returns the last resource version seen.
  private func runUntilFilterChanges(from version: String?) async throws -> String? {
    let (filter, changed, ownWrites) = state.withLock {
      ($0.usableFilter, $0.filterChanged, $0.ownWrites)
    }
    // Listing from the watch cache is cheaper than a consistent read, but the response is not paginated. Use the
    // watch cache only when a filter limits the size of the response.
    let reflector = Reflector(
      client: client, selection: selection.adding(filter), policy: policy,
      inheritedVersion: filter == nil ? nil : version, ownWrites: ownWrites,
      transform: transform, store: store, time: time, logger: logger
    ) { self.handle($0) }
    do {
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask(executorPreference: EventLoopTaskExecutor.shared) {
          try await reflector.run()
        }
        group.addTask { try await changed.wait() }
        try await group.next()
        group.cancelAll()
      }
    } catch let rejection as Reflector<R>.FilterRejectedError {
      state.withLock { $0.rejectedFilterLength = filter?.length ?? 0 }
      logger.info(
        "the API server or a proxy does not accept a selector; reading all objects instead",
        metadata: ["status": "\(rejection.cause.code.map(String.init) ?? "connection reset")"])
    }
    return await reflector.resourceVersion
  }

  private func handle(_ notification: Reflector<R>.Notification) {
    switch notification {
    case .changed(let change):
      for handler in state.withLock({ $0.handlers }) { handler(change) }
    case .readabilityChanged(let previous):
      let availability = store.availability
      logChange(from: previous, to: availability)
      if isOptional || availability == .listed { syncLatch.open() }
      for handler in state.withLock({ $0.readabilityHandlers }) { handler() }
    case .list(let event):
      for handler in state.withLock({ $0.listHandlers }) { handler(event) }
    }
  }

  private func logChange(from previous: Availability, to availability: Availability) {
    switch availability {
    case previous, .notListed: break
    case .listed:
      if previous != .notListed { logger.info("the resource type is now available") }
    case .notInstalled:
      logger.log(
        level: isOptional ? .info : .warning,
        "the resource type is not installed; retrying periodically")
    case .rejected(let error):
      guard previous.rejection?.failure != error.failure else { break }
      logger.warning(
        "cannot read the resource type; retrying periodically", metadata: ["error": "\(error)"])
    }
  }
}

/// The start or the end of a break in the history of an informer's store.
package enum ListEvent: Sendable {
  /// The watch cannot be resumed. The store keeps its objects until the next list.
  case watchLost
  /// A list has replaced the contents of the store, and the handlers have received the differences.
  case listed
}

/// An ``Informer`` of any kind.
package protocol AnyInformer: ServiceLifecycle.Service {
  /// The watched resource.
  var kind: ResourceKind { get }
  /// Whether the wait for the first list is over.
  var hasSynced: Bool { get }
  /// The rejection of the kind, and the objects that cannot be decoded.
  var readFailures: [ReadFailure] { get }
  /// Adds a handler for changes in what the store can read, including the first list.
  func onReadabilityChange(_ handler: @escaping @Sendable () -> Void)
  /// Waits until the store has synced. Throws `CancellationError` if the task is canceled.
  func waitForSync() async throws
}

extension Informer: AnyInformer {}
