import TestEnvironment
import Foundation
import Subprocess

/// Third-party processes that run in the background during a test.
extension TestProcess {
  package static func isInstalled(_ binary: String) -> Bool {
    ["/usr/bin", "/usr/sbin"].contains {
      FileManager.default.isExecutableFile(atPath: "\($0)/\(binary)")
    }
  }

  /// Runs a command and kills it when `body` finishes. If `body` fails, reports the command's output and whether it had
  /// already exited.
  package static func run<Result: Sendable>(
    _ command: [String], while body: @Sendable @escaping () async throws -> Result
  ) async throws -> Result {
    let log = FileManager.default.temporaryDirectory.appending(path: "program-\(UUID()).log").path
    defer { try? FileManager.default.removeItem(atPath: log) }
    let outcome = try await Subprocess.run(
      .name("sh"), arguments: Arguments(["-c", "exec \"$@\" 2> \"$0\"", log] + command),
      input: .none, output: .discarded, error: .discarded
    ) { execution -> Swift.Result<Result, any Error> in
      defer { try? execution.send(signal: .kill) }
      do {
        return .success(try await body())
      } catch let failure as Failure {
        // Field 3 of proc(5) `stat` is Z for a process that has exited.
        let path = "/proc/\(execution.processIdentifier.value)/stat"
        let state = (try? String(contentsOfFile: path, encoding: .utf8))?.split(separator: " ")
        let output = (try? String(contentsOfFile: log, encoding: .utf8)) ?? ""
        let process = "\(command.joined(separator: " ")) is in state \(state?[2] ?? "none")"
        return .failure(
          Failure(description: "\(failure.description); \(process): \(output.suffix(2000))"))
      } catch {
        return .failure(error)
      }
    }
    return try outcome.closureResult.get()
  }

  /// Polls another process until a condition holds.
  ///
  /// A command that exits with an error counts as "not yet", because the tools of a daemon fail while it starts.
  ///
  /// - Throws: ``Failure`` after `limit`, with the output of the last command that failed. Any other error from
  ///   `condition` is rethrown immediately.
  package static func waitUntil(
    _ description: String, within limit: Duration = .seconds(50),
    _ condition: () async throws -> Bool
  ) async throws {
    var detail = ""
    do {
      try await pollUntil(description, within: limit) {
        do {
          detail = ""
          return try await condition()
        } catch let failure as Failure {
          detail = "; the last attempt failed: \(failure)"
          return false
        }
      }
    } catch let timeout as ConditionTimeoutError {
      throw Failure(description: "\(timeout)\(detail)")
    }
  }
}
