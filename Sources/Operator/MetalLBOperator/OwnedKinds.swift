import KubernetesAPI
import OperatorRendering

/// The kinds of the objects that the operator creates.
enum OwnedKinds {
  /// Returns the kinds that exist on a platform, in the order in which obsolete objects are deleted.
  ///
  /// The webhook configuration comes first, because the API server would reject every change that the webhook validates
  /// once the webhook server is gone. A role binding comes before the admission policy that restricts it, and workloads
  /// come before the objects that they depend on.
  static func all(on platform: Platform) -> [ResourceKind] {
    var kinds = [FRRK8sWebhook.resource, ClusterRoleBinding.resource] + Monitors.kinds
    kinds += [
      Deployment.resource, DaemonSet.resource, Service.resource, ConfigMap.resource,
      Secret.resource, NetworkPolicy.resource, NodeFailure.policyBinding, NodeFailure.policy,
    ]
    if platform == .openshift { kinds.append(SecurityContextConstraints.resource) }
    return kinds
  }
}
