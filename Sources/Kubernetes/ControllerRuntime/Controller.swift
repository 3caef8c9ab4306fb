internal import ErrorText
internal import KubernetesClient
package import Logging
internal import ServiceLifecycle

/// A control loop whose workers take keys from a queue and reconcile them.
///
/// Reconciliation is level-based: it receives a key, reads the current state from stores and the API, and writes the
/// differences. It does not see which event queued the key. A key is never reconciled concurrently with itself. An
/// error is logged once and the key is retried with per-key backoff; `CancellationError` stops the worker.
package final class Controller<Key: Hashable & Sendable>: ServiceLifecycle.Service {
  package let name: String
  package let queue: WorkQueue<Key>
  private let workers: Int
  private let executor: (any TaskExecutor)?
  private let logger: Logger
  private let ready: @Sendable () async throws -> Void
  private let reconcile: @Sendable (Key) async throws -> ReconcileResult

  /// Creates a controller.
  ///
  /// - Parameters:
  ///   - name: The name used in log messages.
  ///   - workers: The number of keys that are reconciled concurrently.
  ///   - executor: The workers' preferred executor. Use `RequestThread.shared` if a reconcile does little more than
  ///     send a request.
  ///   - ready: Returns when reconciliation may start, for example once informers have synced or this process is the
  ///     leader.
  ///   - reconcile: Moves the cluster toward the desired state of the object that the key identifies.
  package init(
    name: String, queue: WorkQueue<Key> = WorkQueue(), workers: Int = 1,
    executor: (any TaskExecutor)? = nil, logger: Logger,
    ready: @escaping @Sendable () async throws -> Void = {},
    reconcile: @escaping @Sendable (Key) async throws -> ReconcileResult
  ) {
    self.name = name
    self.queue = queue
    self.workers = max(1, workers)
    self.executor = executor
    self.logger = logger
    self.ready = ready
    self.reconcile = reconcile
  }

  /// Runs until cancellation or graceful shutdown. A graceful shutdown lets in-flight reconciles finish.
  package func run() async throws {
    try await withGracefulShutdownHandler {
      do {
        try await cancelWhenGracefulShutdown { try await self.ready() }
      } catch is CancellationError {
        return
      }
      await withTaskGroup(of: Void.self) { group in
        group.addTask { await self.queue.run() }
        await withTaskGroup(of: Void.self) { workers in
          for _ in 0..<self.workers {
            workers.addTask(executorPreference: self.executor) { await self.work() }
          }
        }
        group.cancelAll()
      }
    } onGracefulShutdown: {
      self.queue.shutDown()
    }
  }

  private func work() async {
    while let key = await queue.next() {
      await process(key)
      queue.done(key)
      if Task.isCancelled { return }
    }
  }

  private func process(_ key: Key) async {
    do {
      switch try await reconcile(key) {
      case .done: queue.forget(key)
      case .requeue(let delay):
        queue.forget(key)
        queue.add(key, after: delay)
      }
    } catch is CancellationError {
      return
    } catch {
      let delay = queue.addRateLimited(key)
      var metadata: Logger.Metadata = [
        "controller": "\(name)", "error": "\(error.plainText)", "retryIn": "\(delay)",
      ]
      if Key.self != Trigger.Key.self { metadata["key"] = "\(key)" }
      logger.warning("reconcile failed", metadata: metadata)
    }
  }
}
