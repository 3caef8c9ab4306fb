internal import ErrorText
package import KubernetesAPI
package import Reports
private import Synchronization

/// The live output of a scenario: one line per step, with its end time, its duration and its result.
///
///     ELAPSED  DURATION  STEP                      RESULT
///      9.31 s    0.71 s  deploy the echo server    3 Pods are ready
///
/// On a terminal, the current step is shown with its running time. Without a terminal, or with `NO_COLOR`, there are no
/// colors or progress lines.
package final class Timeline: Sendable {
  package struct Step: Sendable, Hashable {
    package var title: String
    package var result: String
    /// The time from the start of the scenario to the end of the step.
    package var end: Duration
    package var duration: Duration
    package var isSuccess: Bool
    package var measurements: JSONObject
  }

  /// The result of a step, as human-readable text and machine-readable values.
  package struct Outcome: Sendable {
    package var text: String
    package var measurements: JSONObject

    package init(_ text: String, _ measurements: JSONObject = [:]) {
      self.text = text
      self.measurements = measurements
    }
  }

  private struct State {
    var steps: [Step] = []
    var hasPrintedHeader = false
  }

  private let state = Mutex(State())
  private let start = ContinuousClock.now
  private let style: TerminalStyle
  private let write: @Sendable (String) -> Void

  /// - Parameter write: Writes text to standard output.
  package init(style: TerminalStyle, write: @escaping @Sendable (String) -> Void) {
    self.style = style
    self.write = write
  }

  package var steps: [Step] { state.withLock { $0.steps } }

  /// Performs one step and prints it. Errors are printed and rethrown.
  @discardableResult
  package func step<Value: Sendable>(
    _ title: String, _ body: () async throws -> (Value, Outcome)
  ) async throws -> Value {
    printHeaderIfNeeded()
    let begin = ContinuousClock.now
    do {
      let (value, outcome) = try await withProgress(title, since: begin, body)
      record(title, outcome, since: begin, isSuccess: true)
      return value
    } catch {
      let text = error is CancellationError ? "interrupted" : error.plainText
      record(title, Outcome(text), since: begin, isSuccess: false)
      throw error
    }
  }

  /// Performs a step that does not return a value.
  func perform(_ title: String, _ body: () async throws -> Outcome) async throws {
    try await step(title) { ((), try await body()) }
  }

  /// Runs `body` while showing a progress line with the elapsed time.
  private func withProgress<Value: Sendable>(
    _ title: String, since begin: ContinuousClock.Instant, _ body: () async throws -> Value
  ) async throws -> Value {
    guard style.isTerminal else { return try await body() }
    defer { write(style.clearLineSequence.description) }
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { [self] in
        while !Task.isCancelled {
          let now = ContinuousClock.now
          let line = TimelineText.line(
            at: now - start, duration: now - begin, title: title, result: "…")
          write(style.progressLine(line).description)
          try? await Task.sleep(for: .milliseconds(100))
        }
      }
      defer { group.cancelAll() }
      return try await body()
    }
  }

  private func printHeaderIfNeeded() {
    let hasHeader = state.withLock { exchange(&$0.hasPrintedHeader, with: true) }
    if !hasHeader {
      write(style.faint(TerminalText(verbatim: TimelineText.header)).description + "\n")
    }
  }

  private func record(
    _ title: String, _ outcome: Outcome, since begin: ContinuousClock.Instant, isSuccess: Bool
  ) {
    let now = ContinuousClock.now
    let step = Step(
      title: title, result: outcome.text, end: now - start, duration: now - begin,
      isSuccess: isSuccess, measurements: outcome.measurements)
    state.withLock { $0.steps.append(step) }
    let lines = TimelineText.lines(step)
    write((isSuccess ? lines : style.error(TerminalText(verbatim: lines)).description) + "\n")
  }

  /// All steps and their results as JSON.
  package var json: JSONValue {
    .array(
      steps.map { step in
        [
          "step": .string(step.title), "result": .string(step.result),
          "ok": .bool(step.isSuccess), "endSeconds": .double(step.end.roundedSeconds),
          "durationSeconds": .double(step.duration.roundedSeconds),
          "figures": .object(step.measurements),
        ]
      })
  }
}

extension Duration {
  /// The duration in seconds, rounded to the nearest millisecond.
  package var roundedSeconds: Double { (inSeconds * 1000).rounded() / 1000 }
}

extension Duration? {
  /// The duration in seconds, rounded to the nearest millisecond, or JSON `null` if there is none.
  var jsonSeconds: JSONValue { map { .double($0.roundedSeconds) } ?? .null }
}

/// Formats the lines of a timeline.
enum TimelineText {
  static let titleWidth = 26

  static let header = "  ELAPSED  DURATION  " + pad("STEP", toWidth: titleWidth) + "RESULT"

  static func line(
    at end: Duration, duration: Duration, title: String, result: String
  ) -> String {
    pad(end.secondsText, toWidth: 9, alignRight: true)
      + pad(duration.secondsText, toWidth: 10, alignRight: true) + "  "
      + pad(title, toWidth: titleWidth) + result
  }

  /// Formats a step. Continuation lines of a multiline result are aligned with the result column.
  static func lines(_ step: Timeline.Step) -> String {
    let indent = String(repeating: " ", count: 9 + 10 + 2 + titleWidth)
    let results = step.result.split(separator: "\n", omittingEmptySubsequences: false)
    let first = line(
      at: step.end, duration: step.duration, title: step.title,
      result: (step.isSuccess ? "" : "FAILED: ") + (results.first ?? ""))
    return ([first] + results.dropFirst().map { indent + $0 }).joined(separator: "\n")
  }

  /// Formats name and value pairs, one per line.
  static func table(_ rows: [(String, String)]) -> String {
    let width = (rows.map(\.0.count).max() ?? 0) + 2
    return rows.map { pad($0.0, toWidth: width) + $0.1 }.joined(separator: "\n")
  }

  static func pad(_ text: String, toWidth width: Int, alignRight: Bool = false) -> String {
    let space = String(repeating: " ", count: max(0, width - text.count))
    return alignRight ? space + text : text + space
  }
}
