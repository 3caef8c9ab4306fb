import KubernetesAPI
import MetalLBAPI

/// Renders the `statuscleaner` Deployment and its webhook's Secret and Service. The status cleaner validates
/// `FRRConfiguration` objects and removes the status objects of deleted nodes.
enum StatusCleaner {
  static func deployment(_ input: RenderingInput) -> Deployment {
    var pod = PodSpec()
    pod.serviceAccountName = input.environment.nameAffixes(ServiceAccountName.frrK8s)
    pod.hostNetwork = true
    pod.terminationGracePeriodSeconds = 10
    pod.nodeSelector = PodSpec.nodeSelector(adding: nil)
    pod.tolerations =
      Toleration.controlPlane + (input.spec.speakerTolerations ?? []) + [.unreachableNode]
    pod.securityContext = .unprivilegedWithHostNetwork(on: input.platform)
    let priority = input.priority(of: ComponentName.statusCleaner)
    pod.priorityClassName = priority.className
    var cleaner = container(input)
    cleaner.resources = input.spec.extensions?.sidecarResources ?? priority.resources
    pod.containers = [cleaner]
    pod.volumes = [
      Volume(
        name: "cert",
        secret: .init(secretName: ObjectName.frrK8sWebhookSecret, defaultMode: 0o644))
    ]
    var configuration = input.spec.speakerConfig
    configuration?.affinity = nil
    pod.apply(configuration)

    let labels = ObjectLabels.statusCleanerPod
    let annotations = ["kubectl.kubernetes.io/default-container": containerName]
    var spec = Deployment.Spec(
      selector: LabelSelector(matchLabels: labels),
      template: PodTemplateSpec(
        labels: labels, annotations: annotations, spec: pod,
        scc: SecurityContextConstraints.privileged, on: input.platform))
    // On a single node, the new Pod cannot be scheduled until the old Pod has released its host port.
    spec.strategy = ["type": "RollingUpdate", "rollingUpdate": ["maxUnavailable": 1]]
    return Deployment(
      metadata: ObjectMeta(
        name: ComponentName.statusCleaner, namespace: input.namespace,
        labels: ObjectLabels.frrK8sObject.merging(labels) { $1 }, annotations: priority.annotations),
      spec: spec)
  }

  private static let containerName = "frr-k8s-statuscleaner"
  private static let portName = "webhook"

  private static func container(_ input: RenderingInput) -> Container {
    let port = input.environment.ports.frrK8sWebhook
    var container = Container(
      name: containerName, image: input.environment.images.effectiveFRRK8sImage)
    container.command = ["/statuscleaner"]
    // OpenShift issues the webhook certificate. On other clusters, the status cleaner issues it and then restarts to
    // load it.
    let certificates =
      switch input.platform {
      case .kubernetes: "--restart-on-rotator-secret-refresh=true"
      case .openshift: "--disable-cert-rotation=true"
      }
    container.args =
      [
        "--webhook-port=\(port)", "--log-level=\(input.logLevel)", certificates,
        "--namespace=$(NAMESPACE)",
      ] + input.tlsFlags
    container.env = [EnvVar(name: "NAMESPACE", fieldPath: "metadata.namespace")]
    container.ports = [.tcp(portName, port)]
    container.setProbes(port: port, scheme: "HTTPS", readinessPath: "/healthz")
    container.securityContext = .restricted()
    container.volumeMounts = [
      VolumeMount(name: "cert", mountPath: MountPath.webhookCertificates, readOnly: true)
    ]
    return container
  }

  /// Returns an empty Secret for the status cleaner's certificate. Returns `nil` on OpenShift, where the platform
  /// creates the Secret.
  static func secret(_ input: RenderingInput) -> Secret? {
    guard input.platform == .kubernetes else { return nil }
    return Secret(
      metadata: ObjectMeta(name: ObjectName.frrK8sWebhookSecret, namespace: input.namespace))
  }

  static func service(_ input: RenderingInput) -> Service {
    var metadata = ObjectMeta(name: ObjectName.frrK8sWebhookService, namespace: input.namespace)
    if input.platform == .openshift {
      metadata.annotations[OpenShiftAnnotation.servingCertificate] = ObjectName.frrK8sWebhookSecret
    }
    return WebhookRegistrations.service(
      metadata, selector: ObjectLabels.statusCleanerPod, targetPort: .string(portName))
  }
}

/// The annotations that request certificates on OpenShift.
enum OpenShiftAnnotation {
  /// The Service annotation that makes OpenShift issue a serving certificate. Its value is the name of the Secret.
  static let servingCertificate = "service.beta.openshift.io/serving-cert-secret-name"
  static let injectCABundle = "service.beta.openshift.io/inject-cabundle"
}
