import ArgumentParser

/// Help text for options shared by several commands.
extension ArgumentHelp {
  static var logLevel: Self { Self("Minimum severity of log messages.", valueName: "level") }

  static var healthPort: Self { Self("HTTP port for /healthz and /readyz.", valueName: "port") }

  static var kubeconfig: Self {
    Self(
      """
      Path to a kubeconfig file. Defaults to $KUBECONFIG, then the ServiceAccount of the Pod, then \
      ~/.kube/config.
      """,
      valueName: "file")
  }

  static var namespace: Self {
    Self(
      """
      Namespace in which MetalLB is installed. Defaults to $METALLB_NAMESPACE, or to the \
      namespace of the Pod or of the kubeconfig context.
      """, valueName: "namespace")
  }

  static var podName: Self {
    Self(
      "Name of the Pod in which this process runs. Defaults to $METALLB_POD_NAME.",
      valueName: "name")
  }

  static var legacyConfigMap: Self {
    Self("Name of the ConfigMap that holds configuration in the legacy format.", valueName: "name")
  }

  static var loadBalancerClass: Self {
    Self(
      """
      Handle only Services with this spec.loadBalancerClass. If omitted, only Services without a \
      class are handled.
      """, valueName: "class")
  }

  static func tlsMinVersion(variable: String? = nil) -> Self {
    let fallback = variable.map { "$\($0), or " } ?? ""
    return Self(
      "Minimum TLS version: VersionTLS12 or VersionTLS13. Defaults to \(fallback)VersionTLS13.",
      valueName: "version")
  }

  static func tlsCipherSuites(variable: String? = nil) -> Self {
    Self(
      "Comma-separated IANA names of TLS 1.2 cipher suites. Ignored unless the minimum version is VersionTLS12."
        + defaultValueSentence(variable), valueName: "suites")
  }

  static func tlsCurvePreferences(variable: String? = nil) -> Self {
    Self(
      "Comma-separated IANA numbers of TLS key exchange groups in order of preference, such as 29,23."
        + defaultValueSentence(variable), valueName: "groups")
  }

  private static func defaultValueSentence(_ variable: String?) -> String {
    variable.map { " Defaults to $\($0)." } ?? ""
  }
}
