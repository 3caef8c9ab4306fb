import FRRTesting
import Foundation
import Testing

@testable import FRR
@testable import FRRControl

/// Tests which commands the reloader runs, using scripts in place of FRR's binaries.
@Suite(.timeLimit(.minutes(3))) struct FRRReloaderTests {
  /// Fake binaries that record their arguments and fail if a file named `refuse COMMAND` exists.
  private struct Fixture {
    let directory: URL
    var reloader: FRRReloader

    init() throws {
      directory = FileManager.default.temporaryDirectory.appending(path: "frr-reload-\(UUID())")
      try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
      let script = directory.appending(path: "program").path
      let text = """
        #!/bin/sh
        asked=$(echo "$@" | sed 's|\(directory.path)/||g')
        echo "$asked" >> \(directory.path)/asked
        [ ! -e \(directory.path)/pam ] || cat \(directory.path)/pam >&2
        [ -e "\(directory.path)/refuse $asked" ] || exit 0
        echo 'line 3: % Unknown command: neighbor 192.0.2.1 password secret' >&2
        exit 1
        """
      try Data(text.utf8).write(to: URL(filePath: script))
      try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: script)
      reloader = FRRReloader(
        directory: directory.path, startupFile: directory.appending(path: "startup").path,
        sockets: directory.path, shell: VTYShell(baseCommand: script, options: ["vtysh"]),
        reloadCommand: [script, "tool"])
    }

    /// Returns the commands recorded since the last call.
    func takeCommands() -> [String] {
      let file = directory.appending(path: "asked")
      defer { try? FileManager.default.removeItem(at: file) }
      let text = try? String(contentsOf: file, encoding: .utf8)
      return (text ?? "").split(separator: "\n").map(String.init)
    }

    func injectFailure(for command: String) throws {
      try Data().write(to: directory.appending(path: "refuse \(command)"))
    }

    mutating func apply(
      _ addresses: String..., extras: String = "", now: Int64 = 5
    ) async throws -> FRRReloader.Outcome {
      let configuration = IntegratedConfiguration(
        hostname: "node", peers: try configuredPeers([peer("a")]),
        announcements: addresses.map { route($0) }, extras: extras)
      try PrivateFile.write(configuration.text, to: reloader.configurationFile)
      return try await reloader.run(now: now)
    }

    func contents(ofFile path: String) -> String? {
      try? String(contentsOfFile: path, encoding: .utf8)
    }
  }

  private func withFixture(_ body: (inout Fixture) async throws -> Void) async throws {
    var fixture = try Fixture()
    defer { try? FileManager.default.removeItem(at: fixture.directory) }
    try await body(&fixture)
  }

  @Test func `The first configuration is checked and then passed to the reload tool`() async throws
  {
    try await withFixture { fixture in
      #expect(try await fixture.apply("198.51.100.1", now: 1_700_000_000) == .applied)
      #expect(
        fixture.takeCommands() == [
          "vtysh -C -f frr.conf", "vtysh -c show running-config", "tool --reload --stdout .wanted",
        ])
      #expect(fixture.contents(ofFile: fixture.reloader.statusFile) == "1700000000 success")
      #expect(
        fixture.contents(ofFile: fixture.reloader.startupFile)
          == fixture.contents(ofFile: fixture.reloader.configurationFile))
      let attributes = try FileManager.default.attributesOfItem(
        atPath: fixture.reloader.startupFile)
      #expect(attributes[.posixPermissions] as? Int == 0o600)
    }
  }

  @Test func `Route changes are applied incrementally, even after the reloader restarts`()
    async throws
  {
    try await withFixture { fixture in
      _ = try await fixture.apply("198.51.100.1")
      _ = fixture.takeCommands()
      #expect(try await fixture.apply("198.51.100.2") == .applied)
      #expect(fixture.takeCommands() == ["vtysh -f .changes"])
      let changes = fixture.contents(ofFile: fixture.directory.appending(path: ".changes").path)
      #expect(changes?.contains("no network 198.51.100.1/32") == true)
      #expect(
        fixture.contents(ofFile: fixture.reloader.startupFile)
          == fixture.contents(ofFile: fixture.reloader.configurationFile))
      #expect(try await fixture.apply("198.51.100.2") == .applied)
      #expect(fixture.takeCommands().isEmpty)

      let old = fixture.reloader
      fixture.reloader = FRRReloader(
        directory: old.directory, startupFile: old.startupFile, sockets: fixture.directory.path,
        shell: VTYShell(
          baseCommand: fixture.directory.appending(path: "program").path, options: ["vtysh"]),
        reloadCommand: ["false"])
      #expect(try await fixture.apply("198.51.100.3") == .applied)
      #expect(fixture.takeCommands() == ["vtysh -f .changes"])
    }
  }

  @Test func `Rejected incremental changes fall back to the reload tool`() async throws {
    try await withFixture { fixture in
      _ = try await fixture.apply("198.51.100.1")
      _ = fixture.takeCommands()
      try fixture.injectFailure(for: "vtysh -f .changes")
      #expect(try await fixture.apply("198.51.100.2") == .applied)
      #expect(
        fixture.takeCommands() == [
          "vtysh -f .changes", "vtysh -C -f frr.conf", "vtysh -c show running-config",
          "tool --reload --stdout .wanted",
        ])
    }
  }

  @Test func `A configuration that fails the check changes nothing, and passwords are redacted`()
    async throws
  {
    try await withFixture { fixture in
      _ = try await fixture.apply("198.51.100.1")
      let good = fixture.contents(ofFile: fixture.reloader.startupFile)
      _ = fixture.takeCommands()
      try fixture.injectFailure(for: "vtysh -C -f frr.conf")
      guard case .rejected(let problem) = try await fixture.apply("198.51.100.1", extras: "x")
      else {
        Issue.record("the configuration was accepted")
        return
      }
      #expect(fixture.takeCommands() == ["vtysh -C -f frr.conf"])
      #expect(problem.contains("line 3"))
      #expect(!problem.contains("secret"))
      #expect(fixture.contents(ofFile: fixture.reloader.errorFile) == problem)
      #expect(fixture.contents(ofFile: fixture.reloader.statusFile) == "5 failure")
      #expect(fixture.contents(ofFile: fixture.reloader.startupFile) == good)
    }
  }

  @Test func `The last good configuration is restored after a rejection`() async throws {
    try await withFixture { fixture in
      _ = try await fixture.apply("198.51.100.1")
      let good = fixture.contents(ofFile: fixture.reloader.startupFile)
      _ = fixture.takeCommands()
      try fixture.injectFailure(for: "tool --reload --stdout .wanted")
      #expect(try await fixture.apply("198.51.100.1", extras: "x") != .applied)
      #expect(
        fixture.takeCommands() == [
          "vtysh -C -f frr.conf", "vtysh -c show running-config", "tool --reload --stdout .wanted",
          "vtysh -c show running-config", "tool --reload --stdout .wanted",
        ])
      #expect(fixture.contents(ofFile: fixture.directory.appending(path: ".wanted").path) == good)
    }
  }

  /// See `findings/vtysh-succeeds-when-pam-fails.sh`.
  @Test func `A configuration does not count as applied if PAM keeps vtysh from running`()
    async throws
  {
    try await withFixture { fixture in
      _ = try await fixture.apply("198.51.100.1")
      let reason = "vtysh_pam: Failed in account validation: Permission denied(6)"
      try Data(reason.utf8).write(to: fixture.directory.appending(path: "pam"))
      for extras in ["", "x"] {
        #expect(try await fixture.apply("198.51.100.2", extras: extras) != .applied)
        #expect(fixture.contents(ofFile: fixture.reloader.errorFile)?.contains(reason) == true)
      }
    }
  }

  @Test func `The reload tool does not run if the forwarding settings cannot be read`() async throws
  {
    try await withFixture { fixture in
      try fixture.injectFailure(for: "vtysh -c show running-config")
      #expect(try await fixture.apply("198.51.100.1") != .applied)
      #expect(fixture.takeCommands() == ["vtysh -C -f frr.conf", "vtysh -c show running-config"])
    }
  }

  @Test func `A missing configuration file is reported as a rejection`() async throws {
    try await withFixture { fixture in
      let outcome = try await fixture.reloader.run(now: 6)
      #expect(outcome == .rejected("no such file or directory"))
      #expect(fixture.contents(ofFile: fixture.reloader.statusFile) == "6 failure")
    }
  }
}
