import Foundation
import Testing

/// Tests the binaries that FRR mode copies into the FRR containers.
@Suite(.timeLimit(.minutes(2))) struct FRRCommandTests {
  @Test func `The reloader writes its PID file and removes it on exit`() async throws {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "metallb-reload-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    try "hostname worker-1\n".write(
      to: directory.appending(path: "frr.conf"), atomically: true, encoding: .utf8)
    let pidFile = directory.appending(path: "reloader.pid").path
    // These stand in for FRR's programs.
    for name in ["vtysh", "python3"] {
      try FileManager.default.createSymbolicLink(
        atPath: directory.appending(path: name).path, withDestinationPath: "/bin/true")
    }
    let end = try await RunningProcess.run(
      ["frr-reload", "--directory", directory.path, "--sockets", directory.path],
      variables: ["PATH": "\(directory.path):/usr/bin:/bin"]
    ) { process in
      try await process.waitForLine("waiting for SIGHUP")
      let pid = try #require(Int32(try String(contentsOfFile: pidFile, encoding: .utf8)))
      #expect(kill(pid, SIGHUP) == 0)
      try await process.waitForLine("reloaded FRR configuration")
      let status = try String(
        contentsOf: directory.appending(path: ".status"), encoding: .utf8)
      #expect(status.hasSuffix(" success"))
    }
    #expect(end.isSuccess)
    #expect(!FileManager.default.fileExists(atPath: pidFile))
  }

  @Test func `The exporter accepts the same arguments as the upstream exporter`() async throws {
    let outcome = try await MetalLBBinary.run(
      as: "frr-metrics",
      [
        "--metrics-port=9121", "--metrics-bind-address=0.0.0.0",
        "--tls-cert-file=/etc/metrics/tls.crt", "--tls-private-key-file=/etc/metrics/tls.key",
        "--tls-min-version=VersionTLS12", "--kubeconfig", "/nonexistent",
      ])
    #expect(!outcome.isSuccess)
    #expect(outcome.errorOutput.contains("/nonexistent"), "\(outcome.errorOutput)")
    #expect(!outcome.errorOutput.contains("Usage:"), "\(outcome.errorOutput)")
  }
}
