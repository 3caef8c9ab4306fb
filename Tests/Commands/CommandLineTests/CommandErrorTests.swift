import Foundation
import Testing

/// Error messages must describe the user's input, and never print raw Swift values.
@Suite(.timeLimit(.minutes(3))) struct CommandErrorTests {
  struct ErrorCase: Sendable, CustomTestStringConvertible {
    var name: String
    /// The arguments, in which `FILE` is replaced with the path of a file that contains `fileContents`.
    var arguments: [String]
    var fileContents = ""
    /// The values that the error message must contain.
    var expectedTexts: [String]
    var testDescription: String { name }
  }

  private static let kubeconfig = """
    apiVersion: v1
    kind: Config
    clusters: [{name: c, cluster: {server: "http://127.0.0.1:1"}}]
    contexts: [{name: c, context: {cluster: c, user: u}}]
    users: [{name: u, user: {}}]
    current-context: c
    """

  static let errorCases = [
    ErrorCase(
      name: "plan with a missing file", arguments: ["plan", "-f", "/nonexistent"],
      expectedTexts: ["/nonexistent", "no such file"]),
    ErrorCase(
      name: "convert with a missing file", arguments: ["convert", "-f", "/nonexistent"],
      expectedTexts: ["/nonexistent", "no such file"]),
    ErrorCase(
      name: "convert with a directory", arguments: ["convert", "-f", "/proc"],
      expectedTexts: ["/proc"]),
    ErrorCase(
      name: "render with a missing file",
      arguments: ["render", "install", "--filename", "/nonexistent"],
      expectedTexts: ["/nonexistent", "no such file"]),
    ErrorCase(
      name: "render with a wrong field type", arguments: ["render", "workloads", "-f", "FILE"],
      fileContents: """
        {apiVersion: metallb.io/v1beta1, kind: MetalLB, metadata: {name: metallb}, spec: {logLevel: 5}}
        """, expectedTexts: ["spec.logLevel"]),
    ErrorCase(
      name: "plan with an empty file", arguments: ["plan", "-f", "FILE"],
      fileContents: "# nothing", expectedTexts: ["no objects"]),
    ErrorCase(
      name: "convert with invalid YAML", arguments: ["convert", "-f", "FILE"],
      fileContents: "kind: ConfigMap\n\tdata: {", expectedTexts: ["line 2"]),
    ErrorCase(
      name: "an unreachable cluster",
      arguments: ["plan", "--delete", "ipaddresspool/gold", "--kubeconfig", "FILE"],
      fileContents: kubeconfig, expectedTexts: ["127.0.0.1", "refused"]),
    ErrorCase(
      name: "an invalid kubeconfig",
      arguments: ["plan", "--delete", "ipaddresspool/gold", "--kubeconfig", "FILE"],
      fileContents: "{kind: Config, clusters: 5}", expectedTexts: ["clusters"]),
    ErrorCase(
      name: "a controller without its kubeconfig",
      arguments: ["controller", "--kubeconfig", "/nonexistent"],
      expectedTexts: ["/nonexistent", "no such file"]),
  ]

  @Test(arguments: errorCases) func `The error message is readable`(errorCase: ErrorCase)
    async throws
  {
    let file = FileManager.default.temporaryDirectory.appending(
      path: "metallb-error-\(UUID().uuidString).yaml")
    try errorCase.fileContents.write(to: file, atomically: true, encoding: .utf8)
    defer { try? FileManager.default.removeItem(at: file) }
    let outcome = try await MetalLBBinary.run(
      errorCase.arguments.map { $0 == "FILE" ? file.path : $0 })
    #expect(!outcome.isSuccess)
    let message = outcome.errorOutput + outcome.output
    for expected in errorCase.expectedTexts {
      #expect(message.lowercased().contains(expected.lowercased()), "\(message)")
    }
    // Matches raw Swift values such as `DecodingError.typeMismatch`, `KubernetesError(…)`, `NSCocoaErrorDomain`,
    // `Optional("…")` and `CodingKeys(…)`.
    let value = #/[A-Za-z]+Error\b|Domain=|Optional\(|CodingKey|\(code: |Swift\.|[a-z]+\([a-z]+: /#
    #expect(message.firstMatch(of: value) == nil, "\(message)")
  }
}
