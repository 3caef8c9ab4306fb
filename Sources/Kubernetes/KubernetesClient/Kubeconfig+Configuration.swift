internal import KubernetesAPI
internal import Timekeeping

extension Kubeconfig {
  /// Selects a context, a cluster and a user, and applies `overrides` to them.
  func configuration(
    overrides: KubeconfigOverrides, defaultNamespace: String = "default"
  ) throws(ClientConfigurationError) -> ClientConfiguration {
    let context = try selectedContext(overrides)
    let cluster = try selectedCluster(in: context, overrides)
    let user = try selectedUser(in: context, overrides)
    var configuration = ClientConfiguration(
      server: try cluster.serverURL(), namespace: context.namespace.nonEmpty ?? defaultNamespace,
      tls: try cluster.tls(), credentials: try user.credentials(for: cluster))
    configuration.impersonationHeaders = try user.impersonationHeaders()
    configuration.allowsCompression = cluster.disableCompression != true
    if let url = cluster.proxyURL.nonEmpty {
      configuration.proxy = try ProxyServer(url: url, source: "proxy-url")
    }
    return configuration
  }

  private func selectedContext(
    _ overrides: KubeconfigOverrides
  ) throws(ClientConfigurationError) -> Context {
    let name = overrides.context.nonEmpty ?? currentContext ?? ""
    if let context = contexts?.first(where: { $0.name == name })?.value { return context }
    let flagsSelectCluster = overrides.cluster.nonEmpty != nil || overrides.server.nonEmpty != nil
    guard name.isEmpty, flagsSelectCluster else { throw .missingContext(name: name) }
    return Context()
  }

  private func selectedCluster(
    in context: Context, _ overrides: KubeconfigOverrides
  ) throws(ClientConfigurationError) -> Cluster {
    let name = overrides.cluster.nonEmpty ?? context.cluster ?? ""
    let entry = clusters?.first { $0.name == name }
    let isOptional = overrides.cluster.nonEmpty == nil && overrides.server.nonEmpty != nil
    guard entry != nil || isOptional else { throw .missingCluster(name: name) }
    var cluster = entry?.value ?? Cluster()
    overrides.apply(to: &cluster)
    return cluster
  }

  private func selectedUser(
    in context: Context, _ overrides: KubeconfigOverrides
  ) throws(ClientConfigurationError) -> User {
    let name = overrides.user.nonEmpty ?? context.user ?? ""
    let entry = users?.first { $0.name == name }
    let isOptional = name.isEmpty || (overrides.user.nonEmpty == nil && overrides.hasCredentials)
    guard entry != nil || isOptional else { throw .missingUser(name: name) }
    var user = entry?.value ?? User()
    overrides.apply(to: &user)
    return user
  }
}

extension Kubeconfig.Cluster {
  fileprivate func serverURL() throws(ClientConfigurationError) -> String {
    guard let server = server.nonEmpty else {
      throw .malformed(path: "server", reason: "the cluster has no server")
    }
    let url = server.contains("://") ? server : "http://\(server)"
    // The URL appears in error messages and suggested commands.
    let authority = url.split(separator: "/").dropFirst().first ?? ""
    guard !authority.contains("@") else {
      throw .unsupported(field: "credentials in the server URL", fix: "use username and password")
    }
    return url.hasSuffix("/") ? String(url.dropLast()) : url
  }

  fileprivate func tls() throws(ClientConfigurationError) -> ClientConfiguration.TLS {
    let authority = try pemSource(
      data: certificateAuthorityData, file: certificateAuthority,
      field: "certificate-authority-data")
    let skipsVerification = insecureSkipTLSVerify ?? false
    guard authority == nil || !skipsVerification else {
      throw .malformed(
        path: "insecure-skip-tls-verify",
        reason: "the setting cannot be combined with a certificate authority")
    }
    return ClientConfiguration.TLS(
      certificateAuthority: authority, insecureSkipVerify: skipsVerification,
      serverName: tlsServerName.nonEmpty)
  }
}

extension Kubeconfig.User {
  fileprivate func credentials(
    for cluster: Kubeconfig.Cluster
  ) throws(ClientConfigurationError) -> ClientConfiguration.Credentials {
    let header = try headerCredentials()
    let certificate = try pemSource(
      data: clientCertificateData, file: clientCertificate, field: "client-certificate-data")
    let key = try pemSource(data: clientKeyData, file: clientKey, field: "client-key-data")
    switch (certificate, key) {
    case (nil, nil):
      // As in kubectl, a plugin runs only if there are no other credentials.
      guard header == .none, let exec else { return header }
      return .exec(try exec.plugin(for: cluster))
    case (let certificate?, let key?):
      return .clientCertificate(certificate: certificate, key: key, token: header)
    case (nil, _), (_, nil):
      throw .malformed(
        path: "user", reason: "client-certificate and client-key must be set together")
    }
  }

