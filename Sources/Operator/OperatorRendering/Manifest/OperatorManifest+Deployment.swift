package import KubernetesAPI
import MetalLBAPI

extension OperatorManifest {
  /// The default resource requests of the installation's containers. They are overridden by
  /// `controllerConfig.resources` if that field is set.
  ///
  /// The containers need a CPU request, because the API server rejects changes if a webhook does not respond in time.
  package static let defaultResources: JSONValue = ["requests": ["cpu": "50m", "memory": "64Mi"]]

  /// Returns a Deployment that is part of the installation, with a single unprivileged container.
  ///
  /// - Parameter labels: The labels of the Deployment and its Pods, which must include the selector.
  func deployment(
    _ name: String, selector: [String: String], labels: [String: String], account: String,
    container: Container
  ) -> Deployment {
    var pod = PodSpec()
    pod.serviceAccountName = account
    pod.terminationGracePeriodSeconds = 10
    pod.securityContext = .unprivileged(on: omitsUserIDs ? .openshift : platform)
    let controller = metalLBSpec.controllerConfig
    pod.nodeSelector = PodSpec.nodeSelector(adding: metalLBSpec.controllerNodeSelector)
    pod.tolerations = (metalLBSpec.controllerTolerations ?? []) + [.unreachableNode]
    // Copy only the node affinity. An anti-affinity rule that separates the controller's replicas would also keep these
    // Pods off the controller's nodes.
    pod.affinity = controller?.affinity?["nodeAffinity"].map { ["nodeAffinity": $0] }
    pod.restrict(to: architectures)
    pod.priorityClassName = controller?.priorityClassName
    var container = container
    container.resources =
      controller?.resources ?? (omitsDefaultRequests ? nil : Self.defaultResources)
    pod.containers = [container]
    var spec = Deployment.Spec(
      selector: LabelSelector(matchLabels: selector),
      template: PodTemplateSpec(
        labels: labels, spec: pod, scc: SecurityContextConstraints.restricted, on: platform))
    spec.replicas = replicas
    var metadata = ObjectMeta(name: name, namespace: namespace, labels: labels)
    metadata.labels[ProductVersion.label] = ProductVersion.current
    return Deployment(metadata: metadata, spec: spec)
  }
}
