internal import ErrorText
internal import KubernetesAPI
internal import KubernetesYAML

/// The subset of the kubeconfig format (`v1`, kind `Config`) that this client supports.
struct Kubeconfig: Decodable, Sendable {
  var currentContext: String?
  var contexts: [NamedEntry<Context>]?
  var clusters: [NamedEntry<Cluster>]?
  var users: [NamedEntry<User>]?

  enum CodingKeys: String, CodingKey {
    case currentContext = "current-context"
    case contexts, clusters, users
  }

  /// An entry in `contexts`, `clusters` or `users`. Its value is stored under the key `context`, `cluster` or `user`.
  struct NamedEntry<Value: Decodable & Sendable>: Decodable, Sendable {
    var name: String
    var value: Value?
    /// The directory of the file that defines the entry. Relative paths are resolved against it.
    var directory = ""

    init(from decoder: any Decoder) throws {
      let container = try decoder.container(keyedBy: EntryKeys.self)
      name = try container.decode(String.self, forKey: .name)
      let key = EntryKeys.allCases.first { $0 != .name && container.contains($0) }
      value = try key.flatMap { try container.decodeIfPresent(Value.self, forKey: $0) }
    }
  }

  enum EntryKeys: String, CodingKey, CaseIterable { case name, context, cluster, user }

  struct Context: Decodable, Sendable {
    var cluster: String?
    var user: String?
    var namespace: String?
  }

  struct Cluster: Decodable, Sendable {
    var server: String?
    var certificateAuthority: String?
    var certificateAuthorityData: String?
    var insecureSkipTLSVerify: Bool?
    var tlsServerName: String?
    var proxyURL: String?

    enum CodingKeys: String, CodingKey {
      case server
      case certificateAuthority = "certificate-authority"
      case certificateAuthorityData = "certificate-authority-data"
      case insecureSkipTLSVerify = "insecure-skip-tls-verify"
      case tlsServerName = "tls-server-name"
      case proxyURL = "proxy-url"
    }
  }

  struct User: Decodable, Sendable {
    var token: String?
    var tokenFile: String?
    var clientCertificate: String?
    var clientCertificateData: String?
    var clientKey: String?
    var clientKeyData: String?
    var username: String?
    var authProvider: JSONValue?
    var exec: Exec?

    enum CodingKeys: String, CodingKey {
      case token, tokenFile, username, exec
      case clientCertificate = "client-certificate"
      case clientCertificateData = "client-certificate-data"
      case clientKey = "client-key"
      case clientKeyData = "client-key-data"
      case authProvider = "auth-provider"
    }
  }

  struct Exec: Decodable, Sendable {
    var apiVersion: String?
    var command: String
    var args: [String]?
    var env: [Variable]?
    var installHint: String?
    var provideClusterInfo: Bool?
    /// `Never`, `IfAvailable` or `Always`.
    var interactiveMode: String?

    struct Variable: Decodable, Sendable {
      var name: String
      var value: String
    }
  }

  init() {}

  /// Parses a kubeconfig file. `path` is used in error messages and to resolve relative paths.
  init(parsing bytes: [UInt8], path: String) throws(ClientConfigurationError) {
    do {
      let documents = try JSONValue.documents(yaml: String(decoding: bytes, as: UTF8.self))
      self = try documents.first?.decode(Kubeconfig.self) ?? Kubeconfig()
    } catch {
      throw .malformed(path: path, reason: error.plainText)
    }
    let directory = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    for index in (clusters ?? []).indices { clusters?[index].directory = directory }
    for index in (users ?? []).indices { users?[index].directory = directory }
  }

  /// Merges another file as kubectl does: the first definition of each entry wins, because lookups return the first
  /// match.
  mutating func merge(_ other: Kubeconfig) {
    if (currentContext ?? "").isEmpty { currentContext = other.currentContext }
    contexts = (contexts ?? []) + (other.contexts ?? [])
    clusters = (clusters ?? []) + (other.clusters ?? [])
    users = (users ?? []) + (other.users ?? [])
  }
}

extension ClientConfiguration {
  /// Loads the configuration of one kubeconfig context.
  ///
  /// - Parameters:
  ///   - path: The kubeconfig file. If `nil`, the colon-separated files in `KUBECONFIG` are merged, skipping missing
  ///     files. If that variable is unset, `~/.kube/config` is used.
  ///   - context: The context name, or `nil` for the current context.
  package static func kubeconfig(
    path: String? = nil, context: String? = nil,
    environment: [String: String] = processEnvironment()
  ) throws(ClientConfigurationError) -> ClientConfiguration {
    var merged = Kubeconfig()
    if let path, !path.isEmpty {
      merged = try Kubeconfig(parsing: readFile(path), path: path)
    } else {
      var paths = (environment["KUBECONFIG"] ?? "").split(separator: ":").map(String.init)
      if paths.isEmpty { paths = ["\(environment["HOME"] ?? "")/.kube/config"] }
      let present = paths.filter(fileExists)
      guard !present.isEmpty else { throw .notFound(searched: paths) }
      for path in present { merged.merge(try Kubeconfig(parsing: readFile(path), path: path)) }
    }
    return try merged.configuration(context: context)
  }

