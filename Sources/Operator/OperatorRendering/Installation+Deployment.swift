import KubernetesAPI

extension Installation {
  /// A Deployment that comes with the installation: one container without privileges.
  ///
  /// - Parameter labels: of the Deployment and its Pods, and its selector.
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
