internal import ErrorText
internal import FoundationEssentials
internal import Glibc

/// Passes configurations from the speaker to FRR: it writes a file, signals the reloader beside FRR, and reads the reloader's
/// result. The reloader may be ours or upstream's.
package struct FRRHandover: Sendable {
  package enum Outcome: Sendable, Hashable {
    case applied
    /// FRR keeps its previous configuration. The text names the line at fault if the reloader does.
    case refused(String)
    /// The configuration was not read: FRR or the reloader does not run.
    case unheard(String)
  }

  private let configuration: String
  /// The directory of the configuration and of the reloader's files.
  package let directory: String
  private let pidFile: String
  /// The time-out for an answer. FRR's own tool takes a second for a small change, and longer for many lines.
  private let timeout: Duration

  /// - Parameters:
  ///   - configuration: the file that the reloader reads. Its answers are in the same directory.
  ///   - pidFile: the file with the number of the process to signal.
  package init(
    configuration: String = "/etc/frr_reloader/frr.conf",
    pidFile: String = "/etc/frr_reloader/reloader.pid", timeout: Duration = .seconds(60)
  ) {
    self.configuration = configuration
    directory = configuration.split(separator: "/", omittingEmptySubsequences: false).dropLast()
      .joined(separator: "/")
    self.pidFile = pidFile
    self.timeout = timeout
  }

  /// Returns once the reloader has answered. Only one call at a time: an answer does not name its configuration.
  package func hand(over text: String) async throws(CancellationError) -> Outcome {
    let before = FileStamp(directory + "/.status")
    do {
      try PrivateFile.write(text, to: configuration)
      try signalReloader()
    } catch {
      return .unheard(error.plainText)
    }
    let start = ContinuousClock.now
    while ContinuousClock.now - start < timeout {
      if FileStamp(directory + "/.status") != before {
        return outcome
      }
      // inotify would need a thread.
      let isYoung = ContinuousClock.now - start < .seconds(2)
      guard (try? await Task.sleep(for: .milliseconds(isYoung ? 5 : 100))) != nil else {
        throw CancellationError()
      }
    }
    return .unheard("the reloader did not respond within \(timeout.components.seconds)s")
  }

  private var outcome: Outcome {
    let status = (try? String(contentsOf: URL(filePath: directory + "/.status"), encoding: .utf8))
    guard status?.hasSuffix("success") != true else { return .applied }
    let problem = try? String(contentsOf: URL(filePath: directory + "/.problem"), encoding: .utf8)
    guard problem != FRRComplaint.notRunning else { return .unheard(FRRComplaint.notRunning) }
    return .refused(
      problem.flatMap { $0.isEmpty ? nil : $0 } ?? "check the logs of the reloader container")
  }

  private func signalReloader() throws {
    guard let text = try? String(contentsOf: URL(filePath: pidFile), encoding: .utf8),
      let id = Int32(text.filter { !$0.isWhitespace }), id > 1
    else { throw NoReloader() }
    // The file may be left over from a killed reloader, and its number may belong to another process now.
    let command = try? Data(contentsOf: URL(filePath: "/proc/\(id)/cmdline"))
    guard let command, String(decoding: command, as: UTF8.self).contains("frr-reload"),
      kill(id, SIGHUP) == 0
    else { throw NoReloader() }
  }
}

private struct NoReloader: Error, CustomStringConvertible {
  var description: String { "the FRR reloader is not running" }
}
