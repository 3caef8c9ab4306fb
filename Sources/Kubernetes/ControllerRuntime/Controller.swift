internal import ErrorText
internal import Logging
internal import ServiceLifecycle
internal import Synchronization
internal import Timekeeping

/// The worker pool of a ``Reconciler``. Each worker takes keys from the work queue and reconciles them.
///
/// An error is logged once and the key is retried with per-key backoff. Only a shutdown ends the retries.
struct Controller<Key: Hashable & Sendable>: ServiceLifecycle.Service {
  /// The name used in log messages.
  let name: String
  let queue: WorkQueue<Key>
  var concurrency = ReconcileConcurrency()
  let logger: Logger
  /// Waits until reconciliation can start.
  var waitUntilReady: @Sendable () async throws -> Void = {}
  let reconcile: @Sendable (Key) async throws -> ReconcileResult
  let failureLog = FailureLogLimiter()

  /// Runs until cancellation or graceful shutdown. A graceful shutdown lets in-flight reconciles finish.
  func run() async throws {
    try await withGracefulShutdownHandler {
      do {
        try await cancelWhenGracefulShutdown { try await self.waitUntilReady() }
      } catch is CancellationError {
        return
      }
      await withTaskGroup(of: Void.self) { workers in
        for _ in 0..<self.concurrency.workers {
          workers.addTask(executorPreference: self.concurrency.executor) { await self.runWorker() }
        }
      }
    } onGracefulShutdown: {
      self.queue.shutDown()
    }
  }

  private func runWorker() async {
    var count = 0
    while let key = await queue.next() {
      await process(key)
      queue.done(key)
      if Task.isCancelled { return }
      // Keys that need no request never suspend the worker, and other tasks share its thread.
      count += 1
      if count.isMultiple(of: 16) { await Task.yield() }
    }
  }

  private func process(_ key: Key) async {
    do {
      let result = try await reconcile(key)
      queue.forget(key)
      if case .requeue(let delay) = result { queue.add(key, after: delay) }
    } catch is CancellationError where Task.isCancelled || queue.isShutDown {
      return
    } catch {
      let delay = queue.addRateLimited(key, atLeast: error.retryDelay)
      var metadata: Logger.Metadata = [
        "controller": "\(name)", "error": "\(error.plainText)", "retryIn": "\(delay)",
      ]
      if Key.self != Trigger.Key.self { metadata["key"] = "\(key)" }
      logger.log(
        level: failureLog.level(at: queue.time.now), "reconcile failed", metadata: metadata)
    }
  }
}

/// Limits the warnings of a controller, because an outage of the API server makes thousands of keys fail.
final class FailureLogLimiter: Sendable {
  private let limiter = Mutex(RateLimiter(burst: 20, interval: .seconds(1)))

  func level(at now: ContinuousClock.Instant) -> Logger.Level {
    limiter.withLock { $0.tryAcquire(at: now) } ? .warning : .debug
  }
}
