import ArgumentParser
import ErrorText
import FRRControl
import FoundationEssentials
import Glibc
import Logging
import ServiceLifecycle
import UnixSignals

/// The `reloader` container in FRR mode. It reloads FRR whenever the speaker writes a configuration, and reports the
/// session states to the speaker. Reloads run one at a time, and requests that arrive during a reload are coalesced
/// into one more reload.
struct FRRReloadCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "frr-reload",
    abstract: "Reload the FRR configuration on SIGHUP.",
    discussion: """
      With the frr backend, this command runs as a sidecar in the speaker Pod. The speaker \
      writes the configuration file to a shared directory and then sends SIGHUP.

      Examples:
        # Load configuration files from /etc/frr_reloader
        metallb frr-reload --directory /etc/frr_reloader
      """)

  @Option(
    help: .init(
      "Directory that is shared with the speaker.",
      valueName: "path"))
  var directory = "/etc/frr_reloader"

  /// An alternative socket directory, for tests that run a second FRR instance on the machine.
  @Option(
    help: .init(
      "Directory that contains FRR's sockets and files.", valueName: "path", visibility: .hidden))
  var sockets: String?

  private var reloader: FRRReloader {
    guard let sockets else { return FRRReloader(directory: directory) }
    let options = ["--vty_socket", sockets]
    return FRRReloader(
      directory: directory, startupFile: "\(sockets)/startup.conf", sockets: sockets,
      shell: VTYShell(options: options),
      reloadCommand: [
        "python3", "/usr/lib/frr/frr-reload.py", "--confdir", sockets, "--rundir", sockets,
      ] + options)
  }

  func run() async throws {
    let logger = LogLevel.info.startLogging(label: "frr-reload")
    var reloader = reloader
    // Trap the signals before publishing the process ID, because a signal would otherwise terminate the process.
    let signals = await UnixSignalsSequence(trapping: .sighup, .sigterm, .sigint)
    try reloader.write("\(getpid())", to: reloader.pidFile)
    defer { try? FileManager.default.removeItem(atPath: reloader.pidFile) }
    logger.info("waiting for SIGHUP", metadata: ["pid": "\(getpid())"])
    let sessions = FRRSessionStateFile(
      directory: directory, startupFile: reloader.startupFile, sockets: sockets ?? "/var/run/frr")
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await Self.pollSessionStates(sessions, logger: logger) }
      for await signal in signals {
        guard signal == .sighup else { break }
        await Self.reload(&reloader, logger)
      }
      group.cancelAll()
    }
  }

  private static func reload(_ reloader: inout FRRReloader, _ logger: Logger) async {
    do {
      switch try await reloader.run(now: Int64(time(nil))) {
      case .applied: logger.info("reloaded FRR configuration")
      case .rejected(let problem):
        logger.error(
          "FRR rejected the new configuration; keeping the previous configuration",
          metadata: ["error": "\(problem)"])
      }
    } catch {
      logger.error("failed to report the reload result", metadata: ["error": "\(error.plainText)"])
    }
  }

  /// Polls the session states, because FRR does not notify other processes of changes. Polling is cheap: FRR responds
  /// in about a millisecond.
  private static func pollSessionStates(_ sessions: FRRSessionStateFile, logger: Logger) async {
    var sessions = sessions
    var hasLoggedFailure = false
    while !Task.isCancelled {
      do {
        try await sessions.refresh(now: Int64(time(nil)))
        hasLoggedFailure = false
      } catch {
        if !hasLoggedFailure {
          logger.info(
            "FRR session state is not available yet", metadata: ["error": "\(error.plainText)"])
        }
        hasLoggedFailure = true
      }
      try? await Task.sleep(for: .seconds(1))
    }
  }
}
