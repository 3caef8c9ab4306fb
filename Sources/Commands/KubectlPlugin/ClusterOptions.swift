package import ArgumentParser
import ClusterAccess
import ClusterModel
import Diagnosis
import ErrorText
import KubernetesAPI
import KubernetesClient
import Reports

/// The options that select the cluster and MetalLB's namespace.
///
/// Only the most common of kubectl's connection flags appear in the default help. They are not a nested option group,
/// because each level of nesting makes ArgumentParser's validation in debug builds four times slower.
package struct ClusterOptions: ParsableArguments {
  @Option(
    name: .customLong("metallb-namespace"),
    help: ArgumentHelp(
      "Namespace in which MetalLB is installed. Defaults to $METALLB_NAMESPACE, or is detected automatically.",
      valueName: "namespace"))
  package var metalLBNamespace: String?

  @Option(help: ArgumentHelp("Name of the kubeconfig context to use.", valueName: "name"))
  var context: String?

  @Option(help: ArgumentHelp("Path to the kubeconfig file to use.", valueName: "file"))
  var kubeconfig: String?

  @Option(
    name: .customLong("as"),
    help: ArgumentHelp(
      "User or ServiceAccount to impersonate. To list the other connection options, which are the same as in kubectl, use --help-hidden.",
      valueName: "user"))
  var impersonatedUser: String?

  @Option(
    name: .customLong("as-group"), help: hidden("Group to impersonate. Can be repeated.", "group"))
  var impersonatedGroups: [String] = []

  @Option(name: .customLong("as-uid"), help: hidden("UID to impersonate.", "uid"))
  var impersonatedUID: String?

  @Option(help: hidden("Name of the kubeconfig cluster to use.", "name"))
  var cluster: String?

  @Option(help: hidden("Name of the kubeconfig user to use.", "name"))
  var user: String?

  @Option(name: .shortAndLong, help: hidden("URL of the API server.", "url"))
  var server: String?

  @Option(help: hidden("CA bundle that verifies the API server.", "file"))
  var certificateAuthority: String?

  @Option(help: hidden("Name to verify in the API server's certificate.", "name"))
  var tlsServerName: String?

  @Option(help: hidden("Client certificate for TLS.", "file"))
  var clientCertificate: String?

  @Option(help: hidden("Private key of the client certificate.", "file"))
  var clientKey: String?

  @Option(help: hidden("Bearer token for the API server.", "token"))
  var token: String?

  @Option(help: hidden("User name for basic authentication.", "name"))
  var username: String?

  @Option(help: hidden("Password for basic authentication.", "password"))
  var password: String?

  @Option(
    help: hidden("Timeout for each API request, such as 30s. 0 disables the timeout.", "duration"))
  var requestTimeout: WaitDuration?

  @Flag(
    name: .customLong("insecure-skip-tls-verify"),
    help: hidden("Do not verify the API server's certificate."))
  var insecureSkipTLSVerify = false

  package init() {}

  /// The MetalLB namespace that the user specified, as an option or in the environment.
  var specifiedNamespace: String? {
    [metalLBNamespace, processEnvironment()["METALLB_NAMESPACE"]].compactMap(\.self)
      .first { !$0.isEmpty }
  }

  var commandBuilder: CommandBuilder {
    CommandBuilder(
      invokedAs: CommandLine.arguments.first ?? "metallb", clusterOptions: connectionArguments,
      metalLBNamespace: metalLBNamespace)
  }

  /// Creates a client and signs in. Call this before showing progress, because a credential plugin may prompt the user.
  func makeClient(_ commandName: String) async throws -> APIClient {
    let client = APIClient(
      configuration: try configuration(), userAgent: "metallb-\(commandName)")
    try await client.signIn()
    return client
  }

  /// Runs `body`. If it throws, prints the error and exits with status 1.
  func exitingOnError<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      return try await body()
    } catch {
      writeError(error, message: await errorMessage(for: error))
      throw ExitCode.failure
    }
  }

  /// Describes an error. If the server does not respond, the text starts with the server's address, because a wrong
  /// address is the most likely cause.
  private func errorMessage(for error: any Error) async -> String {
    guard let failure = error as? KubernetesError,
      [.connection, .timeout].contains(failure.failure),
      let configuration = try? configuration()
    else { return error.plainText }
    let stall = failure.isTimeout ? await ConnectionProbe(configuration)?.describeStall() : nil
    return "\(configuration.destination): \(error.plainText)" + (stall.map { " (\($0))" } ?? "")
  }

  /// Returns the MetalLB namespace that the user specified. Falls back to detecting the namespace in the cluster.
  func resolveNamespace(_ client: APIClient) async throws -> String {
    if let specifiedNamespace { return specifiedNamespace }
    let location = try await MetalLBLocation(named: nil, reader: ClusterReader(client: client))
    // Fail instead of guessing, because the wrong namespace would look like an installation without any objects.
    if let doubt = location.doubt { throw doubt }
    return location.namespace
  }

  func makeInspector(
    commandName: String, sendsProbes: Bool = true
  ) async throws -> Inspector {
    Inspector(
      client: try await makeClient(commandName), commands: commandBuilder, sendsProbes: sendsProbes,
      metalLBNamespace: specifiedNamespace)
  }
}

