import ArgumentParser
import ClusterInspection
import ErrorText
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import Synchronization

/// The result of a command, as text and as JSON.
struct Finding: Sendable {
  var result: InspectionResult
  var text: String
  var json: JSONValue
  /// Whether the speakers may be about to resolve the problem.
  var isPassing = false
}

extension Finding {
  func text(_ output: OutputFormat) throws -> String {
    switch output {
    case .table, .wide: text
    case .json: json.jsonText + "\n"
    case .yaml: try json.yamlText()
    }
  }
}

extension InspectionOptions {
  typealias Look = @Sendable () async throws -> Finding

  var isWide: Bool { output == .wide }

  /// Prints the result of `look`: once by default, as soon as everything works with `--wait`, or after every change
  /// with `--watch`.
  ///
  /// - Parameters:
  ///   - changes: The changes to follow with `--watch`.
  ///   - preview: A faster inspection that is shown first with `--watch`, because `look` may take seconds.
  /// - Throws: The exit status.
  func present(
    _ activity: String, changes: ClusterChanges, preview: Look? = nil, _ look: @escaping Look
  ) async throws {
    let (output, wait) = (output, wait?.duration)
    let finding: Finding
    do {
      guard !watch else { return try await Self.repeatOn(changes, output, preview, look) }
      finding = try await Progress.showing(activity) { try await Self.repeated(look, for: wait) }
      writeToStandardOutput(try finding.text(output))
    } catch {
      // The inspection failed entirely. Print a one-line error and exit with the status for `unclear`.
      writeToStandardError("error: \(cluster.text(of: error))")
      throw ExitCode(InspectionResult.unclear.exitStatus)
    }
    guard finding.result.exitStatus == 0 else { throw ExitCode(finding.result.exitStatus) }
  }

  /// Repeats `look` every second until it succeeds or the timeout expires.
  private static func repeated(_ look: Look, for duration: Duration?) async throws -> Finding {
    let deadline = duration.map { ContinuousClock.now + $0 }
    while true {
      do {
        let finding = try await look()
        guard let deadline, finding.result.exitStatus != 0, ContinuousClock.now < deadline else {
          return finding
        }
      } catch let error as KubernetesError {
        // An API server that is starting up will respond soon.
        guard let deadline, error.isTransient, ContinuousClock.now < deadline else { throw error }
      }
      try await Task.sleep(for: .seconds(1))
    }
  }

  private static func repeatOn(
    _ changes: ClusterChanges, _ output: OutputFormat, _ preview: Look?, _ look: @escaping Look
  ) async throws {
    let style = TerminalStyle.standardOutput()
    let last = Mutex((preview: "", look: ""))
    let show = { @Sendable (text: String) in
      // On a terminal, each report replaces the previous one.
      writeToStandardOutput(style.isTerminal ? "\u{1B}[H\u{1B}[J\(text)" : "\(text)\n")
    }
    try await changes.forEach(
      onInterruption: { writeToStandardError("warning: \($0.plainText); retrying") }
    ) {
      if let preview {
        let finding = try await preview()
        let text = try finding.text(output)
        let hasChanged = last.withLock { last in
          defer { last.preview = text }
          return last.preview != text
        }
        // If the problem persists, the following inspection shows it.
        if hasChanged, !finding.isPassing { show(text) }
        // Measured times differ in every inspection. When writing to a file, they alone do not justify another report.
        guard hasChanged || style.isTerminal else { return }
      }
      let text = try await look().text(output)
      let hasChanged = last.withLock { last in
        defer { last.look = text }
        return last.look != text
      }
      if hasChanged { show(text) }
    }
  }
}

/// Shows progress on standard error if a command takes noticeably long.
enum Progress {
  private static let delay = Duration.milliseconds(500)

  static func showing<Value: Sendable>(
    _ activity: String, _ body: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let style = TerminalStyle.standardError()
    // `NO_COLOR` also disables the progress indicator.
    guard style.hasColor else { return try await body() }
    return try await withThrowingTaskGroup(of: Value?.self) { group in
      group.addTask { try await body() }
      group.addTask {
        try? await Task.sleep(for: delay)
        let begin = ContinuousClock.now
        while !Task.isCancelled {
          let seconds = (ContinuousClock.now - begin + delay).components.seconds
          writeToStandardError(style.movingLine("\(activity) … \(seconds) s"), terminator: "")
          try? await Task.sleep(for: .milliseconds(200))
        }
        return nil
      }
      defer {
        group.cancelAll()
        writeToStandardError(style.clearLine, terminator: "")
      }
      while let result = try await group.next() {
        if let value = result { return value }
      }
      throw CancellationError()
    }
  }
}
