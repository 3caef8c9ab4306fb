internal import ErrorText
internal import FRR
internal import FoundationEssentials
internal import Subprocess

/// Applies the speaker's configuration file to FRR, and writes the result to files that the speaker reads.
///
/// ```
/// frr.conf ──▶ only routes changed ────────────▶ a few commands to bgpd
///         ├──▶ routes and route maps changed ──▶ a few commands to vtysh
///         └──▶ anything else ──▶ syntax check with vtysh ──▶ FRR's reload tool
/// ```
///
/// If FRR rejects a configuration, the previous configuration is restored.
package struct FRRReloader: Sendable {
  /// The directory that is shared with the speaker's container.
  package let directory: String
  /// The configuration file that FRR's daemons read when they start.
  package let startupFile: String
  private let shell: VTYShell
  private let bgpd: DaemonSocket
  /// The command for FRR's reload tool, which applies a complete file.
  private let reloadCommand: [String]
  /// The text of FRR's current configuration, if known.
  private var appliedText: String?

  /// Creates a reloader.
  ///
  /// - Parameters:
  ///   - startupFile: The configuration file that FRR reads at startup. A new reloader assumes that this file
  ///     matches the running configuration.
  ///   - sockets: The directory that contains the daemons' sockets.
  ///   - reloadCommand: The command for FRR's reload tool, with options such as `--vty_socket DIRECTORY`.
  package init(
    directory: String, startupFile: String = "/etc/frr/frr.conf",
    sockets: String = "/var/run/frr", shell: VTYShell = VTYShell(),
    reloadCommand: [String] = ["python3", "/usr/lib/frr/frr-reload.py"]
  ) {
    self.directory = directory
    self.startupFile = startupFile
    self.shell = shell
    bgpd = DaemonSocket("bgpd", in: sockets)
    self.reloadCommand = reloadCommand
    appliedText = try? String(contentsOf: URL(filePath: startupFile), encoding: .utf8)
  }

  package var configurationFile: String { directory + "/frr.conf" }
  /// The reloader's PID file. The speaker sends SIGHUP to this PID.
  package var pidFile: String { directory + "/reloader.pid" }
  /// The file that contains `SECONDS success` or `SECONDS failure` without a newline, where `SECONDS` is the Unix time.
  package var statusFile: String { directory + "/.status" }
  /// The file that contains the reason for the last rejection, with passwords redacted. It is empty after a success.
  package var errorFile: String { directory + "/.problem" }

  package enum Outcome: Sendable, Hashable {
    case applied
    /// The configuration was rejected. The text includes the invalid line, with passwords redacted.
    case rejected(String)

    package var isSuccess: Bool { self == .applied }
  }

  /// Applies the current configuration file and writes the result files.
  ///
  /// - Parameter now: The current time in seconds since the Unix epoch.
  package mutating func run(now: Int64) async throws -> Outcome {
    var outcome = Outcome.applied
    do {
      try await apply(String(contentsOf: URL(filePath: configurationFile), encoding: .utf8))
    } catch {
      outcome = .rejected(error.plainText)
    }
    let reason = if case .rejected(let text) = outcome { text } else { "" }
    try write(reason, to: errorFile)
    try write("\(now) \(outcome.isSuccess ? "success" : "failure")", to: statusFile)
    return outcome
  }

  private mutating func apply(_ text: String) async throws {
    if let appliedText, let changes = RouteChanges(from: appliedText, to: text),
      await tryApply(changes, resultingIn: text)
    {
      self.appliedText = text
      return
    }
    try await shell.checkSyntax(ofFile: configurationFile)
    do {
      try await reload(text)
    } catch {
      try? await restorePreviousConfiguration()
      throw error
    }
    appliedText = text
    try PrivateFile.write(text, to: startupFile)
  }

  /// Applies route changes. Returns false if FRR did not accept all of them, for example after a daemon restarted.
  private func tryApply(_ changes: RouteChanges, resultingIn text: String) async -> Bool {
    guard !changes.commands.isEmpty else { return true }
    let file = directory + "/.changes"
    do {
      // Write the startup file first, so that a daemon that restarts now reads the new configuration.
      try PrivateFile.write(text, to: startupFile)
      // Route maps affect several daemons, and only vtysh can dispatch a command to all of them.
      if !changes.changesRouteMaps,
        (try? await bgpd.run(["enable", "configure terminal"] + changes.commands + ["end"])) != nil
      {
        return true
      }
      try write(changes.commands.joined(separator: "\n") + "\n", to: file)
      try await shell.apply(file)
      return true
    } catch {
      return false
    }
  }

  /// Reapplies the previous configuration, because a rejected configuration may have been partially applied.
  private func restorePreviousConfiguration() async throws {
    guard let appliedText else { return }
    try await reload(appliedText)
    try PrivateFile.write(appliedText, to: startupFile)
  }

  private func reload(_ text: String) async throws {
    let file = directory + "/.wanted"
    try await PrivateFile.write(linesDisablingForwarding() + text, to: file)
    let result = try await Subprocess.run(
      .name("env"), arguments: Arguments(reloadCommand + ["--reload", "--stdout", file]),
      output: .string(limit: 1 << 24), error: .string(limit: 1 << 20))
    guard !result.terminationStatus.isSuccess else { return }
    throw FRRReloadError(output: result.standardOutput + result.standardError)
  }

  /// Returns the lines in the running configuration that disable IP forwarding.
  ///
  /// FRR's reload tool would enable forwarding if the new configuration omitted these lines. With IPv6 forwarding
  /// enabled, the node would ignore the default route from router advertisements.
  private func linesDisablingForwarding() async throws -> String {
    try await shell.run("show running-config").split(separator: "\n")
      .filter { $0 == "no ip forwarding" || $0 == "no ipv6 forwarding" }
      .map { "\($0)\n" }.joined()
  }

  /// Atomically replaces a file that contains no secrets.
  package func write(_ text: String, to path: String) throws {
    try Data(text.utf8).write(to: URL(filePath: path), options: .atomic)
  }
}
