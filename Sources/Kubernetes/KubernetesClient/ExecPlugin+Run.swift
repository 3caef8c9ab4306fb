internal import KubernetesAPI
internal import Subprocess

#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

/// The `status` of the `ExecCredential` that an exec plugin prints.
struct ExecCredential: Sendable {
  var token: SecretBytes?
  var clientCertificate: SecretBytes?
  var clientKey: SecretBytes?
  /// The expiration time, or `nil` if the credential is valid until the server rejects it.
  var expiration: Timestamp?
}

typealias ExecPluginRunner =
  @Sendable (ExecPlugin, ClientConfiguration) async throws -> ExecCredential

extension ExecPlugin {
  /// The maximum size of a plugin's output, in bytes. Larger output is treated as a failure.
  private static let maximumOutputSize = 1024 * 1024

  /// Runs the plugin and parses its output.
  ///
  /// Standard error carries sign-in instructions, so a user sees it. An unattended process discards it, because it may
  /// contain secrets that must not be logged.
  @Sendable
  static func run(
    _ plugin: ExecPlugin, for configuration: ClientConfiguration
  ) async throws -> ExecCredential {
    let hasTerminal = configuration.isAttended && isatty(STDIN_FILENO) == 1
    guard hasTerminal || plugin.interactiveMode != .always else {
      throw plugin.credentialsError(
        "interactiveMode is Always, but standard input is not a terminal")
    }
    let isInteractive = hasTerminal && plugin.interactiveMode != .never
    let info = try plugin.execInfo(for: configuration, isInteractive: isInteractive)
    if isInteractive {
      return try await plugin.run(info, input: .currentStandardInput, error: .currentStandardError)
    }
    if configuration.isAttended {
      return try await plugin.run(info, input: .none, error: .currentStandardError)
    }
    return try await plugin.run(info, input: .none, error: .discarded)
  }

  private func run(
    _ info: JSONValue, input: some InputProtocol, error errorOutput: some ErrorOutputProtocol
  ) async throws -> ExecCredential {
    var variables: [Environment.Key: String?] = [:]
    for (name, value) in environment {
      variables[Environment.Key(stringLiteral: name)] = value
    }
    variables["KUBERNETES_EXEC_INFO"] = info.jsonText
    do {
      let result = try await Subprocess.run(
        // env(1) accepts either a path or a command name to look up in PATH. It exits with 127 if the command is not found.
        .name("env"), arguments: Arguments([command] + arguments),
        environment: .inherit.updating(variables), input: input,
        output: .string(limit: Self.maximumOutputSize), error: errorOutput)
      switch result.terminationStatus {
      case .exited(0): return try parse(result.standardOutput)
      case .exited(126): throw credentialsError("the command is not executable")
      case .exited(127):
        throw credentialsError("command not found" + (installHint.map { "\n\($0)" } ?? ""))
      case .exited(let code): throw credentialsError("exited with status \(code)")
      case .signaled(let signal): throw credentialsError("terminated by signal \(signal)")
      }
    } catch let error as SubprocessError {
      throw credentialsError("failed to start: \(error)")
    }
  }

  private func credentialsError(_ reason: String) -> KubernetesError {
    KubernetesError(.credentials, detail: "exec plugin \(command): \(reason)")
  }

  /// Returns the `ExecCredential` that is passed to the plugin as input.
  private func execInfo(
    for configuration: ClientConfiguration, isInteractive: Bool
  ) throws -> JSONValue {
    var spec: JSONValue = ["interactive": .bool(isInteractive)]
    if providesClusterInfo {
      var cluster: JSONValue = ["server": .string(configuration.server)]
      if let authority = configuration.tls.certificateAuthority {
        cluster["certificate-authority-data"] = .string(encodeBase64(try authority.read()))
      }
      if let name = configuration.tls.serverName { cluster["tls-server-name"] = .string(name) }
      if configuration.tls.insecureSkipVerify { cluster["insecure-skip-tls-verify"] = true }
      if !configuration.allowsCompression { cluster["disable-compression"] = true }
      if let proxyURL { cluster["proxy-url"] = .string(proxyURL.text) }
      if let clusterExtension { cluster["config"] = clusterExtension }
      spec["cluster"] = cluster
    }
    return ["apiVersion": .string(apiVersion), "kind": "ExecCredential", "spec": spec]
  }

  func parse(_ output: String) throws -> ExecCredential {
    // The output contains credentials, so errors must not quote any part of it.
    guard let value = try? JSONValue(parsing: output) else {
      throw credentialsError("the output is not valid JSON")
    }
    guard value["kind"]?.stringValue == "ExecCredential",
      value["apiVersion"]?.stringValue == apiVersion
    else {
      throw credentialsError("the output is not an ExecCredential with apiVersion \(apiVersion)")
    }
    let status = value["status"]
    func secret(_ field: String) -> SecretBytes? {
      (status?[field]?.stringValue).nonEmpty.map { SecretBytes($0) }
    }
    let credential = ExecCredential(
      token: secret("token"), clientCertificate: secret("clientCertificateData"),
      clientKey: secret("clientKeyData"),
      expiration: status?["expirationTimestamp"]?.stringValue.flatMap { Timestamp($0) })
    if (credential.clientCertificate == nil) != (credential.clientKey == nil) {
      throw credentialsError("the output must contain both a client certificate and its key")
    }
    if credential.token == nil, credential.clientCertificate == nil {
      throw credentialsError("the output contains neither a token nor a certificate")
    }
    return credential
  }
}
