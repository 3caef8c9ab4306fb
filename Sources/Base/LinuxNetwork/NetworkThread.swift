import CLinuxNetwork

/// Runs a synchronous closure on a dedicated thread. The closure may block, wait in a ``Poller`` and run in
/// another network namespace.
///
/// Use it for time-critical work, because tasks on Swift's cooperative pool cannot delay the thread.
package enum NetworkThread {
  /// Runs `body` on a new thread, and returns its result or rethrows its error.
  ///
  /// Canceling the calling task does not stop the thread. To support cancellation, pass a ``ThreadSignal`` to the
  /// body and stop the signal in a cancellation handler, as ``run(name:in:signal:_:)`` does.
  /// - Parameters:
  ///   - name: The thread name shown by `ps -L`. The kernel truncates it to 15 bytes.
  ///   - namespace: The namespace to enter before the body runs, or nil to stay in the process's namespace.
  package static func run<Value: Sendable>(
    name: String, in namespace: NetworkNamespace? = nil,
    _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
      let work = ThreadWork {
        continuation.resume(
          with: Result {
            try namespace?.enter()
            return try body()
          })
      }
      let context = Unmanaged.passRetained(work)
      let result = cln_start_thread(
        name, { context in ThreadWork.run(context) }, context.toOpaque())
      if result < 0 {
        context.release()
        continuation.resume(throwing: LinuxError("start thread \(name)", code: 0 &- result))
      }
    }
  }

  /// Like ``run(name:in:_:)``, but stops `signal` when the calling task is canceled.
  package static func run<Value: Sendable>(
    name: String, in namespace: NetworkNamespace? = nil, signal: ThreadSignal,
    _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    try await withTaskCancellationHandler {
      try await run(name: name, in: namespace, body)
    } onCancel: {
      signal.stop()
    }
  }

  /// Gives the calling thread real-time priority. Use it only for threads that are mostly idle, because a busy thread
  /// would starve all others. Requires SYS_NICE.
  package static func requestRealTimeScheduling() throws(LinuxError) {
    try LinuxError.check(cln_request_real_time(), "request real-time scheduling")
  }
}

/// Boxes a closure so that it can be passed through the C threading API.
private final class ThreadWork: Sendable {
  private let body: @Sendable () -> Void

  init(_ body: @escaping @Sendable () -> Void) {
    self.body = body
  }

  static func run(_ context: UnsafeMutableRawPointer?) {
    guard let context else { return }
    Unmanaged<ThreadWork>.fromOpaque(context).takeRetainedValue().body()
  }
}
