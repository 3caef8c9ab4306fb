import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import Synchronization
import TestEnvironment
import Testing

/// Tests the speaker process, including the flags and environment variables that upstream's manifests use.
@Suite(.timeLimit(.minutes(3))) struct SpeakerCommandTests {
  private static let missingKubeconfigFlag = "--kubeconfig=/nonexistent/kubeconfig"
  private static let nodeVariables = ["METALLB_NODE_NAME": "node-1"]

  struct StartupCase: Sendable, CustomTestStringConvertible {
    var arguments: [String] = []
    var variables: [String: String] = [:]
    var testDescription: String {
      (variables.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" } + arguments)
        .joined(separator: " ")
    }

    var parsed: ParsedCommand {
      ParsedCommand(
        "speaker", arguments, variables: variables.merging(SpeakerCommandTests.nodeVariables) { $1 }
      )
    }

    static func flag(_ arguments: String...) -> StartupCase { StartupCase(arguments: arguments) }
    static func variable(_ name: String, _ value: String) -> StartupCase {
      StartupCase(variables: [name: value])
    }
  }

  private static let acceptedCases: [StartupCase] = [
    .flag("--port=7472"), .flag("--port=0"), .flag("--namespace=metallb-system"),
    .flag("--pod-name=speaker-1"), .flag("--host=192.0.2.1"), .flag("--config=config"),
    .flag("--log-level=all"), .flag("--log-level=none"), .flag("--health-probe-port=17472"),
    .flag("--pprof-bind-address=127.0.0.1:6060"), .flag("--lb-class=example.com/metallb"),
    .flag("--ignore-exclude-lb"), .flag("--ignore-exclude-lb=true"),
    .flag("--ignore-exclude-lb=false"), .flag("--ml-bindaddr=192.0.2.1"),
    .flag("--ml-bindaddr=2001:db8::1", "--ml-bindport=7947"), .variable("METALLB_ML_BIND_PORT", ""),
    .flag("--ml-labels=app=metallb,component=speaker"),
    .flag("--ml-secret-key-path=/etc/ml_secret_key"), .flag("--ml-wan-config"),
    .flag("--ml-wan-config=false"), .flag("--bgp-debounce-timeout=500"),
    .flag("--frrk8s-namespace=frr-k8s-system"), .flag("--tls-min-version=VersionTLS12"),
    .flag("--tls-curve-preferences=29,23"), .flag("--metrics-cert-dir=/metrics-certs"),
    .variable("METALLB_NAMESPACE", "metallb-system"), .variable("METALLB_POD_NAME", "speaker-1"),
    .variable("METALLB_HOST", "192.0.2.1"), .variable("METALLB_ML_BIND_ADDR", "192.0.2.1"),
    .variable("METALLB_ML_BIND_PORT", "7947"), .variable("METALLB_ML_LABELS", "component=speaker"),
    .variable("METALLB_ML_SECRET_KEY_PATH", "/etc/ml_secret_key"),
    .variable("METALLB_ML_SECRET_KEY", "secret"),
    .variable("METALLB_BGP_DEBOUNCE_TIMEOUT", "500"),
    .variable("FRRK8S_NAMESPACE", "frr-k8s-system"), .variable("METALLB_BGP_TYPE", "native"),
    .variable("METALLB_BGP_TYPE", "frr"), .variable("METALLB_BGP_TYPE", "frr-k8s"),
    StartupCase(
      arguments: ["--frrk8s-secret-passthrough", "--frrk8s-namespace=frr-k8s-system"],
      variables: ["METALLB_BGP_TYPE": "frr-k8s"]),
    StartupCase(
      arguments: ["--ml-bindaddr=192.0.2.1"], variables: ["METALLB_ML_BIND_ADDR": "the flag wins"]),
  ]

  @Test(arguments: acceptedCases)
  func `Every flag and variable is accepted`(start: StartupCase) {
    #expect(start.parsed.isAccepted)
  }

  @Test func `The node name can also be set with a flag`() {
    #expect(ParsedCommand("speaker", ["--node-name=node-1"]).isAccepted)
  }

  private static let rejectedCases: [(start: StartupCase, word: String)] = [
    (.flag("--ml-bindaddr=node-1"), "--ml-bindaddr 'node-1'"),
    (.flag("--ml-bindaddr=192.0.2.1", "--ml-bindport=0"), "--ml-bindport '0'"),
    (.flag("--ml-bindaddr=192.0.2.1", "--ml-bindport=x"), "--ml-bindport 'x'"),
    (
      StartupCase(
        arguments: ["--ml-bindaddr=192.0.2.1"], variables: ["METALLB_ML_BIND_PORT": "65536"]),
      "--ml-bindport '65536'"
    ),
    (.variable("METALLB_ML_BIND_ADDR", "192.0.2.300"), "--ml-bindaddr '192.0.2.300'"),
    (.variable("METALLB_BGP_TYPE", "bird"), "METALLB_BGP_TYPE 'bird'"),
    (.flag("--bgp-debounce-timeout=0"), "--bgp-debounce-timeout '0'"),
    (.variable("METALLB_BGP_DEBOUNCE_TIMEOUT", "3s"), "--bgp-debounce-timeout '3s'"),
    (.flag("--frrk8s-secret-passthrough"), "--frrk8s-secret-passthrough"),
    (
      StartupCase(
        arguments: ["--frrk8s-secret-passthrough"], variables: ["METALLB_BGP_TYPE": "frr-k8s"]),
      "--frrk8s-namespace"
    ),
    (.flag("--log-level=loud"), "loud"), (.flag("--port=70000"), "--port"),
    (.flag("--health-probe-port=0"), "--health-probe-port"),
    (.flag("--tls-min-version=VersionTLS9"), "VersionTLS9"),
    (.flag("--tls-cipher-suites=AES"), "AES"),
  ]

  @Test(arguments: rejectedCases)
  func `An invalid value is rejected`(start: StartupCase, word: String) {
    let error = start.parsed.error
    for part in word.split(separator: " ") { #expect(error.contains(part)) }
  }

  @Test func `Without a node name the process exits with status 1`() async throws {
    let outcome = try await MetalLBBinary.run(as: "speaker", [Self.missingKubeconfigFlag])
    #expect(outcome.exitCode == 1)
    #expect(outcome.errorOutput.contains("METALLB_NODE_NAME"), "\(outcome)")
  }

  @Test(arguments: ["controller", "manager"])
  func `The other components also exit with status 1 on a usage error`(name: String) async throws {
    let outcome = try await MetalLBBinary.run(as: name, ["--log-level=loud"])
    #expect(outcome.exitCode == 1)
    #expect(outcome.errorOutput.contains("--log-level"))
    #expect(try await MetalLBBinary.run(["convert", "--unknown=1"]).exitCode == 64)
  }

  // MARK: The running process

  /// Runs a speaker that handles no Services.
  private func withSpeaker(
    _ arguments: [String], _ body: @escaping @Sendable (RunningProcess) async throws -> Void
  ) async throws -> RunningProcess.ExitStatus {
    let file = FileManager.default.temporaryDirectory.appending(
      path: "metallb-speaker-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: file) }
    return try await withTestCluster(crds: CustomResourceDefinitions.yaml.map(\.text)) { cluster in
      try Data(cluster.kubeconfig.utf8).write(to: file)
      return try await RunningProcess.run(
        [
          "speaker", "--port=0", "--lb-class=example.com/nobody",
          "--namespace=\(cluster.namespace)", "--kubeconfig=\(file.path)",
        ] + arguments, variables: Self.nodeVariables, body)
    }
  }

  private static let canOpenPacketSockets = geteuid() == 0 && TestEnvironment.allowsServers

  @Test(.enabled(if: canOpenPacketSockets, "\(TestEnvironment.skipReason)"))
  func `The log is JSON and reports each ignored setting once`() async throws {
    let lines = Mutex<[JSONValue]>([])
    let port = try ReservedPort.next()
    let end = try await withSpeaker(
      ["--health-probe-port=\(port)", "--pprof-bind-address=:6060", "--log-level=debug"]
    ) { process in
      for await line in process.outputLines {
        let event = try JSONValue(parsing: line)
        lines.withLock { $0.append(event) }
        if event["msg"] == "configuration applied" { break }
      }
    }
    #expect(end.exitCode == 0)
    let all = lines.withLock { $0 }
    for line in all {
      for key in ["ts", "level", "caller", "msg"] {
        #expect(line[key]?.stringValue?.isEmpty == false, "\(key): \(line)")
      }
      #expect(["debug", "info", "warn", "error"].contains(line["level"]?.stringValue), "\(line)")
    }
    let profiling = all.filter { $0["msg"]?.stringValue?.contains("pprof") == true }
    #expect(profiling.map { $0["level"] } == ["warn"])
    #expect(profiling.first?["address"] == ":6060")
  }

  @Test(.enabled(if: canOpenPacketSockets, "\(TestEnvironment.skipReason)"))
  func `The health probe server listens only on loopback`() async throws {
    let port = try ReservedPort.next()
    let end = try await withSpeaker(["--health-probe-port=\(port)"]) { process in
      try await process.waitForLine("configuration applied")
      // The probe endpoint starts concurrently with loading the configuration.
      try await pollUntil("the server listens") { try !Self.listeningAddresses(on: port).isEmpty }
      #expect(try Self.listeningAddresses(on: port) == ["0100007F"])
    }
    #expect(end.exitCode == 0)
  }
}

extension SpeakerCommandTests {
  /// Returns the local addresses of the sockets that listen on a TCP port, in the notation of `/proc/net/tcp` and
  /// `/proc/net/tcp6`.
  private static func listeningAddresses(on port: Int) throws -> [String] {
    let suffix = ":" + String(format: "%04X", port)
    return try ["/proc/net/tcp", "/proc/net/tcp6"].flatMap { file in
      try String(contentsOfFile: file, encoding: .utf8).split(separator: "\n").compactMap { line in
        let fields = line.split(separator: " ")
        // State 0A: listening.
        guard fields.count > 3, fields[3] == "0A", fields[1].hasSuffix(suffix) else { return nil }
        return String(fields[1].dropLast(suffix.count))
      }
    }
  }
}
