import Foundation
import KubernetesAPI
import KubernetesTesting
import KubernetesYAML
import Subprocess
import Testing

/// Tests the krew manifest and the plugin archives that krew installs.
@Suite(.needsInstalledPrograms) struct PluginArchiveTests {
  private func run(_ words: [String]) async throws -> String {
    let result = try await Subprocess.run(
      .name("env"), arguments: Arguments(words), output: .string(limit: 1 << 20),
      error: .string(limit: 1 << 20))
    #expect(result.terminationStatus.isSuccess, "\(words): \(result.standardError)")
    return result.standardOutput
  }

  @Test func `The manifest lists each archive with its checksum and binary`() async throws {
    let directory = FileManager.default.temporaryDirectory
      .appending(path: "metallb-plugin-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let binary = directory.appending(path: "program").path
    try Data("#!/bin/sh\necho 1.2.3\n".utf8).write(to: URL(filePath: binary))
    try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: binary)
    // An archive for another architecture.
    let foreign = directory.appending(path: "kubectl-metallb-linux-riscv64.tar.gz")
    try Data("other".utf8).write(to: foreign)
    let url = "https://example.org/metallb"
    let output = try await run([
      MetalLBBinary.checkout.appending(path: "hack/plugin").path, "--binary", binary, "--output",
      directory.path, "--url", url,
    ])
    let path = output.split(separator: "\n").last.map(String.init) ?? ""
    let manifest = try JSONValue(yaml: String(contentsOfFile: path, encoding: .utf8))
    #expect(manifest["kind"] == "Plugin")
    #expect(manifest[path: ["metadata", "name"]] == "metallb")
    #expect(manifest[path: ["spec", "version"]] == "v1.2.3")
    let platforms = manifest[path: ["spec", "platforms"]]?.arrayValue ?? []
    #expect(platforms.count == 2)
    for platform in platforms {
      let address = platform["uri"]?.stringValue ?? ""
      let name = address.split(separator: "/").last.map(String.init) ?? ""
      #expect(address == "\(url)/releases/download/v1.2.3/\(name)")
      let sum = try await run(["sha256sum", directory.appending(path: name).path])
      #expect(sum.hasPrefix("\(platform["sha256"]?.stringValue ?? "-") "))
      #expect(platform["bin"] == "kubectl-metallb")
      guard name != foreign.lastPathComponent else { continue }
      let files = try await run(["tar", "-tf", directory.appending(path: name).path])
      #expect(files == "LICENSE\nTHIRD_PARTY_LICENSES\nkubectl-metallb\nkubectl_complete-metallb\n")
    }
  }
}