  /// Returns the credentials for the `Authorization` header.
  private func headerCredentials() throws(ClientConfigurationError)
    -> ClientConfiguration.Credentials
  {
    if let username = username.nonEmpty {
      guard token.nonEmpty == nil, tokenFile.nonEmpty == nil else {
        throw .malformed(path: "user", reason: "a token cannot be combined with a username")
      }
      return .basic(username: username, password: SecretBytes(password ?? ""))
    }
    if let path = tokenFile.nonEmpty { return .tokenFile(path) }
    if let token = token.nonEmpty { return .token(SecretBytes(token)) }
    guard let authProvider else { return .none }
    return .token(try authProvider.idToken(at: TimeSource.system.wallClock))
  }

  /// Returns the headers described in https://kubernetes.io/docs/reference/access-authn-authz/user-impersonation/.
  fileprivate func impersonationHeaders() throws(ClientConfigurationError) -> [(String, String)] {
    var headers = (impersonatedGroups ?? []).map { ("Impersonate-Group", $0) }
    if let uid = impersonatedUID.nonEmpty { headers.append(("Impersonate-Uid", uid)) }
    for (key, values) in impersonatedExtra ?? [:] {
      headers += values.map { ("Impersonate-Extra-\(key.percentEncoded)", $0) }
    }
    if let user = impersonatedUser.nonEmpty { return [("Impersonate-User", user)] + headers }
    guard headers.isEmpty else {
      throw .malformed(
        path: "as", reason: "impersonating a group or a UID also requires a user: specify --as")
    }
    return []
  }
}

extension Kubeconfig.AuthProvider {
  /// Returns the token that kubectl stored. Refreshing it is left to kubectl, because that rewrites the kubeconfig.
  fileprivate func idToken(at now: Timestamp) throws(ClientConfigurationError) -> SecretBytes {
    guard name == "oidc" else {
      throw .unsupported(field: "auth-provider \"\(name)\"", fix: "use an exec plugin instead")
    }
    let token = config?["id-token"]?.stringValue ?? ""
    // RFC 7519 §3: the claims are the second part of the token, in base64url without padding.
    let payload = token.split(separator: ".").dropFirst().first ?? ""
    let padding = String(repeating: "=", count: (4 - payload.count % 4) % 4)
    let base64 = String(payload).replacing("-", with: "+").replacing("_", with: "/") + padding
    let claims = decodeBase64(base64).flatMap { try? JSONValue(parsing: $0) }
    guard let expiry = claims?["exp"]?.integerValue, expiry > now.microseconds / 1_000_000 else {
      throw .expiredIDToken
    }
    return SecretBytes(token)
  }
}

extension Kubeconfig.Exec {
  fileprivate func plugin(
    for cluster: Kubeconfig.Cluster
  ) throws(ClientConfigurationError) -> ExecPlugin {
    let version = apiVersion ?? ""
    let group = "client.authentication.k8s.io"
    guard ["\(group)/v1", "\(group)/v1beta1"].contains(version) else {
      throw .unsupported(field: "exec apiVersion \"\(version)\"", fix: "use \(group)/v1")
    }
    guard let mode = ExecPlugin.InteractiveMode(rawValue: interactiveMode.nonEmpty ?? "IfAvailable")
    else {
      throw .malformed(
        path: "interactiveMode", reason: "the value must be Never, IfAvailable or Always")
    }
    return ExecPlugin(
      apiVersion: version, command: command, arguments: args ?? [],
      environment: Dictionary(
        (env ?? []).map { ($0.name, $0.value ?? "") }, uniquingKeysWith: { _, last in last }),
      installHint: installHint, providesClusterInfo: provideClusterInfo ?? false,
      interactiveMode: mode,
      clusterExtension: cluster.extensions?.first { $0.name == "\(group)/exec" }?.value,
      proxyURL: cluster.proxyURL.nonEmpty.map { SecretBytes($0) })
  }
}

private func pemSource(
  data: String?, file: String?, field: String
) throws(ClientConfigurationError) -> ClientConfiguration.Source? {
  guard let data = data.nonEmpty else { return file.nonEmpty.map { .file($0) } }
  guard let bytes = decodeBase64(data) else {
    throw .malformed(path: field, reason: "the value is not valid base64")
  }
  return .data(SecretBytes(bytes))
}
