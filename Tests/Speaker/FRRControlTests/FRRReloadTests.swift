import FRRTesting
import Foundation
import Testing

@testable import FRR
@testable import FRRControl

/// The commands that are run against FRR, with scripts standing in for its binaries.
@Suite(.timeLimit(.minutes(3))) struct FRRReloadTests {
  /// Fake binaries that record their arguments and fail if a file named `refuse COMMAND` exists.
  private struct Stage {
    let folder: URL
    var reload: FRRReload

    init() throws {
      folder = FileManager.default.temporaryDirectory.appending(path: "frr-reload-\(UUID())")
      try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
      let script = folder.appending(path: "program").path
      let text = """
        #!/bin/sh
        asked=$(echo "$@" | sed 's|\(folder.path)/||g')
        echo "$asked" >> \(folder.path)/asked
        [ -e "\(folder.path)/refuse $asked" ] || exit 0
        echo 'line 3: % Unknown command: neighbor 192.0.2.1 password secret' >&2
        exit 1
        """
      try Data(text.utf8).write(to: URL(filePath: script))
      try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: script)
      reload = FRRReload(
        directory: folder.path, startupFile: folder.appending(path: "startup").path,
        sockets: folder.path, shell: VTYShell(program: script, options: ["vtysh"]),
        tool: [script, "tool"])
    }

    /// Returns the commands recorded since the last call.
    func asked() -> [String] {
      let file = folder.appending(path: "asked")
      defer { try? FileManager.default.removeItem(at: file) }
      let text = try? String(contentsOf: file, encoding: .utf8)
      return (text ?? "").split(separator: "\n").map(String.init)
    }

    func refuse(_ command: String) throws {
      try Data().write(to: folder.appending(path: "refuse \(command)"))
    }

    mutating func take(
      _ addresses: String..., extras: String = "", now: Int64 = 5
    ) async throws -> FRRReload.Outcome {
      let configuration = IntegratedConfiguration(
        hostname: "node", peers: try configured([peer("a")]),
        announcements: addresses.map { route($0) }, extras: extras)
      try PrivateFile.write(configuration.text, to: reload.configuration)
      return try await reload.run(now: now)
    }

    func text(_ path: String) -> String? { try? String(contentsOfFile: path, encoding: .utf8) }
  }

  private func withStage(_ body: (inout Stage) async throws -> Void) async throws {
    var stage = try Stage()
    defer { try? FileManager.default.removeItem(at: stage.folder) }
    try await body(&stage)
  }

  @Test func `The first configuration is checked and then passed to the reload tool`() async throws
  {
    try await withStage { stage in
      #expect(try await stage.take("198.51.100.1", now: 1_700_000_000) == .applied)
      #expect(
        stage.asked() == [
          "vtysh -C -f frr.conf", "vtysh -c show running-config", "tool --reload --stdout .wanted",
        ])
      #expect(stage.text(stage.reload.statusFile) == "1700000000 success")
      #expect(stage.text(stage.reload.startupFile) == stage.text(stage.reload.configuration))
      let attributes = try FileManager.default.attributesOfItem(atPath: stage.reload.startupFile)
      #expect(attributes[.posixPermissions] as? Int == 0o600)
    }
  }

  @Test func `Route changes are applied incrementally, even after the reloader restarts`()
    async throws
  {
    try await withStage { stage in
      _ = try await stage.take("198.51.100.1")
      _ = stage.asked()
      #expect(try await stage.take("198.51.100.2") == .applied)
      #expect(stage.asked() == ["vtysh -f .changes"])
      let changes = stage.text(stage.folder.appending(path: ".changes").path)
      #expect(changes?.contains("no network 198.51.100.1/32") == true)
      #expect(stage.text(stage.reload.startupFile) == stage.text(stage.reload.configuration))
      #expect(try await stage.take("198.51.100.2") == .applied)
      #expect(stage.asked().isEmpty)

      let old = stage.reload
      stage.reload = FRRReload(
        directory: old.directory, startupFile: old.startupFile, sockets: stage.folder.path,
        shell: VTYShell(
          program: stage.folder.appending(path: "program").path, options: ["vtysh"]),
        tool: ["false"])
      #expect(try await stage.take("198.51.100.3") == .applied)
      #expect(stage.asked() == ["vtysh -f .changes"])
    }
  }

  @Test func `Rejected incremental changes fall back to the reload tool`() async throws {
    try await withStage { stage in
      _ = try await stage.take("198.51.100.1")
      _ = stage.asked()
      try stage.refuse("vtysh -f .changes")
      #expect(try await stage.take("198.51.100.2") == .applied)
      #expect(
        stage.asked() == [
          "vtysh -f .changes", "vtysh -C -f frr.conf", "vtysh -c show running-config",
          "tool --reload --stdout .wanted",
        ])
    }
  }

  @Test func `A configuration that fails the check changes nothing, and passwords are redacted`()
    async throws
  {
    try await withStage { stage in
      _ = try await stage.take("198.51.100.1")
      let good = stage.text(stage.reload.startupFile)
      _ = stage.asked()
      try stage.refuse("vtysh -C -f frr.conf")
      guard case .refused(let problem) = try await stage.take("198.51.100.1", extras: "x") else {
        Issue.record("it is taken")
        return
      }
      #expect(stage.asked() == ["vtysh -C -f frr.conf"])
      #expect(problem.contains("line 3"))
      #expect(!problem.contains("secret"))
      #expect(stage.text(stage.reload.problemFile) == problem)
      #expect(stage.text(stage.reload.statusFile) == "5 failure")
      #expect(stage.text(stage.reload.startupFile) == good)
    }
  }

  @Test func `The last good configuration is restored after a rejection`() async throws {
    try await withStage { stage in
      _ = try await stage.take("198.51.100.1")
      let good = stage.text(stage.reload.startupFile)
      _ = stage.asked()
      try stage.refuse("tool --reload --stdout .wanted")
      #expect(try await stage.take("198.51.100.1", extras: "x") != .applied)
      #expect(
        stage.asked() == [
          "vtysh -C -f frr.conf", "vtysh -c show running-config", "tool --reload --stdout .wanted",
          "vtysh -c show running-config", "tool --reload --stdout .wanted",
        ])
      #expect(stage.text(stage.folder.appending(path: ".wanted").path) == good)
    }
  }

  @Test func `A missing configuration file is reported as a rejection`() async throws {
    try await withStage { stage in
      let outcome = try await stage.reload.run(now: 6)
      #expect(outcome == .refused("no such file or directory"))
      #expect(stage.text(stage.reload.statusFile) == "6 failure")
    }
  }
}
