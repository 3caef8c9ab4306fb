internal import KubernetesAPI

/// The address of an API server and the credentials for it. Create one with ``inCluster(environment:root:)``,
/// ``kubeconfig(path:context:environment:)`` or ``automatic(kubeconfig:environment:)``.
package struct ClientConfiguration: Sendable {
  /// The server URL, such as `https://10.96.0.1:443`. It may include a path but has no trailing slash.
  package var server: String
  /// The namespace of the kubeconfig context or the Pod, or `default` if none is specified.
  package var namespace: String
  package var tls: TLS
  package var credentials: Credentials
  /// Whether a user runs this process. If so, an exec plugin can use the terminal, and request timeouts do not include
  /// the time that the user takes to sign in.
  package var isAttended = false
  /// The request timeout that the user specified, or `nil` to use the defaults.
  package var requestTimeout: Duration?
  var impersonationHeaders: [(String, String)] = []
  var proxy: ProxyServer?
  var allowsCompression = true

  /// The server URL and any proxy, for error messages.
  package var destination: String { proxy.map { "\(server) (through proxy \($0))" } ?? server }

  var usesTLS: Bool { server.hasPrefix("https:") }

  package struct TLS: Sendable, Hashable {
    /// The CA bundle used to verify the server's certificate, or `nil` to use the system trust store.
    package var certificateAuthority: Source?
    /// Whether to accept any server certificate. Use this only for development.
    package var insecureSkipVerify: Bool
    /// The name to use for SNI and certificate verification, if it differs from the server's host.
    package var serverName: String?
    /// The CA files that extend the system trust store. Unusable files are skipped.
    var additionalSystemRoots: [String] = []

    package init(
      certificateAuthority: Source? = nil, insecureSkipVerify: Bool = false,
      serverName: String? = nil
    ) {
      self.certificateAuthority = certificateAuthority
      self.insecureSkipVerify = insecureSkipVerify
      self.serverName = serverName
    }
  }

  /// The source of PEM data: inline bytes, or a file that is reloaded periodically.
  package enum Source: Sendable, Hashable {
    case data(SecretBytes)
    case file(String)
  }

  package enum Credentials: Sendable, Hashable {
    case none
    case token(SecretBytes)
    /// A bearer token in a file, which may be rotated.
    case tokenFile(String)
    /// HTTP basic authentication (RFC 7617), which only proxies in front of an API server accept.
    case basic(username: String, password: SecretBytes)
    /// A client certificate, optionally combined with a bearer token.
    indirect case clientCertificate(certificate: Source, key: Source, token: Credentials = .none)
    case exec(ExecPlugin)
  }

  package init(
    server: String, namespace: String = "default", tls: TLS = TLS(),
    credentials: Credentials = .none
  ) {
    self.server = server
    self.namespace = namespace
    self.tls = tls
    self.credentials = credentials
  }
}

/// A failure to load a usable client configuration.
package enum ClientConfigurationError: Error, Sendable, Hashable {
  /// No kubeconfig was found, and the process is not running in a Pod.
  case notFound(searched: [String])
  case unreadable(path: String, reason: String)
  /// The file is not valid YAML or does not match the kubeconfig schema.
  case malformed(path: String, reason: String)
  case missingContext(name: String)
  case missingCluster(name: String)
  case missingUser(name: String)
  /// The kubeconfig uses a valid setting that this client does not support, such as a removed auth provider.
  case unsupported(field: String, fix: String)
  case invalidProxy(source: String, reason: String)
  case expiredIDToken
  case notInCluster(missing: String)
}

extension ClientConfigurationError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .notFound(let searched):
      "no Kubernetes configuration found (searched \(searched.joined(separator: ", ")))"
    case .unreadable(let path, let reason): "cannot read \(path): \(reason)"
    case .malformed(let path, let reason): "invalid kubeconfig (\(path)): \(reason)"
    case .missingContext(let name):
      name.isEmpty
        ? "the kubeconfig has no current-context: specify a context"
        : "the kubeconfig has no context \"\(name)\""
    case .missingCluster(let name): "the kubeconfig has no cluster \"\(name)\""
    case .missingUser(let name): "the kubeconfig has no user \"\(name)\""
    case .unsupported(let field, let fix):
      "the kubeconfig uses \(field), which is not supported: \(fix)"
    case .invalidProxy(let source, let reason): "cannot use the proxy in \(source): \(reason)"
    case .expiredIDToken:
      "the kubeconfig's OIDC id-token is missing or has expired: run \"kubectl version\" to refresh it"
    case .notInCluster(let missing): "not running in a Pod: \(missing) is missing"
    }
  }
}

/// A credential plugin: an executable that prints a `client.authentication.k8s.io/v1` `ExecCredential`.
package struct ExecPlugin: Sendable, Hashable {
  package var apiVersion = "client.authentication.k8s.io/v1"
  package var command: String
  package var arguments: [String] = []
  /// Additional environment variables for the plugin.
  package var environment: [String: String] = [:]
  package var installHint: String?
  /// Whether the server URL and CA are passed to the plugin in `KUBERNETES_EXEC_INFO`.
  package var providesClusterInfo = false
  var interactiveMode = InteractiveMode.ifAvailable
  /// The cluster's `client.authentication.k8s.io/exec` extension, which is part of the cluster information.
  var clusterExtension: JSONValue?
  /// The cluster's `proxy-url`, which is part of the cluster information and may contain a password.
  var proxyURL: SecretBytes?

  /// The plugin's need for standard input.
  enum InteractiveMode: String, Sendable {
    case never = "Never"
    case ifAvailable = "IfAvailable"
    case always = "Always"
  }
}
