import Subprocess

/// A running instance of the shipped binary that a test controls.
struct RunningProcess: Sendable {
  /// The lines that the process writes to standard output.
  let outputLines: AsyncStream<String>
  private let sendSignal: @Sendable (Signal) throws -> Void

  /// Sends SIGTERM, as the kubelet does.
  func terminate() throws { try sendSignal(.terminate) }

  /// Waits until a line contains the text. Only one caller may wait at a time.
  ///
  /// - Throws: ``ExitedError`` if the process exits without printing the text.
  func waitForLine(_ text: String) async throws {
    for await line in outputLines where line.contains(text) { return }
    throw ExitedError(expectedText: text)
  }

  struct ExitedError: Error {
    var expectedText: String
  }

  /// How the process exited.
  struct ExitStatus: Sendable {
    /// The exit code, or nil if the process was killed by a signal.
    var exitCode: Int32?
    var isSuccess: Bool { exitCode == 0 }
    /// The time from `terminate` until the process exited.
    var shutdownDuration: Duration
  }

  /// Starts the binary, passes it to `body`, and then terminates it and waits for it to exit.
  ///
  /// - Parameter variables: Additional environment variables.
  static func run(
    _ arguments: [String], variables: [String: String] = [:],
    _ body: @escaping @Sendable (RunningProcess) async throws -> Void
  ) async throws -> ExitStatus {
    let words =
      variables.map { "\($0.key)=\($0.value)" } + [try MetalLBBinary.path()]
      + arguments
    let outcome = try await Subprocess.run(
      .name("env"), arguments: Arguments(words), input: .none, output: .sequence,
      error: .discarded
    ) { execution in
      let (lines, continuation) = AsyncStream.makeStream(of: String.self)
      let process = RunningProcess(outputLines: lines) { try execution.send(signal: $0) }
      return try await withThrowingTaskGroup(of: ContinuousClock.Instant?.self) { group in
        group.addTask {
          defer { continuation.finish() }
          var rest = ""
          for try await chunk in execution.standardOutput {
            rest += chunk.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
            while let end = rest.firstIndex(of: "\n") {
              continuation.yield(String(rest[..<end]))
              rest = String(rest[rest.index(after: end)...])
            }
          }
          return nil
        }
        group.addTask {
          do {
            try await body(process)
          } catch {
            try? execution.send(signal: .kill)
            throw error
          }
          let begin = ContinuousClock.now
          // The process may already have exited.
          try? process.terminate()
          return begin
        }
        var begin: ContinuousClock.Instant?
        // The output ends when the process exits.
        for try await result in group { begin = begin ?? result }
        return begin.map { ContinuousClock.now - $0 } ?? .zero
      }
    }
    return ExitStatus(
      exitCode: outcome.terminationStatus.exitCode, shutdownDuration: outcome.closureResult)
  }
}
