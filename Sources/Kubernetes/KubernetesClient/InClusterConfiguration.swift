internal import NetworkAddresses

extension ClientConfiguration {
  /// The mount path of a Pod's service account volume.
  package static let serviceAccountRoot = "/var/run/secrets/kubernetes.io/serviceaccount"

  /// Returns the in-cluster configuration. The server comes from the environment; the token, CA and namespace come from
  /// the projected service account volume. The token file is reloaded as it rotates.
  package static func inCluster(
    environment: [String: String] = processEnvironment(), root: String = serviceAccountRoot
  ) throws(ClientConfigurationError) -> ClientConfiguration {
    guard let host = environment["KUBERNETES_SERVICE_HOST"], !host.isEmpty else {
      throw .notInCluster(missing: "KUBERNETES_SERVICE_HOST")
    }
    guard let port = environment["KUBERNETES_SERVICE_PORT"], !port.isEmpty else {
      throw .notInCluster(missing: "KUBERNETES_SERVICE_PORT")
    }
    let token = "\(root)/token"
    guard fileExists(token) else { throw .notInCluster(missing: token) }
    let authority = "\(root)/ca.crt"
    let namespace = (try? readFile("\(root)/namespace")).map(trimmedText) ?? ""
    return ClientConfiguration(
      server: "https://\(host.contains(":") ? "[\(host)]" : host):\(port)",
      namespace: namespace.isEmpty ? "default" : namespace,
      tls: TLS(certificateAuthority: fileExists(authority) ? .file(authority) : nil),
      credentials: .tokenFile(token))
  }

  /// Returns the first available configuration. Tries the given kubeconfig, then `KUBECONFIG`, then the Pod's service
  /// account, and finally `~/.kube/config`.
  package static func automatic(
    kubeconfig: String? = nil, environment: [String: String] = processEnvironment()
  ) throws(ClientConfigurationError) -> ClientConfiguration {
    if kubeconfig.nonEmpty != nil || environment["KUBECONFIG"].nonEmpty != nil {
      return try .kubeconfig(path: kubeconfig, environment: environment)
    }
    if let pod = try? inCluster(environment: environment) { return pod }
    guard let home = environment["HOME"], fileExists("\(home)/.kube/config") else {
      throw .notFound(
        searched: ["--kubeconfig", "KUBECONFIG", serviceAccountRoot, "~/.kube/config"])
    }
    return try .kubeconfig(path: "\(home)/.kube/config", environment: environment)
  }
}

/// Decodes bytes as UTF-8 and trims leading and trailing whitespace.
func trimmedText(_ bytes: [UInt8]) -> String {
  String(decoding: bytes, as: UTF8.self).trimmingSpaces
}
