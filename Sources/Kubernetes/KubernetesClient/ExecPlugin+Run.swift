internal import KubernetesAPI
internal import Subprocess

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

  /// Runs the plugin and parses its output. Standard error is discarded because it may contain secrets.
  @Sendable
  static func run(
    _ plugin: ExecPlugin, for configuration: ClientConfiguration
  ) async throws -> ExecCredential {
    var variables: [Environment.Key: String?] = [:]
    for (name, value) in plugin.environment {
      variables[Environment.Key(stringLiteral: name)] = value
    }
    variables["KUBERNETES_EXEC_INFO"] = try plugin.execInfo(for: configuration).jsonText
    do {
      let result = try await Subprocess.run(
        // env(1) accepts either a path or a command name to look up in PATH. It exits with 127 if the command is not found.
        .name("env"), arguments: Arguments([plugin.command] + plugin.arguments),
        environment: .inherit.updating(variables),
        output: .string(limit: maximumOutputSize), error: .discarded)
      switch result.terminationStatus {
      case .exited(0): return try plugin.parse(result.standardOutput)
      case .exited(let code): throw plugin.credentialsError("exited with status \(code)")
      case .signaled(let signal): throw plugin.credentialsError("terminated by signal \(signal)")
      }
    } catch let error as SubprocessError {
      throw plugin.credentialsError("failed to start: \(error)")
    }
  }

  func credentialsError(_ reason: String) -> KubernetesError {
    let hint = installHint.map { "\n\($0)" } ?? ""
    return KubernetesError(.credentials, detail: "exec plugin \(command): \(reason)\(hint)")
  }

  /// Returns the `ExecCredential` that is passed to the plugin as input.
  func execInfo(for configuration: ClientConfiguration) throws -> JSONValue {
    var spec: JSONValue = ["interactive": false]
    if providesClusterInfo {
      var cluster: JSONValue = ["server": .string(configuration.server)]
      if let authority = configuration.tls.certificateAuthority {
        cluster["certificate-authority-data"] = .string(encodeBase64(try authority.read()))
      }
      if let name = configuration.tls.serverName { cluster["tls-server-name"] = .string(name) }
      if configuration.tls.insecureSkipVerify { cluster["insecure-skip-tls-verify"] = true }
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
    let credential = ExecCredential(
      token: status?["token"]?.stringValue.map { SecretBytes($0) },
      clientCertificate: status?["clientCertificateData"]?.stringValue.map { SecretBytes($0) },
      clientKey: status?["clientKeyData"]?.stringValue.map { SecretBytes($0) },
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
