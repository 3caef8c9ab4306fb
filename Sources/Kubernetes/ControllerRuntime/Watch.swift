package import KubernetesAPI
internal import Synchronization

/// A source of events, together with the mapping from its events to the keys of a reconciler.
package struct Watch<Key>: Sendable {
  package typealias Enqueue = @Sendable (Key) -> Void

  let subscribe: @Sendable (@escaping Enqueue) -> Void
  let waitForSync: @Sendable () async throws -> Void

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
  ///   - waitsForSync: Whether the reconciler must not start before the informer's cache has synced.
  ///   - key: Returns the key that a change affects, or `nil` to ignore the change.
  package init<R: KubernetesResource>(
    _ informer: Informer<R>, waitsForSync: Bool = true,
    key: @escaping @Sendable (Change<R>) -> Key?
  ) {
    self.init(
      waitForSync: { if waitsForSync { try await informer.waitForSync() } },
      subscribe: { enqueue in
        informer.onChange { if let key = key($0) { enqueue(key) } }
      })
  }

  /// Watches an informer with a handler that updates the reconciler's state and queues keys itself, for example with a
  /// priority or a delay.
  ///
  /// - Parameter waitsForSync: Whether the reconciler must not start before the informer's cache has synced.
  package static func handling<R: KubernetesResource>(
    _ informer: Informer<R>, waitsForSync: Bool = true, with handler: @escaping Informer<R>.Handler
  ) -> Watch {
    Watch(informer, waitsForSync: waitsForSync) { change in
      handler(change)
      return nil
    }
  }

  /// Watches an event source with a handler that updates the reconciler's state and queues keys itself.
  package static func handling<Event>(
    _ source: EventSource<Event>, with handler: @escaping @Sendable (Event) -> Void
  ) -> Watch {
    Watch { _ in source.subscribe(handler) }
  }

  /// Returns a watch that queues the transformed keys, and ignores those for which `transform` returns `nil`.
  package func compactMap<New>(_ transform: @escaping @Sendable (Key) -> New?) -> Watch<New> {
    Watch<New>(waitForSync: waitForSync) { enqueue in
      self.subscribe { if let key = transform($0) { enqueue(key) } }
    }
  }
}

extension Watch where Key == Void {
  /// Watches an informer for the changes that satisfy a predicate.
  ///
  /// - Parameter waitsForSync: Whether the reconciler must not start before the informer's cache has synced.
  package static func changes<R: KubernetesResource>(
    of informer: Informer<R>, waitsForSync: Bool = true,
    where isRelevant: @escaping @Sendable (Change<R>) -> Bool = { _ in true }
  ) -> Watch {
    Watch(informer, waitsForSync: waitsForSync) { isRelevant($0) ? () : nil }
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

  /// A watch whose keys are the events.
  package var watch: Watch<Event> { Watch { self.subscribe($0) } }
}
