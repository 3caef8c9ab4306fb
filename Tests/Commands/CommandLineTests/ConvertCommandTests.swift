import Foundation
import Testing

/// Runs `metallb convert` as users do.
@Suite(.timeLimit(.minutes(2)))
struct ConvertCommandTests {
  private func withTemporaryDirectory(_ body: (URL) async throws -> Void) async throws {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "metallb-convert-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    try await body(directory)
  }

  @Test func `Converts valid input, and leaves the output intact on invalid input`() async throws {
    try await withTemporaryDirectory { directory in
      let (input, output) = (
        directory.appending(path: "in.yaml"), directory.appending(path: "out.yaml")
      )
      try """
      address-pools:
      - {name: My_Pool, protocol: layer2, addresses: [10.0.0.0/24]}
      """.write(to: input, atomically: true, encoding: .utf8)
      let arguments = ["convert", "-f", input.path, "--only-data", "--metallb-namespace", "lb"]
      let printed = try await MetalLBBinary.run(arguments)
      #expect(printed.isSuccess, "\(printed.errorOutput)")
      #expect(printed.output.contains("kind: IPAddressPool"))
      #expect(printed.output.contains("namespace: lb"))
      #expect(printed.errorOutput.contains("My_Pool") && printed.errorOutput.contains("my-pool"))
      let written = try await MetalLBBinary.run(arguments + ["--output-file", output.path])
      #expect(written.isSuccess)
      #expect(try String(contentsOf: output, encoding: .utf8) == printed.output)

      try "address-pools: [{name: a, protocol: layer2, addresses: [10.0.0.0/33]}]".write(
        to: input, atomically: true, encoding: .utf8)
      let failed = try await MetalLBBinary.run(arguments + ["--output-file", output.path])
      #expect(!failed.isSuccess)
      #expect(failed.errorOutput.contains("10.0.0.0/33"))
      #expect(try String(contentsOf: output, encoding: .utf8) == printed.output)
    }
  }

  @Test func `The plan command fails if no change is specified`() async throws {
    let result = try await MetalLBBinary.run(["plan"])
    #expect(!result.isSuccess)
    #expect(result.errorOutput.split(separator: "\n").first?.contains("--delete") == true)
  }
}
