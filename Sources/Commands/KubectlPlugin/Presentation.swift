import ArgumentParser
import ClusterAccess
import Diagnosis
import ErrorText
import KubernetesAPI
import Reports

/// The result of a command, as text and as JSON.
struct InspectionOutput: Sendable {
  var result: InspectionResult
  var text: TerminalText
  var json: JSONValue
  /// Whether the reported problem may be temporary because the speakers are still converging.
  var isTransient = false

  func formatted(as output: OutputFormat) throws -> String {
    try output.render(text: text, json: json)
  }
}

extension InspectionOptions {
  typealias InspectionStep = @Sendable () async throws -> InspectionOutput

  var isWide: Bool { output == .wide }

  /// Whether each report replaces the previous report on the screen. JSON and YAML are never cut off or replaced.
  var isFullScreen: Bool {
    watch && [.table, .wide].contains(output) && TerminalStyle.standardOutput().isTerminal
  }

  /// Runs `inspect` and prints its report. With `--wait`, retries until the report is healthy or the timeout expires.
  /// With `--watch`, prints a new report after every change.
  ///
  /// - Parameters:
  ///   - watcher: The watcher that triggers each new inspection in `--watch` mode.
  ///   - preview: A faster inspection to show first in `--watch` mode, because `inspect` may take seconds.
  /// - Throws: `ExitCode` if the exit status is not 0.
  func present(
    _ activity: String, cluster: ClusterOptions, watcher: ClusterWatcher,
    preview: InspectionStep? = nil,
    _ inspect: @escaping InspectionStep
  ) async throws {
    let wait = wait?.duration
    let status: ExitStatus = try await cluster.exitingOnError {
      guard !watch else {
        try await watchChanges(using: watcher, preview: preview, inspect: inspect)
        return .success
      }
      let inspection = try await ProgressIndicator.withProgress(activity) {
        try await Self.retry(inspect, for: wait)
      }
      writeToStandardOutput(try inspection.formatted(as: output))
      return inspection.result.exitStatus
    }
    guard status == .success else { throw ExitCode(status) }
  }

  /// Repeats `inspect` every second until it succeeds or the timeout expires.
  private static func retry(_ inspect: InspectionStep, for duration: Duration?) async throws
    -> InspectionOutput
  {
    let deadline = duration.map { ContinuousClock.now + $0 }
    while true {
      do {
        let inspection = try await inspect()
        guard let deadline, inspection.result.exitStatus != .success, ContinuousClock.now < deadline
        else {
          return inspection
        }
      } catch let error as KubernetesError {
        // Retry transient errors, because the API server may still be starting.
        guard let deadline, error.isTransient, ContinuousClock.now < deadline else { throw error }
      }
      try await Task.sleep(for: .seconds(1))
    }
  }

  private func watchChanges(
    using watcher: ClusterWatcher, preview: InspectionStep?,
    inspect: @escaping InspectionStep
  ) async throws {
    var (lastPreview, lastReport) = ("", "")
    let separator = output == .yaml ? "---\n" : "\n"
    func show(_ text: String) {
      // Detect the style for each report, because the user can resize the terminal.
      writeToStandardOutput(
        isFullScreen ? TerminalStyle.standardOutput().screen(text) : text + separator)
    }
    try await watcher.forEachChange(
      onInterruption: { writeToStandardError("warning: \($0.plainText); retrying") }
    ) {
      if let preview {
        let inspection = try await preview()
        let text = try inspection.formatted(as: output)
        let hasChanged = text != lastPreview
        lastPreview = text
        // Skip a preview with a transient problem. If the problem persists, the full inspection below shows it.
        if hasChanged, !inspection.isTransient { show(text) }
        // Measured latencies differ in every inspection. Unless the output is a terminal, print a new report only if
        // the preview changed.
        guard hasChanged || isFullScreen else { return }
      }
      let text = try await inspect().formatted(as: output)
      if text != lastReport || isFullScreen { show(text) }
      lastReport = text
    }
  }
}

/// Shows progress on standard error while a slow command runs.
enum ProgressIndicator {
  private static let delay = Duration.milliseconds(500)

  static func withProgress<Value: Sendable>(
    _ activity: String, _ body: () async throws -> Value
  ) async throws -> Value {
    let style = TerminalStyle.standardError()
    // `NO_COLOR` also disables the progress indicator.
    guard style.hasColor else { return try await body() }
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        try? await Task.sleep(for: delay)
        let begin = ContinuousClock.now
        while !Task.isCancelled {
          let seconds = (ContinuousClock.now - begin + delay).components.seconds
          writeToStandardError(style.progressLine("\(activity) … \(seconds) s"), terminator: "")
          try? await Task.sleep(for: .milliseconds(200))
        }
      }
      defer {
        group.cancelAll()
        writeToStandardError(style.clearLineSequence, terminator: "")
      }
      return try await body()
    }
  }
}
