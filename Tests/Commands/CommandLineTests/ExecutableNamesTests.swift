import Foundation
import Testing

/// Tests that the single binary behaves according to the name under which it is started.
@Suite(.timeLimit(.minutes(2))) struct ExecutableNamesTests {
  @Test(arguments: [
    ("metallb", "metallb <subcommand>"), ("kubectl-metallb", "kubectl metallb <subcommand>"),
    ("controller", "controller"), ("speaker", "speaker"), ("manager", "operator"),
    ("metallb-operator", "operator"), ("configmaptocrs", "configmaptocrs"),
    ("cp-tool", "cp-tool"), ("frr-metrics", "frr-metrics"), ("frr-reloader.sh", "frr-reload"),
  ])
  func `The name of the binary selects the command`(name: String, command: String) async throws {
    let outcome = try await MetalLBBinary.run(as: name, ["--help"])
    #expect(outcome.isSuccess)
    let usage = command.contains(" ") ? command : "metallb \(command)"
    #expect(outcome.output.contains("USAGE: \(usage)"), "\(outcome)")
  }

  /// A container invocation from upstream's charts or manifests that passes only flags and relies on the image's entry
  /// point.
  struct EntryPointCase: Sendable, CustomTestStringConvertible {
    var command: String
    var arguments: [String]
    var variables: [String: String]
    var testDescription: String { "\(command): \(arguments.joined(separator: " "))" }
  }

  private static let commonFlags = [
    "--port=9120", "--health-probe-port=17472", "--log-level=info",
  ]

  static let entryPointCases = [
    EntryPointCase(
      command: "speaker", arguments: commonFlags,
      variables: [
        "METALLB_NODE_NAME": "node", "METALLB_HOST": "192.0.2.1", "METALLB_POD_NAME": "speaker-x",
        "METALLB_ML_BIND_ADDR": "192.0.2.1", "METALLB_ML_LABELS": "app=metallb,component=speaker",
      ]),
    // A speaker from the releases that were configured with a ConfigMap.
    EntryPointCase(
      command: "speaker", arguments: ["--port=7472", "--config=config", "--log-level=info"],
      variables: ["METALLB_NODE_NAME": "node", "METALLB_HOST": "192.0.2.1"]),
    EntryPointCase(
      command: "speaker", arguments: ["--node-name=node"] + commonFlags, variables: [:]),
    EntryPointCase(
      command: "controller", arguments: commonFlags + ["--webhook-mode=disabled"],
      variables: [
        "METALLB_POD_NAME": "controller-x", "METALLB_ML_SECRET_NAME": "metallb-memberlist",
        "METALLB_DEPLOYMENT": "controller", "METALLB_BGP_TYPE": "frr",
      ]),
    EntryPointCase(
      command: "controller", arguments: ["--port=7472", "--config=config"],
      variables: ["METALLB_ML_SECRET_NAME": "memberlist", "METALLB_DEPLOYMENT": "controller"]),
    // The operator's webhook server.
    EntryPointCase(
      command: "controller",
      arguments: ["--webhook-mode=onlywebhook", "--port=9120", "--log-level=info"],
      variables: ["METALLB_POD_NAME": "webhook-server-x", "METALLB_BGP_TYPE": "native"]),
    EntryPointCase(
      command: "controller", arguments: commonFlags + ["--webhook-mode=enabled"], variables: [:]),
    EntryPointCase(
      command: "operator", arguments: ["--enable-leader-election", "--disable-cert-rotation=true"],
      variables: ["OPERATOR_NAMESPACE": "metallb-system"]),
    EntryPointCase(
      command: "operator", arguments: ["--metrics-addr=:8081"],
      variables: ["WATCH_NAMESPACE": "metallb-system"]),
    EntryPointCase(
      command: "operator", arguments: ["--port=8080", "--enable-leader-election=true"],
      variables: [:]),
  ]

  @Test(arguments: entryPointCases)
  func `With only flags, the component is inferred from the Pod`(start: EntryPointCase) {
    let command = ParsedCommand("metallb", start.arguments, variables: start.variables)
    #expect(command.isAccepted)
    #expect(command.name == start.command)
  }

  @Test func `The binary infers the component from its own environment`() async throws {
    let help = try await MetalLBBinary.run(
      ["--port=9120", "--help"], variables: ["METALLB_NODE_NAME": "node"])
    #expect(help.output.contains("USAGE: metallb speaker"), "\(help)")
  }

  /// The manifests of newer upstream releases contain additional flags.
  @Test(arguments: ["controller", "speaker", "manager", "frr-metrics"])
  func `The version and an unknown flag are logged, and the flag does not stop the process`(
    name: String
  ) async throws {
    let outcome = try await MetalLBBinary.run(
      as: name, ["--flag-to-come=secret", "--log-level=info", "-v=4", "--kubeconfig=/nonexistent"],
      variables: ["METALLB_NODE_NAME": "node"])
    let text = outcome.output + outcome.errorOutput
    #expect(text.contains("--flag-to-come"), "\(outcome)")
    let version = try await MetalLBBinary.run(["version"]).output.dropLast()
    #expect(text.prefix { $0 != "\n" }.contains(#""version":"\#(version)""#), "\(outcome)")
    #expect(!text.contains("secret") && !text.contains("Usage:"), "\(outcome)")
    #expect(
      text.contains("/nonexistent") || text.contains("CONTROLLER_IMAGE is not set"), "\(outcome)")
  }

  @Test(arguments: ["--help", "-h", "--version", "help", "render"])
  func `Top-level flags do not imply a component, even in a Pod`(word: String) async throws {
    let variables = ["METALLB_NODE_NAME": "node", "METALLB_POD_NAME": "speaker-x"]
    let outcome = try await MetalLBBinary.run([word], variables: variables)
    #expect(outcome.isSuccess)
    #expect(!outcome.output.contains("USAGE: metallb speaker"), "\(outcome)")
  }

  @Test func `Flags that do not identify a command are rejected`() async throws {
    let outcome = try await MetalLBBinary.run(["--port=9120", "--log-level=info"])
    #expect(!outcome.isSuccess)
    #expect(outcome.errorOutput.contains("Unknown option"), "\(outcome)")
  }

  @Test func `The image has a link for each executable name`() throws {
    let script = try String(
      contentsOf: MetalLBBinary.checkout.appending(path: "hack/lib/image-root"), encoding: .utf8)
    let line = try #require(script.split(separator: "\n").first { $0.hasPrefix("commands=(") })
    let names = line.dropFirst("commands=(".count).dropLast().split(separator: " ")
    #expect(
      Set(names) == [
        "controller", "speaker", "manager", "metallb-operator", "configmaptocrs", "cp-tool",
        "frr-metrics", "frr-reloader.sh", "kubectl-metallb", "kubectl_complete-metallb",
      ])
  }

  @Test func `Boolean flags are accepted in Go syntax`() async throws {
    let outcome = try await MetalLBBinary.run(
      as: "manager", ["--enable-leader-election=true", "--webhook-http2=false"])
    #expect(!outcome.isSuccess)
    #expect(outcome.errorOutput.contains("OPERATOR_NAMESPACE is not set"), "\(outcome)")
  }

  @Test func `Files are copied out of the image and overwrite earlier copies`() async throws {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "metallb-copy-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let (source, link, copy) = (
      directory.appending(path: "source"), directory.appending(path: "link"),
      directory.appending(path: "copy")
    )
    try FileManager.default.createSymbolicLink(atPath: link.path, withDestinationPath: "source")
    for text in ["first", "second"] {
      try Data(text.utf8).write(to: source)
      try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: source.path)
      let outcome = try await MetalLBBinary.run(as: "cp-tool", [link.path, copy.path])
      #expect(outcome.isSuccess, "\(outcome)")
      #expect(try String(contentsOf: copy, encoding: .utf8) == text)
      #expect(FileManager.default.isExecutableFile(atPath: copy.path))
    }
    let outcome = try await MetalLBBinary.run(as: "cp-tool", ["/nonexistent", copy.path])
    #expect(!outcome.isSuccess)
    #expect(outcome.errorOutput.contains("/nonexistent"))
  }
}
