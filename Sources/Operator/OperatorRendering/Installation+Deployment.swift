import KubernetesAPI

extension Installation {
  /// Returns a Deployment that is part of the installation, with a single unprivileged container.
  ///
  /// - Parameter labels: The labels of the Deployment and its Pods, which are also its selector.
  func deployment(
    _ name: String, labels: [String: String], account: String, container: Container
  ) -> Deployment {
    var pod = PodSpec()
    pod.serviceAccountName = account
    pod.terminationGracePeriodSeconds = 10
    pod.securityContext = .unprivileged(on: platform)
    pod.containers = [container]
    var spec = Deployment.Spec(
      selector: LabelSelector(matchLabels: labels),
      template: PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: pod))
    spec.replicas = replicas
    return Deployment(
      metadata: ObjectMeta(name: name, namespace: namespace, labels: labels), spec: spec)
  }
}
