package import FRRControl
package import Foundation
package import NamespaceTesting

/// FRR's daemons in a dedicated network namespace, independent of any FRR instance on the host.
package struct FRRTestInstance: Sendable {
  package static let isInstalled = ["/usr/lib/frr/bgpd", "/usr/lib/frr/frr-reload.py"].allSatisfy {
    FileManager.default.fileExists(atPath: $0)
  }

  /// The daemons in the order in which they start. mgmtd exists from FRR 9.
  private static let daemons = ["mgmtd", "zebra", "bfdd", "bgpd"].filter {
    FileManager.default.fileExists(atPath: "/usr/lib/frr/\($0)")
  }

  package let namespace: TestNamespace
  package let directory: URL

  private var vtySocketOptions: [String] { ["--vty_socket", directory.path] }
  package var shell: VTYShell { VTYShell(options: vtySocketOptions) }

  /// A reloader that is configured with the directory, sockets and reload tool for these daemons.
  package var reloader: FRRReloader {
    FRRReloader(
      directory: directory.path, startupFile: directory.appending(path: "startup.conf").path,
      sockets: directory.path, shell: shell,
      reloadCommand: [
        "python3", "/usr/lib/frr/frr-reload.py", "--confdir", directory.path, "--rundir",
        directory.path,
      ] + vtySocketOptions)
  }

  /// Runs the daemons until `body` returns.
  ///
  /// - Parameter listens: Whether bgpd accepts connections, as it must when it acts as the router.
  package static func with<Result>(
    in namespace: TestNamespace, listens: Bool = false,
    _ body: (FRRTestInstance) async throws -> Result
  ) async throws -> Result {
    // Test processes in different PID namespaces can choose the same name, but each has its own temporary directory.
    let directory = FileManager.default.temporaryDirectory.appending(path: namespace.name)
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    // vtysh prints a warning if this file is missing.
    try Data().write(to: directory.appending(path: "vtysh.conf"))
    // The daemons run as the user frr.
    try await TestProcess.run("chown", "frr:frr", directory.path)
    let frr = FRRTestInstance(namespace: namespace, directory: directory)
    do {
      for daemon in daemons {
        try await frr.start(daemon, listens ? [] : ["-p", "0"])
      }
      let result = try await body(frr)
      await frr.stop()
      return result
    } catch {
      await frr.stop()
      throw error
    }
  }

  private func start(_ daemon: String, _ bgpOptions: [String]) async throws {
    var command = namespace.frrCommand(daemon, directory: directory.path) + ["-d"]
    if daemon != "mgmtd" { command += ["-f", "/dev/null"] }
    if daemon == "bgpd" { command += bgpOptions }
    // Redirect the output, because the daemon would otherwise keep the test's pipes open.
    try await TestProcess.run("sh", ["-c", "exec \"$0\" \"$@\" >/dev/null 2>&1"] + command)
  }

  private func stop() async {
    for daemon in Self.daemons.reversed() {
      guard
        let text = try? String(contentsOfFile: "\(directory.path)/\(daemon).pid", encoding: .utf8),
        let id = Int32(text.trimmingCharacters(in: .whitespacesAndNewlines))
      else { continue }
      kill(id, SIGKILL)
    }
    try? FileManager.default.removeItem(at: directory)
  }

  /// Adds lines to the running configuration.
  package func configure(_ lines: String) async throws {
    let file = directory.appending(path: "lines.conf")
    try lines.write(to: file, atomically: true, encoding: .utf8)
    try await shell.apply(file.path)
  }

  /// Polls `vtysh` until its output matches, because FRR does not signal changes to its tables.
  @discardableResult
  package func waitForOutput(
    _ command: String, within limit: Duration = .seconds(50), _ matches: (String) -> Bool
  ) async throws -> Duration {
    let start = ContinuousClock.now
    while true {
      let output = try await shell.run(command)
      if matches(output) { return .now - start }
      guard .now - start < limit else {
        throw PollTimeoutError(command: command, output: output)
      }
      try await Task.sleep(for: .milliseconds(10))
    }
  }
}

private struct PollTimeoutError: Error, CustomStringConvertible {
  var command: String
  var output: String
  var description: String { "\(command) still returns: \(output)" }
}
