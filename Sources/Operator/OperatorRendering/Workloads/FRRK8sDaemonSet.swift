import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Renders the `frr-k8s` DaemonSet, which runs FRR on every node that has a speaker. FRR is configured through
/// `FRRConfiguration` objects, and each speaker writes one such object.
enum FRRK8sDaemonSet {
  static func render(_ input: RenderingInput) -> DaemonSet {
    let configuration = input.spec.speakerConfig
    let ports = input.environment.ports
    var pod = PodSpec()
    let priority = input.priority(of: ComponentName.frrK8s)
    pod.priorityClassName = priority.className
    let parts = FRRContainers(
      input: input, metricsPort: ports.frrK8sFRRMetrics, resources: priority.resources)
    pod.serviceAccountName = input.environment.nameAffixes(ServiceAccountName.frrK8s)
    pod.hostNetwork = true
    pod.securityContext = .root(on: input.platform)
    pod.shareProcessNamespace = true
    pod.terminationGracePeriodSeconds = 0
    pod.nodeSelector = PodSpec.nodeSelector(adding: input.spec.nodeSelector)
    pod.tolerations = Toleration.controlPlane + (input.spec.speakerTolerations ?? [])
    pod.initContainers = [
      parts.copyFilesContainer,
      fileCopyContainer(named: "cp-reloader", file: "/frr-reloader.sh", to: .reloader, input),
      fileCopyContainer(named: "cp-metrics", file: "/frr-metrics", to: .metrics, input),
      fileCopyContainer(named: "cp-frr-status", file: "/frr-status", to: .status, input),
    ]
    pod.containers = [
      container(input, resources: configuration?.resources ?? priority.resources),
      parts.frrContainer,
      parts.reloaderContainer(securityContext: nil), parts.metricsContainer(securityContext: nil),
      statusContainer(input),
    ]
    pod.setSidecarResources(input.spec.extensions?.sidecarResources)
    pod.volumes =
      parts.volumes + [Volume(name: FRRContainers.Directory.status.name, emptyDir: [:])]
      + input.metricsCertificateVolumes(for: .frrK8s)
    pod.apply(configuration)

    let labels = ObjectLabels.frrK8sPod
    var spec = DaemonSet.Spec(
      selector: LabelSelector(matchLabels: labels),
      template: PodTemplateSpec(
        labels: labels.merging(["app.kubernetes.io/name": "frr-k8s"]) { $1 }, spec: pod,
        scc: SecurityContextConstraints.privileged, on: input.platform))
    spec.updateStrategy = input.updateStrategy(ofDaemonSet: ComponentName.frrK8s)
    return DaemonSet(
      metadata: ObjectMeta(
        name: ComponentName.frrK8s, namespace: input.namespace, labels: ObjectLabels.frrK8sObject,
        annotations: priority.annotations),
      spec: spec)
  }

  private static func container(_ input: RenderingInput, resources: JSONValue?) -> Container {
    let ports = input.environment.ports
    var container = Container(
      name: "controller", image: input.environment.images.effectiveFRRK8sImage)
    container.command = ["/frr-k8s"]
    container.args =
      [
        "--node-name=$(NODE_NAME)", "--namespace=$(NAMESPACE)",
        "--metrics-bind-address=0.0.0.0:\(ports.frrK8sMetrics)", "--log-level=\(input.logLevel)",
      ] + alwaysBlockArguments(input) + input.tlsArguments
    container.env =
      SpeakerDaemonSet.frrVariables + [
        EnvVar(name: "NODE_NAME", fieldPath: "spec.nodeName"),
        EnvVar(name: "NAMESPACE", fieldPath: "metadata.namespace"),
      ]
    container.ports = [.tcp("metricshttps", ports.frrK8sMetrics)]
    container.setProbes(port: ports.frrK8sHealth, host: "127.0.0.1")
    container.resources = resources
    container.securityContext = .restricted(adding: ["NET_RAW"])
    container.volumeMounts =
      [FRRContainers.Directory.mount(.reloader)] + input.metricsCertificateMounts
    return container
  }

  /// Returns the flag for prefixes that nodes must never accept from peers. The prefixes are sorted, so that
  /// reordering them does not cause a rollout.
  private static func alwaysBlockArguments(_ input: RenderingInput) -> [String] {
    let prefixes = (input.spec.frrk8sConfig?.alwaysBlock ?? []).map(\.trimmingSpaces).sorted()
    return prefixes.isEmpty ? [] : ["--always-block=\(prefixes.joined(separator: ","))"]
  }

  /// Returns the container that publishes session state as API objects. The speakers have no other source for that
  /// state, so with the default poll interval, they would report a lost session as established for two minutes.
  private static func statusContainer(_ input: RenderingInput) -> Container {
    var container = Container(
      name: "frr-status", image: input.environment.images.effectiveFRRImage)
    container.command = ["/etc/frr_status/frr-status"]
    container.args = [
      "--node-name=$(NODE_NAME)", "--namespace=$(NAMESPACE)", "--pod-name=$(POD_NAME)",
      "--log-level=\(input.logLevel)", "--poll-interval=10s",
    ]
    container.env = [
      EnvVar(name: "NODE_NAME", fieldPath: "spec.nodeName"),
      EnvVar(name: "NAMESPACE", fieldPath: "metadata.namespace"),
      EnvVar(name: "POD_NAME", fieldPath: "metadata.name"),
      EnvVar(name: "VTYSH_HISTFILE", value: "/dev/null"),
    ]
    container.volumeMounts = [.sockets, .conf, .status].map(FRRContainers.Directory.mount)
    return container
  }

  private static func fileCopyContainer(
    named name: String, file: String, to directory: FRRContainers.Directory, _ input: RenderingInput
  ) -> Container {
    var container = Container(name: name, image: input.environment.images.effectiveFRRK8sImage)
    container.command = ["/bin/sh", "-c", "cp -f \(file) \(directory.path)/"]
    container.volumeMounts = [FRRContainers.Directory.mount(directory)]
    return container
  }
}