  /// Loads the configuration of one context from kubeconfig text. Relative paths are resolved against the working
  /// directory.
  package static func kubeconfig(
    text: String, context: String? = nil
  ) throws(ClientConfigurationError) -> ClientConfiguration {
    try Kubeconfig(parsing: Array(text.utf8), path: "kubeconfig").configuration(context: context)
  }
}

extension Kubeconfig {
  func configuration(context name: String?) throws(ClientConfigurationError) -> ClientConfiguration
  {
    let contextName = name ?? currentContext ?? ""
    guard let context = contexts?.first(where: { $0.name == contextName })?.value else {
      throw .missingContext(name: contextName)
    }
    guard let named = clusters?.first(where: { $0.name == context.cluster }),
      let cluster = named.value
    else { throw .missingCluster(name: context.cluster ?? "") }
    guard let server = cluster.server, !server.isEmpty else {
      throw .malformed(path: "cluster \"\(named.name)\"", reason: "no server is specified")
    }
    guard (cluster.proxyURL ?? "").isEmpty else {
      throw .unsupported(
        field: "proxy-url", fix: "remove the field and connect to the API server directly")
    }
    return ClientConfiguration(
      server: server.hasSuffix("/") ? String(server.dropLast()) : server,
      namespace: context.namespace.flatMap { $0.isEmpty ? nil : $0 } ?? "default",
      tls: .init(
        certificateAuthority: try Self.pemSource(
          data: cluster.certificateAuthorityData, file: cluster.certificateAuthority,
          directory: named.directory, field: "certificate-authority-data"),
        insecureSkipVerify: cluster.insecureSkipTLSVerify ?? false,
        serverName: cluster.tlsServerName.flatMap { $0.isEmpty ? nil : $0 }),
      credentials: try credentials(user: context.user ?? ""))
  }

  private func credentials(user name: String) throws(ClientConfigurationError)
    -> ClientConfiguration.Credentials
  {
    if name.isEmpty { return .none }
    guard let named = users?.first(where: { $0.name == name }) else {
      throw .missingUser(name: name)
    }
    guard let user = named.value else { return .none }
    if !(user.username ?? "").isEmpty {
      throw .unsupported(
        field: "basic authentication (username and password)",
        fix: "use a token or a client certificate")
    }
    if user.authProvider != nil {
      throw .unsupported(
        field: "auth-provider", fix: "use an exec plugin instead")
    }
    var token = ClientConfiguration.Credentials.none
    if let exec = user.exec {
      token = .exec(try Self.execPlugin(from: exec, directory: named.directory))
    } else if let file = user.tokenFile, !file.isEmpty {
      token = .tokenFile(Self.absolutePath(file, directory: named.directory))
    } else if let text = user.token, !text.isEmpty {
      token = .token(SecretBytes(text))
    }
    let certificate = try Self.pemSource(
      data: user.clientCertificateData, file: user.clientCertificate, directory: named.directory,
      field: "client-certificate-data")
    let key = try Self.pemSource(
      data: user.clientKeyData, file: user.clientKey, directory: named.directory,
      field: "client-key-data"
    )
    switch (certificate, key) {
    case (nil, nil): return token
    case (let certificate?, let key?):
      return .clientCertificate(certificate: certificate, key: key, token: token)
    case (nil, _), (_, nil):
      throw .malformed(
        path: "user \"\(name)\"", reason: "client-certificate and client-key must be set together")
    }
  }

  private static func execPlugin(
    from exec: Exec, directory: String
  ) throws(ClientConfigurationError) -> ExecPlugin {
    let version = exec.apiVersion ?? ""
    guard
      version == "client.authentication.k8s.io/v1"
        || version == "client.authentication.k8s.io/v1beta1"
    else {
      throw .unsupported(
        field: "exec apiVersion \"\(version)\"", fix: "use client.authentication.k8s.io/v1")
    }
    if exec.interactiveMode == "Always" {
      throw .unsupported(
        field: "an interactive exec plugin",
        fix: "use a plugin with interactiveMode IfAvailable or Never")
    }
    // A command that contains a slash is a path relative to the kubeconfig. Any other command is looked up in PATH.
    return ExecPlugin(
      apiVersion: version,
      command: exec.command.contains("/")
        ? absolutePath(exec.command, directory: directory) : exec.command,
      arguments: exec.args ?? [],
      environment: Dictionary(
        (exec.env ?? []).map { ($0.name, $0.value) }, uniquingKeysWith: { _, last in last }),
      installHint: exec.installHint, providesClusterInfo: exec.provideClusterInfo ?? false)
  }

  private static func pemSource(
    data: String?, file: String?, directory: String, field: String
  ) throws(ClientConfigurationError) -> ClientConfiguration.Source? {
    if let data, !data.isEmpty {
      guard let bytes = decodeBase64(data) else {
        throw .malformed(path: field, reason: "the value is not valid base64")
      }
      return .data(SecretBytes(bytes))
    }
    return file.flatMap { $0.isEmpty ? nil : .file(absolutePath($0, directory: directory)) }
  }

  private static func absolutePath(_ path: String, directory: String) -> String {
    path.hasPrefix("/") ? path : "\(directory)/\(path)"
  }
}
