internal import ErrorText
internal import DequeModule
package import KubernetesAPI
package import KubernetesClient
package import Logging
internal import ServiceLifecycle
internal import Synchronization
package import Timekeeping

/// The value of an Event's `type` field.
package enum EventType: String, Sendable, Hashable {
  case normal = "Normal"
  case warning = "Warning"
}

/// Writes core/v1 Events.
///
/// Recording never blocks or fails: events go into a bounded queue that ``run()`` drains. When the queue is full,
/// events are dropped and counted, Normal events before warnings. A repeated event increments the count of the existing
/// event (see `EventCorrelator`).
package final class EventRecorder: ServiceLifecycle.Service {
  /// The maximum number of attempts per event while the server is overloaded or unreachable.
  private static let maximumAttempts = 4
  /// The timeout for flushing queued events during a graceful shutdown.
  private static let flushTimeout = Duration.seconds(2)
  /// The maximum time that an event is deferred in favor of more urgent requests.
  private static let maximumDeferral = Duration.seconds(5)
  private static let pollInterval = Duration.milliseconds(50)
  /// More than this many queued events are sent on a dedicated connection, which takes less CPU time per request.
  private static let backlogThreshold = 32
  /// How long to suppress events after RBAC has denied an event.
  private static let suppressionPeriod = Duration.seconds(60)

  private struct State {
    var queue = Deque<EventContent>()
    /// The number of Normal events in the queue.
    var normalEventCount = 0
    var droppedCount = 0
    var wakeUp: AsyncStream<Void>.Continuation?
    /// Returns whether events should wait because more urgent requests to the API server are pending.
    var shouldDefer: (@Sendable (_ waiting: Int) -> Bool)?
    /// The end of the suppression period that follows a denial by RBAC.
    var suppressedUntil: ContinuousClock.Instant?
    /// The deadline for sending queued events during a graceful shutdown.
    var flushDeadline: ContinuousClock.Instant?

    mutating func remove(at index: Int) -> EventContent {
      if queue[index].type == .normal { normalEventCount -= 1 }
      // Free the storage of a backlog.
      defer { if queue.isEmpty { queue = Deque() } }
      return queue.remove(at: index)
    }
  }

  private let client: APIClient
  private let component: String
  private let host: String?
  private let capacity: Int
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())
  private let backoff = Backoff(initial: .milliseconds(200), cap: .seconds(5), jitter: 0.5)

  /// Creates a recorder.
  ///
  /// - Parameters:
  ///   - component: The value of `source.component`, such as `metallb-controller`.
  ///   - host: The value of `source.host`: the node name, if relevant.
  ///   - capacity: The maximum number of queued events.
  package init(
    client: APIClient, component: String, host: String? = nil, capacity: Int = 1000,
    time: TimeSource = .system, logger: Logger
  ) {
    self.client = client
    self.component = component
    self.host = host
    self.capacity = capacity
    self.time = time
    self.logger = logger
  }

  /// Records an event on a typed object.
  package func record<R: KubernetesResource>(
    _ type: EventType, reason: String, _ message: String, on object: R,
    annotations: [String: String] = [:]
  ) {
    record(type, reason: reason, message, on: ObjectReference(object), annotations: annotations)
  }

  /// Records an event on a referenced object, in the object's namespace or, if it is cluster-scoped, in `default`.
  ///
  /// Programs read the `annotations`, so that they do not depend on the message.
  package func record(
    _ type: EventType, reason: String, _ message: String, on object: ObjectReference,
    annotations: [String: String] = [:]
  ) {
    // The API accepts messages of up to 1024 bytes.
    let message = message.utf8.count <= 1024 ? message : message.truncated(toUTF8Count: 1021) + "…"
    let content = EventContent(
      object: object, type: type, reason: reason, message: message, annotations: annotations)
    state.withLock { state in
      if state.queue.count >= capacity {
        state.droppedCount += 1
        // When the queue is full, a warning displaces the newest Normal event.
        guard type == .warning, state.normalEventCount > 0,
          let last = state.queue.lastIndex(where: { $0.type == .normal })
        else { return }
        _ = state.remove(at: last)
      }
      state.queue.append(content)
      if type == .normal { state.normalEventCount += 1 }
      state.wakeUp?.yield()
    }
  }

  /// Delays each event by up to a few seconds while more urgent requests to the API server are pending.
  ///
  /// - Parameter isBusy: Receives the number of queued events and returns whether to defer them.
  package func deferEvents(while isBusy: @escaping @Sendable (_ waiting: Int) -> Bool) {
    state.withLock { $0.shouldDefer = isBusy }
  }

  /// The number of events that were never written because of a full queue, the rate limit or a server error.
  package var droppedCount: Int { state.withLock { $0.droppedCount } }

  /// Sends events until cancellation or graceful shutdown. A graceful shutdown flushes the queue for up to two seconds.
  package func run() async throws {
    await withTaskExecutorPreference(EventLoopTaskExecutor.shared) { await sendUntilShutdown() }
  }

  private func sendUntilShutdown() async {
    let (wakes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    state.withLock { $0.wakeUp = wake }
    wake.yield()
    var correlator = EventCorrelator(component: component, host: host)
    await withGracefulShutdownHandler {
      for await _ in wakes { await drain(&correlator) }
      // The loop exits when the stream finishes or the task is canceled.
      await drain(&correlator)
    } onGracefulShutdown: {
      let end = self.time.now.advanced(by: Self.flushTimeout)
      self.state.withLock { $0.flushDeadline = end }
      wake.finish()
    }
  }

  private func drain(_ correlator: inout EventCorrelator) async {
    while !Task.isCancelled, state.withLock({ !$0.queue.isEmpty }) {
      await waitWhileBusy()
      guard !Task.isCancelled else { return }
      let content = state.withLock { $0.remove(at: 0) }
      let now = time.now
      let isSuppressed = state.withLock { state in
        state.flushDeadline.map { now >= $0 } ?? false
          || state.suppressedUntil.map { now < $0 } ?? false
      }
      if isSuppressed { countDroppedEvent() } else { await send(content, &correlator) }
    }
  }

  private func waitWhileBusy() async {
    let end = time.now.advanced(by: Self.maximumDeferral)
    while time.now < end {
      // Events are not deferred during shutdown.
      let (isBusy, waiting) = state.withLock {
        ($0.flushDeadline == nil ? $0.shouldDefer : nil, $0.queue.count)
      }
      guard let isBusy, isBusy(waiting) else { return }
      do { try await time.sleep(for: Self.pollInterval) } catch { return }
    }
  }

  private func send(_ content: EventContent, _ correlator: inout EventCorrelator) async {
    let hasBacklog = state.withLock { $0.queue.count > Self.backlogThreshold }
    let client = hasBacklog ? client.withConnections(.dedicated) : client
    var decision = correlator.decide(content, now: time.now, wallTime: time.wallClock)
    var failures = 0
    while true {
      do {
        switch decision {
        case .drop: countDroppedEvent()
        case .create(let event): _ = try await client.create(event)
        case .count(_, let namespace, let name, let count, let last):
          let patch: JSONValue = [
            "count": .integer(Int64(count)), "lastTimestamp": .string(last.rfc3339),
          ]
          _ = try await client.patch(
            Event.resource, name, namespace: namespace, .strategicMerge(patch))
        }
        return
      } catch let error as KubernetesError {
        if case .count(let content, _, _, _, _) = decision, error.isNotFound {
          decision = .create(correlator.makeEvent(content, now: time.now, wallTime: time.wallClock))
          continue
        }
        failures += 1
        // An earlier attempt created the event, but its response was lost.
        if failures > 1, error.isAlreadyExists { return }
        guard error.isTransient, failures < Self.maximumAttempts else {
          return handleFailure(error)
        }
        var generator = SystemRandomNumberGenerator()
        let delay = backoff.delay(afterFailures: failures, using: &generator)
        do {
          try await time.sleep(for: max(delay, error.retryDelay))
        } catch {
          return countDroppedEvent()
        }
      } catch {
        return countDroppedEvent()
      }
    }
  }

  private func countDroppedEvent() { state.withLock { $0.droppedCount += 1 } }

  private func handleFailure(_ error: KubernetesError) {
    countDroppedEvent()
    // A terminating namespace rejects events. That is expected, so it is not logged.
    let causes = error.status?.details?.causes ?? []
    if causes.contains(where: { $0.reason == "NamespaceTerminating" }) { return }
    // A quota or a policy in one namespace must not suppress the events of other namespaces.
    if error.isRBACDenied {
      let end = time.now.advanced(by: Self.suppressionPeriod)
      state.withLock { $0.suppressedUntil = end }
    }
    logger.warning("cannot write an event", metadata: ["error": "\(error.plainText)"])
  }
}

extension String {
  /// Returns the longest prefix of whole characters that fits in `limit` UTF-8 bytes.
  fileprivate func truncated(toUTF8Count limit: Int) -> String {
    var size = 0
    let fitting = prefix { character in
      size += character.utf8.count
      return size <= limit
    }
    return String(fitting)
  }
}

extension ObjectReference {
  /// Creates a reference to this instance of an object, including its UID.
  package init<R: KubernetesResource>(_ object: R) {
    self.init(
      apiVersion: R.resource.apiVersion, kind: R.resource.kind,
      namespace: object.metadata.namespace, name: object.metadata.name, uid: object.metadata.uid,
      resourceVersion: object.metadata.resourceVersion)
  }
}
