import KubernetesAPI
import MetalLBAPI

/// Renders the `controller` Deployment, which assigns addresses to Services.
enum ControllerDeployment {
  static func render(_ input: RenderingInput) -> Deployment {
    let configuration = input.spec.controllerConfig
    var pod = PodSpec()
    pod.serviceAccountName = input.environment.nameAffixes(ComponentName.controller)
    pod.terminationGracePeriodSeconds = 10
    pod.nodeSelector = PodSpec.nodeSelector(adding: input.spec.controllerNodeSelector)
    pod.tolerations = (input.spec.controllerTolerations ?? []) + [.unreachableNode]
    pod.securityContext = .unprivileged(on: input.platform)
    let priority = input.priority(of: ComponentName.controller)
    pod.priorityClassName = priority.className
    pod.containers = [
      container(input, resources: configuration?.resources ?? priority.resources)
    ]
    // The volume is optional, because the certificate is not needed when webhooks are disabled.
    let certificate = Volume.SecretSource(
      secretName: ObjectName.webhookCertificateSecret, defaultMode: 0o644, optional: true)
    pod.volumes =
      [Volume(name: "cert", secret: certificate)]
      + input.metricsCertificateVolumes(for: .controller)
    pod.apply(configuration)
    pod.restrict(to: input.environment.images.requiredArchitectures)

    let labels = ObjectLabels.pod(ComponentName.controller)
    var spec = Deployment.Spec(
      selector: LabelSelector(matchLabels: labels),
      template: PodTemplateSpec(
        labels: ObjectLabels.podTemplate(
          ComponentName.controller, adding: input.spec.extensions?.controllerLabels),
        annotations: configuration?.annotations ?? [:], spec: pod,
        scc: SecurityContextConstraints.restricted, on: input.platform))
    spec.strategy = ["type": "RollingUpdate"]
    if let marking = input.podMarking { NodeFailure.enable(marking, in: &spec) }
    if input.takesOverController {
      // Server-side apply cannot switch to `Recreate`, because it does not remove the defaults under `rollingUpdate`.
      spec.strategy?["rollingUpdate"] = ["maxSurge": 0, "maxUnavailable": "100%"]
    }
    let name = ComponentName.controller
    var metadata = input.metadata(name, component: name, annotations: priority.annotations)
    metadata.annotations[PodMarking.Obstacle.annotation] = input.podMarkingObstacle?.rawValue
    return Deployment(metadata: metadata, spec: spec)
  }

  private static func container(_ input: RenderingInput, resources: JSONValue?) -> Container {
    let images = input.environment.images
    var container = Container(
      name: ComponentName.controller, image: images.controller.description)
    // Always set the command, because one image contains every component. The controller binary has the same path in
    // upstream's image.
    container.command = ["/controller"]
    container.args = input.commonArguments + ["--webhook-mode=disabled"] + input.tlsArguments
    container.env =
      [
        EnvVar(name: "METALLB_POD_NAME", fieldPath: "metadata.name"),
        EnvVar(name: "METALLB_ML_SECRET_NAME", value: ObjectName.memberlistSecret),
        EnvVar(name: "METALLB_DEPLOYMENT", value: ComponentName.controller),
      ] + input.backendVariables
    if !input.runsSpeakers {
      container.env?.append(
        EnvVar(name: ExtensionVariable.speakers, value: FeatureState.disabled.rawValue))
    }
    container.ports = [.tcp("metricshttps", input.environment.ports.metrics)]
    input.setProbes(of: &container)
    container.resources = resources
    container.securityContext = .restricted()
    container.volumeMounts =
      [VolumeMount(name: "cert", mountPath: MountPath.webhookCertificates, readOnly: true)]
      + input.metricsCertificateMounts
    return container
  }
}
