private import FoundationEssentials

extension ClientConfiguration {
  /// Returns the configuration that kubectl would use with the same flags and environment.
  ///
  /// Unlike ``automatic(kubeconfig:environment:)``, this prefers `~/.kube/config` to the Pod's service account,
  /// and uses the proxy and CA variables of the environment.
  package static func commandLine(
    kubeconfig path: String?, overrides: KubeconfigOverrides,
    environment: [String: String] = processEnvironment(), root: String = serviceAccountRoot
  ) throws(ClientConfigurationError) -> ClientConfiguration {
    let pod = try? inCluster(environment: environment, root: root)
    let hasServerFlag = overrides.server.nonEmpty != nil
    // Unlike in kubectl, a mistyped or empty kubeconfig never selects the Pod's own cluster.
    let namesKubeconfig = path.nonEmpty != nil || environment["KUBECONFIG"].nonEmpty != nil
    let fallback = namesKubeconfig ? nil : pod
    var kubeconfig = Kubeconfig()
    do {
      kubeconfig = try Kubeconfig(path: path, environment: environment)
    } catch {
      guard case .notFound = error, hasServerFlag || fallback != nil else { throw error }
    }
    let selectsCluster = hasServerFlag || !(kubeconfig.clusters ?? []).isEmpty
    if let fallback, !selectsCluster { kubeconfig = Kubeconfig(pod: fallback) }
    let podNamespace = pod.map { environment["POD_NAMESPACE"].nonEmpty ?? $0.namespace }
    var configuration = try kubeconfig.configuration(
      overrides: overrides, defaultNamespace: podNamespace ?? "default")
    configuration.isAttended = true
    // kubectl never sends credentials without TLS.
    if !configuration.usesTLS { configuration.credentials = .none }
    if configuration.proxy == nil {
      configuration.proxy = try ProxyServer.select(for: configuration.server, in: environment)
    }
    let directories = (environment["SSL_CERT_DIR"] ?? "").split(separator: ":").map(String.init)
    configuration.tls.additionalSystemRoots = directories.flatMap { directory in
      let names = try? FileManager.default.contentsOfDirectory(atPath: directory)
      return (names ?? []).map { "\(directory)/\($0)" }
    }
    if let file = environment["SSL_CERT_FILE"].nonEmpty {
      configuration.tls.additionalSystemRoots.append(file)
    }
    return configuration
  }

  /// Returns the sorted names of the contexts in a kubeconfig, or no names if it cannot be read.
  package static func contextNames(kubeconfig path: String?) -> [String] {
    let kubeconfig = try? Kubeconfig(path: path, environment: processEnvironment())
    return Set((kubeconfig?.contexts ?? []).map(\.name)).sorted()
  }
}

extension Kubeconfig {
  /// Creates the equivalent of an in-cluster configuration, so that flags can override it.
  fileprivate init(pod: ClientConfiguration) {
    var cluster = Cluster(server: pod.server)
    if case .file(let path) = pod.tls.certificateAuthority { cluster.certificateAuthority = path }
    var user = User()
    if case .tokenFile(let path) = pod.credentials { user.tokenFile = path }
    let name = "in-cluster"
    currentContext = name
    contexts = [NamedEntry(name: name, value: Context(cluster: name, user: name))]
    clusters = [NamedEntry(name: name, value: cluster)]
    users = [NamedEntry(name: name, value: user)]
  }
}
