import KubernetesAPI
import LegacyConfiguration
package import MetalLBAPI

/// The options of `metallb controller`, from flags and environment variables. The defaults match those of the flags;
/// see the command's help.
package struct ControllerOptions: Sendable, Hashable {
  /// Whether the process serves admission webhooks.
  package enum WebhookMode: String, Sendable, Hashable, CaseIterable {
    case enabled
    case disabled
    /// Serves webhooks but does not assign addresses. The operator runs one process in this mode.
    case onlyWebhook = "onlywebhook"
  }

  /// `--namespace`, `METALLB_NAMESPACE`: MetalLB's own namespace.
  package var namespace: String
  /// `--config`: the name of the legacy configuration ConfigMap.
  package var configMapName = LegacyDocument.configMapName
  /// `--ml-secret-name`, `METALLB_ML_SECRET_NAME`: the Secret with the speakers' gossip key, which is created if it is
  /// missing. If empty, no Secret is managed.
  package var memberlistSecretName = ""
  /// `--deployment`, `METALLB_DEPLOYMENT`: the Deployment that this process belongs to, or empty if unknown.
  package var deploymentName = ""
  /// `--pod-name`, `METALLB_POD_NAME`: the Pod that this process runs in, or empty if unknown.
  package var podName = ""
  /// `--lb-class`: the load balancer class to handle. If empty, Services without a class are handled.
  package var loadBalancerClass = ""
  package var webhookMode = WebhookMode.enabled
  /// `METALLB_BGP_TYPE`: the BGP backend to assume if no MetalLB object specifies one. Empty means native.
  package var bgpType = ""
  /// `METALLB_FAILED_NODE_PODS`: the form in which the Pods of dead nodes are marked as not ready, if any.
  package var podMarking: PodMarking?
  /// `METALLB_SPEAKERS=Disabled`: other software announces the addresses, so pools need no advertisements.
  package var areSpeakersDisabled = false

  package init(namespace: String) { self.namespace = namespace }

  /// The Lease used for leader election.
  var lease: NamespacedName { NamespacedName(namespace: namespace, name: "metallb-controller") }
}
