internal import ErrorText
internal import FoundationEssentials
internal import Glibc

/// Passes configurations from the speaker to FRR. It writes a file, signals the reloader sidecar, and reads the
/// reloader's result. It works with both our reloader and upstream's.
package struct FRRReloaderClient: Sendable {
  package enum Outcome: Sendable, Hashable {
    case applied
    /// FRR keeps its previous configuration. The text includes the invalid line if the reloader reports it.
    case rejected(String)
    /// The configuration was not read, because FRR or the reloader is not running.
    case unavailable(String)
  }

  private let configurationFile: String
  /// The directory that contains the configuration file and the reloader's result files.
  package let directory: String
  private let pidFile: String
  /// The timeout for a reload. FRR's reload tool takes a second for a small change, and longer for a large change.
  private let timeout: Duration

  /// - Parameters:
  ///   - configurationFile: The file that the reloader reads. The reloader writes its results to the same directory.
  ///   - pidFile: The file that contains the PID of the process to signal.
  package init(
    configurationFile: String = "/etc/frr_reloader/frr.conf",
    pidFile: String = "/etc/frr_reloader/reloader.pid", timeout: Duration = .seconds(60)
  ) {
    self.configurationFile = configurationFile
    directory = configurationFile.split(separator: "/", omittingEmptySubsequences: false).dropLast()
      .joined(separator: "/")
    self.pidFile = pidFile
    self.timeout = timeout
  }

  /// The configuration that a speaker in this Pod has last submitted, or nil if there is none.
  package var submittedText: String? {
    try? String(contentsOf: URL(filePath: configurationFile), encoding: .utf8)
  }

  /// Submits a configuration and waits for the reloader's result. Calls must not overlap, because a result does not
  /// identify its configuration.
  package func apply(_ text: String) async throws(CancellationError) -> Outcome {
    let before = FileStamp(directory + "/.status")
    do {
      try PrivateFile.write(text, to: configurationFile)
      try signalReloader()
    } catch {
      return .unavailable(error.plainText)
    }
    let start = ContinuousClock.now
    while ContinuousClock.now - start < timeout {
      if FileStamp(directory + "/.status") != before, let lastOutcome {
        return lastOutcome
      }
      // Poll, because inotify would need a thread.
      let isEarly = ContinuousClock.now - start < .seconds(2)
      guard (try? await Task.sleep(for: .milliseconds(isEarly ? 5 : 100))) != nil else {
        throw CancellationError()
      }
    }
    return .unavailable("the reloader did not respond within \(timeout.components.seconds)s")
  }

  /// The reloader's last result, or nil if the reloader has truncated the status file and not yet written to it.
  private var lastOutcome: Outcome? {
    let status = try? String(contentsOf: URL(filePath: directory + "/.status"), encoding: .utf8)
    guard status?.isEmpty != true else { return nil }
    guard status?.hasSuffix("success") != true else { return .applied }
    let reason = try? String(contentsOf: URL(filePath: directory + "/.problem"), encoding: .utf8)
    guard reason != FRRReloadError.notRunningMessage else {
      return .unavailable(FRRReloadError.notRunningMessage)
    }
    return .rejected(
      reason.flatMap { $0.isEmpty ? nil : $0 } ?? "check the logs of the reloader container")
  }

  private func signalReloader() throws {
    guard let text = try? String(contentsOf: URL(filePath: pidFile), encoding: .utf8),
      let id = Int32(text.filter { !$0.isWhitespace }), id > 1
    else { throw ReloaderNotRunningError() }
    // The file may be left over from a killed reloader, and the PID may now belong to another process.
    let command = try? Data(contentsOf: URL(filePath: "/proc/\(id)/cmdline"))
    guard let command, String(decoding: command, as: UTF8.self).contains("frr-reload"),
      kill(id, SIGHUP) == 0
    else { throw ReloaderNotRunningError() }
  }
}

private struct ReloaderNotRunningError: Error, CustomStringConvertible {
  var description: String { "the FRR reloader is not running" }
}
