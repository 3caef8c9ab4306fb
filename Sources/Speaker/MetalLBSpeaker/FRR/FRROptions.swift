package import FRR

/// The speaker's settings for the FRR and frr-k8s backends.
package struct FRROptions: Sendable, Hashable {
  /// `FRR_CONFIG_FILE`: the file that the FRR reloader reads. The reloader writes its results to the same directory.
  package var configurationFile = "/etc/frr_reloader/frr.conf"
  /// `FRR_RELOADER_PID_FILE`: the file that contains the reloader's process ID.
  package var reloaderPIDFile = "/etc/frr_reloader/reloader.pid"
  /// `FRR_LOGGING_LEVEL`: the log level of FRR. Defaults to the equivalent of `--log-level`.
  package var logLevel = IntegratedConfiguration.LogLevel.informational
  /// `--frrk8s-namespace`, `FRRK8S_NAMESPACE`: the namespace of frr-k8s. If empty, MetalLB's own namespace is used.
  package var frrK8sNamespace = ""
  /// `--frrk8s-secret-passthrough`: session Secrets are in the frr-k8s namespace, and the speaker does not read them.
  package var passesSecretsThrough = false

  package init() {}
}
