internal import ErrorText
internal import KubernetesAPI
internal import KubernetesYAML

/// The contents of a kubeconfig file (`v1`, kind `Config`).
struct Kubeconfig: Decodable, Sendable {
  var currentContext: String?
  var contexts: [NamedEntry<Context>]?
  var clusters: [NamedEntry<Cluster>]?
  var users: [NamedEntry<User>]?

  enum CodingKeys: String, CodingKey {
    case currentContext = "current-context"
    case contexts, clusters, users
  }

  /// An entry in `contexts`, `clusters`, `users` or `extensions`. The key of its value is the singular of that name.
  struct NamedEntry<Value: Decodable & Sendable>: Decodable, Sendable {
    var name: String
    var value: Value?
  }

  enum EntryKeys: String, CodingKey, CaseIterable { case name, context, cluster, user, `extension` }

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
    var disableCompression: Bool?
    var extensions: [NamedEntry<JSONValue>]?

    enum CodingKeys: String, CodingKey {
      case server, extensions
      case certificateAuthority = "certificate-authority"
      case certificateAuthorityData = "certificate-authority-data"
      case insecureSkipTLSVerify = "insecure-skip-tls-verify"
      case tlsServerName = "tls-server-name"
      case proxyURL = "proxy-url"
      case disableCompression = "disable-compression"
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
    var password: String?
    var authProvider: AuthProvider?
    var exec: Exec?
    var impersonatedUser: String?
    var impersonatedUID: String?
    var impersonatedGroups: [String]?
    var impersonatedExtra: [String: [String]]?

    enum CodingKeys: String, CodingKey {
      case token, tokenFile, username, password, exec
      case clientCertificate = "client-certificate"
      case clientCertificateData = "client-certificate-data"
      case clientKey = "client-key"
      case clientKeyData = "client-key-data"
      case authProvider = "auth-provider"
      case impersonatedUser = "as"
      case impersonatedUID = "as-uid"
      case impersonatedGroups = "as-groups"
      case impersonatedExtra = "as-user-extra"
    }
  }

  struct AuthProvider: Decodable, Sendable {
    var name: String
    var config: JSONValue?
  }

  struct Exec: Decodable, Sendable {
    var apiVersion: String?
    var command: String
    var args: [String]?
    var env: [Variable]?
    var installHint: String?
    var provideClusterInfo: Bool?
    var interactiveMode: String?

    struct Variable: Decodable, Sendable {
      var name: String
      var value: String?
    }
  }

  init() {}

  /// Parses a kubeconfig file. `path` is used in error messages and to resolve relative paths.
  init(parsing bytes: [UInt8], path: String) throws(ClientConfigurationError) {
    do {
      self = try JSONValue.documents(in: bytes).first?.decode(Kubeconfig.self) ?? Kubeconfig()
    } catch {
      throw .malformed(path: path, reason: error.plainText)
    }
    resolvePaths(against: path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ".")
  }

  /// Reads the file at `path`, or else the files in `KUBECONFIG`, or else `~/.kube/config`.
  init(path: String?, environment: [String: String]) throws(ClientConfigurationError) {
    if let path = path.nonEmpty {
      self = try Kubeconfig(parsing: readFile(path), path: path)
      return
    }
    var paths = (environment["KUBECONFIG"] ?? "").split(separator: ":").map(String.init)
    if paths.isEmpty { paths = ["\(environment["HOME"] ?? "")/.kube/config"] }
    let present = paths.filter(fileExists)
    guard !present.isEmpty else { throw .notFound(searched: paths) }
    self = Kubeconfig()
    for path in present { merge(try Kubeconfig(parsing: readFile(path), path: path)) }
  }

  private mutating func resolvePaths(against directory: String) {
    func resolved(_ path: String) -> String {
      path.isEmpty || path.hasPrefix("/") ? path : "\(directory)/\(path)"
    }
    for (index, entry) in (clusters ?? []).enumerated() {
      clusters?[index].value?.certificateAuthority = entry.value?.certificateAuthority.map(resolved)
    }
    for (index, entry) in (users ?? []).enumerated() {
      guard var user = entry.value else { continue }
      user.tokenFile = user.tokenFile.map(resolved)
      user.clientCertificate = user.clientCertificate.map(resolved)
      user.clientKey = user.clientKey.map(resolved)
      // A command without a slash is looked up in PATH.
      if let command = user.exec?.command, command.contains("/") {
        user.exec?.command = resolved(command)
      }
      users?[index].value = user
    }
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

extension Kubeconfig.NamedEntry {
  init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: Kubeconfig.EntryKeys.self)
    name = try container.decodeIfPresent(String.self, forKey: .name) ?? ""
    let key = Kubeconfig.EntryKeys.allCases.first { $0 != .name && container.contains($0) }
    value = try key.flatMap { try container.decodeIfPresent(Value.self, forKey: $0) }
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
    try Kubeconfig(path: path, environment: environment)
      .configuration(overrides: KubeconfigOverrides(context: context))
  }

  /// Loads the configuration of one context from kubeconfig text. Relative paths are resolved against the working
  /// directory.
  package static func kubeconfig(
    text: String, context: String? = nil
  ) throws(ClientConfigurationError) -> ClientConfiguration {
    try Kubeconfig(parsing: Array(text.utf8), path: "kubeconfig")
      .configuration(overrides: KubeconfigOverrides(context: context))
  }
}
