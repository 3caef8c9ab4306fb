import KubernetesAPI
import KubernetesClient
import Logging
import Synchronization
import Testing
import Timekeeping

/// Records a speaker's log messages at debug level and above.
final class LogRecorder: Sendable {
  struct Line: Sendable {
    var level: Logger.Level
    var message: String
    var metadata: [String: String]

    var event: String? { metadata["event"] }

    /// Whether the line reports that a Service was withdrawn, or was reconciled and is not announced.
    func isWithdrawal(of service: NamespacedName) -> Bool {
      event == "serviceWithdrawn" && metadata["service"] == "\(service)"
    }
  }

  private struct State {
    var lines: [Line] = []
    var waiters: [AsyncStream<Line>.Continuation] = []
  }

  private struct Handler: LogHandler {
    let log: LogRecorder
    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.debug

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
      let all = metadata.merging(event.metadata ?? [:]) { $1 }
      log.append(
        Line(
          level: event.level, message: "\(event.message)", metadata: all.mapValues { "\($0)" }))
    }
  }

  private let state = Mutex(State())
  private let observer: @Sendable (Line) -> Void

  /// - Parameter observer: Called with each line, on the thread that logs it.
  init(observer: @escaping @Sendable (Line) -> Void = { _ in }) { self.observer = observer }

  var logger: Logger { Logger(label: "speaker") { _ in Handler(log: self) } }

  var lines: [Line] { state.withLock { $0.lines } }

  /// Waits for the first line that satisfies the condition. Throws after 30 seconds.
  @discardableResult
  func waitForLine(where condition: @escaping @Sendable (Line) -> Bool) async throws -> Line {
    let (stream, continuation) = AsyncStream<Line>.makeStream()
    state.withLock { state in
      for line in state.lines { continuation.yield(line) }
      state.waiters.append(continuation)
    }
    let found = try await TimeSource.system.withTimeout(.seconds(30)) {
      for await line in stream where condition(line) { return line }
      throw CancellationError()
    }
    return try #require(found, "no such line in \(lines)")
  }

  private func append(_ line: Line) {
    observer(line)
    let waiters = state.withLock { state in
      state.lines.append(line)
      return state.waiters
    }
    for waiter in waiters { waiter.yield(line) }
  }
}
