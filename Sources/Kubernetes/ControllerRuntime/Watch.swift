package import KubernetesAPI
internal import Synchronization

/// How much the reconcilers of a manager depend on the initial state of an event source.
enum SyncRequirement {
  case required, isolated, optional
}

/// Connects an event source to a reconciler by mapping each event to the keys to reconcile.
package struct Watch<Key>: Sendable {
  package typealias Enqueue = @Sendable (Key) -> Void

  let subscribe: @Sendable (@escaping Enqueue) -> Void
  let waitForSync: @Sendable () async throws -> Void
  var requirement = SyncRequirement.required

  /// Watches any source of events.
  ///
  /// - Parameters:
  ///   - waitForSync: Returns once the source has delivered its initial state.
  ///   - subscribe: Registers a handler with the source. The handler calls the given function for each affected key.
  package init(
    waitForSync: @escaping @Sendable () async throws -> Void = {},
    subscribe: @escaping @Sendable (@escaping Enqueue) -> Void
  ) {
    self.subscribe = subscribe
    self.waitForSync = waitForSync
  }

  /// Watches a source of events that is derived from several informers, and waits for all of their caches to sync.
  package init(
    waitingFor informers: [any AnyInformer],
    subscribe: @escaping @Sendable (@escaping Enqueue) -> Void
  ) {
    self.init(
      waitForSync: { for informer in informers { try await informer.waitForSync() } },
      subscribe: subscribe)
  }

  /// Watches an informer.
  ///
  /// - Parameters:
  ///   - waitsForSync: Whether the reconciler waits for the informer's cache to sync before starting.
  ///   - key: Returns the key that a change affects, or `nil` to ignore the change.
  package init<R: KubernetesResource>(
    _ informer: Informer<R>, waitsForSync: Bool = true,
    key: @escaping @Sendable (Change<R>) -> Key?
  ) {
    self.init(waitingFor: waitsForSync ? [informer] : []) { enqueue in
      informer.onChange { if let key = key($0) { enqueue(key) } }
    }
  }

  /// Watches an informer with a custom handler. The handler updates the reconciler's state and adds keys to the
  /// queue directly, for example with a priority or a delay.
  ///
  /// - Parameter waitsForSync: Whether the reconciler waits for the informer's cache to sync before starting.
  package static func handling<R: KubernetesResource>(
    _ informer: Informer<R>, waitsForSync: Bool = true, with handler: @escaping Informer<R>.Handler
  ) -> Watch {
    Watch(informer, waitsForSync: waitsForSync) { change in
      handler(change)
      return nil
    }
  }

  /// Watches an event source with a custom handler. The handler updates the reconciler's state and adds keys to the
  /// queue directly.
  package static func handling<Event>(
    _ source: EventSource<Event>, with handler: @escaping @Sendable (Event) -> Void
  ) -> Watch {
    Watch { _ in source.subscribe(handler) }
  }

  /// This watch, for a source that the reconciler can do without. Such a source delays the start of the reconciler by
  /// at most ``Manager/optionalSyncTimeout``.
  package var optional: Watch {
    var watch = self
    watch.requirement = .optional
    return watch
  }

  /// This watch, for a source that its own reconciler waits for, but that is ``optional`` for all other reconcilers.
  package var isolated: Watch {
    var watch = self
    watch.requirement = .isolated
    return watch
  }

  /// Returns a watch that transforms each key before queuing it. A key is dropped if `transform` returns `nil`.
  package func compactMap<New>(_ transform: @escaping @Sendable (Key) -> New?) -> Watch<New> {
    var watch = Watch<New>(waitForSync: waitForSync) { enqueue in
      self.subscribe { if let key = transform($0) { enqueue(key) } }
    }
    watch.requirement = requirement
    return watch
  }
}

extension Watch where Key == Void {
  /// An ``optional`` watch that fires when what one of the informers can read changes, including its first list.
  package static func readability(of informers: [any AnyInformer]) -> Watch {
    Watch(waitingFor: informers) { enqueue in
      for informer in informers { informer.onReadabilityChange { enqueue(()) } }
    }.optional
  }

  /// Watches an informer for changes that satisfy a predicate, and for all changes in what it can read.
  ///
  /// - Parameter waitsForSync: Whether the reconciler waits for the informer's cache to sync before starting.
  package static func changes<R: KubernetesResource>(
    of informer: Informer<R>, waitsForSync: Bool = true,
    where isRelevant: @escaping @Sendable (Change<R>) -> Bool = { _ in true }
  ) -> Watch {
    Watch(waitingFor: waitsForSync ? [informer] : []) { enqueue in
      informer.onChange { if isRelevant($0) { enqueue(()) } }
      informer.onReadabilityChange { enqueue(()) }
    }
  }
}

/// Delivers events that originate in this process to the reconcilers that watch them.
package final class EventSource<Event>: Sendable {
  private let handlers = Mutex<[Watch<Event>.Enqueue]>([])

  package init() {}

  /// Calls all handlers synchronously. Events that are sent before a handler subscribes are not replayed.
  package func send(_ event: Event) {
    for handler in handlers.withLock({ $0 }) { handler(event) }
  }

  /// Adds a handler, which must be fast.
  package func subscribe(_ handler: @escaping Watch<Event>.Enqueue) {
    handlers.withLock { $0.append(handler) }
  }

  /// A watch that queues each event as a key.
  package var watch: Watch<Event> { Watch { self.subscribe($0) } }
}
