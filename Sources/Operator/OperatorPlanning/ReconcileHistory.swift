import KubernetesAPI
import OperatorRendering

/// The state that one ``Reconciliation`` passes to the next. It is lost when the operator restarts.
package struct ReconcileHistory: Sendable {
  /// The owner of cluster-scoped objects, if it has been read again since the operator started.
  var clusterOwner: OwnerReference?
  var progressDeadline: ProgressDeadline?
  var podDiagnosis = PodDiagnosis()
  /// The time since which every dry run has admitted a capability that the speakers lack.
  var capabilitiesAdmittedSince: [OptionalCapability: ContinuousClock.Instant] = [:]
  /// The ServiceAccount UID of each workload, as of the last check that found no stale Pods.
  var checkedAccountUIDs: [String: String] = [:]
  /// The time of the last change to the TLS settings for which the webhook servers have been restarted.
  var handledTLSChange: Timestamp?
  /// Whether the CRDs of frr-k8s have been installed since the `frr-k8s` backend was selected.
  var hasInstalledFRRK8sCRDs = false
  var hasRemovedUpstreamObjects = false
  var hasRemovedSupersededBindings = false
  /// The namespaces in which speakers have created FRRConfigurations.
  var frrNamespaces: Set<String> = []
  /// The namespaces that are known to contain no FRRConfigurations of speakers.
  var cleanFRRNamespaces: Set<String> = []
  /// The nodes with a speaker at the last cleanup. FRRConfigurations are large, so they are listed only if this set
  /// changes.
  var speakerNodes: Set<String>?

  package init() {}
}
