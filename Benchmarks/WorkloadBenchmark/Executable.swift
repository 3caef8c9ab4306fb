import FoundationEssentials
import Subprocess

/// The binary under test, and a directory for its input and output.
struct Executable: Sendable {
  var binary: String
  var directory: String

  /// Runs the binary while `body` runs, passes its process ID to `body`, and stops it with SIGTERM afterwards.
  ///
  /// - Parameters:
  ///   - name: The name of the log file in the directory.
  ///   - variables: Environment variables in the form `NAME=VALUE`.
  func withProcess<Result: Sendable>(
    _ arguments: [String], log name: String, variables: [String] = [],
    _ body: (Int32) async throws -> Result
  ) async throws -> Result {
    // `exec` preserves the process ID.
    let script =
      "exec env \(variables.joined(separator: " ")) \"$0\" \"$@\" >>'\(directory)/\(name).log' 2>&1"
    let outcome = try await Subprocess.run(
      .name("sh"), arguments: .init(["-c", script, binary] + arguments), input: .none,
      output: .discarded, error: .discarded
    ) { execution in
      let result = try await body(execution.processIdentifier.value)
      try execution.send(signal: .terminate)
      return result
    }
    return outcome.closureResult
  }
}

struct BenchmarkError: Error, CustomStringConvertible {
  var description: String
}

/// The resource usage of a process, as reported in /proc (proc(5)).
struct ResourceUsage: Sendable {
  /// The current resident memory in bytes, including pages of the binary that the kernel can evict.
  var residentBytes = 0
  /// The part of ``residentBytes`` that is not backed by a file.
  var anonymousBytes = 0
  /// User and system time.
  var cpuTime = Duration.zero

  init(process: Int32) throws {
    for line in try Self.read("/proc/\(process)/status").split(separator: "\n") {
      let words = line.split { $0 == " " || $0 == "\t" }
      guard words.count == 3, let kilobytes = Int(words[1]) else { continue }
      if words[0] == "VmRSS:" { residentBytes = kilobytes * 1024 }
      if words[0] == "RssAnon:" { anonymousBytes = kilobytes * 1024 }
    }
    let stat = try Self.read("/proc/\(process)/stat")
    // Field 3 follows the process name, which may contain spaces. `utime` and `stime` are fields 14 and 15, in ticks of
    // 10 ms.
    let fields = stat[(stat.lastIndex(of: ")") ?? stat.startIndex)...].split(separator: " ")
    if fields.count > 13, let user = Int(fields[12]), let system = Int(fields[13]) {
      cpuTime = .milliseconds((user + system) * 10)
    }
  }

  /// Returns the usage once the process has finished its deferred work, such as status writes and events. Throws if it
  /// is still busy after ten minutes.
  static func onceIdle(process: Int32) async throws -> Self {
    let deadline = ContinuousClock.now + .seconds(600)
    while .now < deadline {
      let before = try Self(process: process)
      try await Task.sleep(for: .seconds(2))
      let after = try Self(process: process)
      let isIdle = after.cpuTime - before.cpuTime <= .milliseconds(20)
      if isIdle { return after }
    }
    throw BenchmarkError(description: "process \(process) did not become idle")
  }

  private static func read(_ path: String) throws -> String {
    try String(contentsOfFile: path, encoding: .utf8)
  }
}

extension Duration {
  var seconds: Double { self / .seconds(1) }
}

extension [Duration] {
  /// Returns the given percentile in milliseconds, or nil if there are no durations.
  func milliseconds(percentile: Int) -> Double? {
    isEmpty ? nil : sorted()[(count - 1) * percentile / 100] / .milliseconds(1)
  }
}