private func hidden(_ text: String, _ valueName: String? = nil) -> ArgumentHelp {
  ArgumentHelp(text, valueName: valueName, visibility: .hidden)
}

/// The output format.
package enum OutputFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
  case table, wide, json, yaml

  static var help: ArgumentHelp { ArgumentHelp("Output format.", valueName: "format") }

  /// Returns a report in this format, with a trailing newline.
  func render(text: TerminalText, json: JSONValue) throws -> String {
    switch self {
    case .table, .wide: text.description
    case .json: json.escapedJSON + "\n"
    case .yaml: try json.escapedYAML()
    }
  }
}

/// The common options of `status`, `explain` and `peers`, in addition to ``ClusterOptions``.
struct InspectionOptions: ParsableArguments {
  @Option(name: .shortAndLong, help: OutputFormat.help)
  var output = OutputFormat.table

  @Flag(help: "Only read from the Kubernetes API. Do not query speakers or send network probes.")
  var noProbe = false

  @Option(
    help: ArgumentHelp(
      "Repeat the check every second until it passes or the timeout expires, for example 30s or 2m. Without a value, the timeout is \(WaitDuration.defaultArgument).",
      valueName: "duration"))
  var wait: WaitDuration?

  @Flag(name: .shortAndLong, help: "Watch for changes and update the output.")
  var watch = false

  func validate() throws {
    guard wait == nil || !watch else {
      throw ValidationError("--wait and --watch cannot be used together.")
    }
  }

  /// - Throws: `ExitCode` if no cluster connection is configured.
  func makeInspector(_ cluster: ClusterOptions, commandName: String) async throws -> Inspector {
    do {
      return try await cluster.makeInspector(commandName: commandName, sendsProbes: !noProbe)
    } catch {
      writeError(error)
      throw ExitCode(InspectionResult.unclear.exitStatus)
    }
  }
}

/// A duration such as `30s` or `2m`, or a number of seconds.
struct WaitDuration: ExpressibleByArgument, Sendable {
  /// The timeout of `--wait` without a value.
  static let defaultArgument = "5m"

  var duration: Duration

  init?(argument: String) {
    if let seconds = Int64(argument), seconds >= 0 {
      duration = .seconds(seconds)
    } else if let duration = Duration(goDuration: argument), duration >= .zero {
      self.duration = duration
    } else {
      return nil
    }
  }
}

/// The kubectl-style options that filter Services by namespace.
struct ServiceScope: ParsableArguments {
  @Option(
    name: .shortAndLong,
    help: "Namespace of the Services. Defaults to the namespace of the current context.")
  var namespace: String?

  @Flag(name: [.customShort("A"), .long], help: "Include Services in all namespaces.")
  var allNamespaces = false
}
