import Foundation
import Subprocess
import Testing

/// A private mount namespace in which this process is root.
private enum MountNamespace {
  static let unshareCommand = ["unshare", "--user", "--map-root-user", "--mount"]

  static func isAllowed() async -> Bool {
    let result = try? await Subprocess.run(
      .name("env"),
      arguments: Arguments(unshareCommand + ["mount", "-t", "tmpfs", "none", "/var"]),
      output: .discarded, error: .discarded)
    return result?.terminationStatus.isSuccess == true
  }
}

/// Runs the `configmaptocrs` command the way that users run upstream's converter, with a directory mounted at
/// /var/input.
@Suite(
  .timeLimit(.minutes(2)),
  .enabled("needs user namespaces, or root") { await MountNamespace.isAllowed() })
struct ConfigMapToCRsTests {
  /// The result of a run: its exit status, its output, and the files in the directory.
  struct Outcome {
    var isSuccess: Bool
    var output: String
    var errors: String
    var files: [String: String]
  }

  /// Runs `configmaptocrs` with `files` in /var/input.
  private func run(_ files: [String: String], _ arguments: [String]) async throws -> Outcome {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "configmaptocrs-\(UUID().uuidString)")
    let input = directory.appending(path: "input")
    try FileManager.default.createDirectory(at: input, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    for (name, text) in files {
      try text.write(to: input.appending(path: name), atomically: true, encoding: .utf8)
    }
    let tool = directory.appending(path: "configmaptocrs").path
    try FileManager.default.createSymbolicLink(
      atPath: tool, withDestinationPath: try MetalLBBinary.path())
    let script = """
      mount -t tmpfs none /var && mkdir /var/input && mount --bind "$1" /var/input && shift && exec "$@"
      """
    let result = try await Subprocess.run(
      .name("env"),
      arguments: Arguments(
        MountNamespace.unshareCommand + ["sh", "-c", script, "sh", input.path, tool] + arguments),
      output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
    var left: [String: String] = [:]
    for name in try FileManager.default.contentsOfDirectory(atPath: input.path) {
      left[name] = try String(contentsOf: input.appending(path: name), encoding: .utf8)
    }
    return Outcome(
      isSuccess: result.terminationStatus.isSuccess, output: result.standardOutput,
      errors: result.standardError, files: left)
  }

  private static let legacyConfiguration = """
    address-pools:
    - {name: gold, protocol: layer2, addresses: [10.0.0.0/24], colour: red}
    """

  private static func configMapManifest(containing data: String) -> String {
    """
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: config, namespace: lb}
    data:
      config: |
    \(data.split(separator: "\n").map { "    \($0)" }.joined(separator: "\n"))

    """
  }

  @Test func `Without flags config.yaml becomes resources.yaml, in the namespace of the ConfigMap`()
    async throws
  {
    let outcome = try await run(
      ["config.yaml": Self.configMapManifest(containing: Self.legacyConfiguration)], [])
    #expect(outcome.isSuccess, "\(outcome.errors)")
    #expect(outcome.output == "")
    #expect(outcome.errors.contains("colour"))
    let resources = try #require(outcome.files["resources.yaml"])
    #expect(resources.hasPrefix("#"))
    #expect(resources.contains("kind: IPAddressPool"))
    #expect(resources.contains("kind: L2Advertisement"))
    #expect(resources.contains("namespace: lb"))
    #expect(outcome.files.keys.sorted() == ["config.yaml", "resources.yaml"])
  }

  @Test(arguments: [
    ["-source", "old.yaml", "-only-data", "-stdout"],
    ["--source=./old.yaml", "--only-data=true", "--stdout"],
  ])
  func `Flags are accepted with one dash or two`(arguments: [String]) async throws {
    let outcome = try await run(["old.yaml": Self.legacyConfiguration], arguments)
    #expect(outcome.isSuccess, "\(outcome.errors)")
    #expect(outcome.output.contains("kind: IPAddressPool"))
    #expect(outcome.output.contains("namespace: metallb-system"))
    #expect(outcome.files.keys.sorted() == ["old.yaml"])
  }

  @Test(arguments: [("0", true), ("False", true), ("maybe", false)])
  func `Boolean flags accept the same values as in Go`(value: String, isValid: Bool) async throws {
    let outcome = try await run(
      ["config.yaml": Self.legacyConfiguration], ["-only-data=1", "-stdout=\(value)"])
    #expect(outcome.isSuccess == isValid, "\(outcome.errors)")
    #expect((outcome.files["resources.yaml"] != nil) == isValid)
  }

  struct FailureCase: CustomTestStringConvertible {
    var testDescription: String
    var fileContents: String
    var arguments: [String] = []
    var expectedMessage: String
  }

  static let failureCases = [
    FailureCase(
      testDescription: "invalid YAML", fileContents: "address-pools: [", arguments: ["-only-data"],
      expectedMessage: "error: "),
    FailureCase(
      testDescription: "invalid addresses",
      fileContents: configMapManifest(
        containing: legacyConfiguration.replacing("10.0.0.0/24", with: "ten")),
      expectedMessage: "ten"),
    FailureCase(
      testDescription: "not a ConfigMap",
      fileContents: "apiVersion: v1\nkind: Pod\nmetadata: {name: x}\n",
      expectedMessage: "ConfigMap"),
    FailureCase(
      testDescription: "no such file",
      fileContents: configMapManifest(containing: legacyConfiguration),
      arguments: ["-source", "none.yaml"],
      expectedMessage: "none.yaml"),
    FailureCase(
      testDescription: "a path outside the directory",
      fileContents: configMapManifest(containing: legacyConfiguration),
      arguments: ["-source", "../../etc/hostname"], expectedMessage: "--source ../../etc/hostname"),
  ]

  @Test(arguments: failureCases)
  func `A failure prints an error, exits with an error status, and leaves the output unchanged`(
    failure: FailureCase
  ) async throws {
    let files = ["config.yaml": failure.fileContents, "resources.yaml": "kept: true\n"]
    let outcome = try await run(files, failure.arguments)
    #expect(!outcome.isSuccess)
    #expect(outcome.errors.contains(failure.expectedMessage), "\(outcome.errors)")
    #expect(outcome.files == files)
  }
}
