import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Renders the `speaker` DaemonSet, which announces Service addresses on each node's host network.
enum SpeakerDaemonSet {
  static func render(_ input: RenderingInput) -> DaemonSet {
    let configuration = input.spec.speakerConfig
    var pod = PodSpec()
    pod.serviceAccountName = input.environment.nameAffixes(ComponentName.speaker)
    pod.hostNetwork = true
    pod.securityContext = .root(on: input.platform)
    pod.terminationGracePeriodSeconds = 30
    pod.nodeSelector = PodSpec.nodeSelector(adding: input.spec.nodeSelector)
    pod.tolerations = Toleration.controlPlane + (input.spec.speakerTolerations ?? [])
    let priority = input.priority(of: ComponentName.speaker)
    pod.priorityClassName = priority.className
    pod.containers = [
      container(input, resources: configuration?.resources ?? priority.resources)
    ]
    pod.volumes = volumes(input)
    if input.runsFRRInSpeaker { addFRR(to: &pod, input) }
    pod.apply(configuration)
    pod.restrict(to: input.environment.images.requiredArchitectures)

    let labels = ObjectLabels.pod(ComponentName.speaker)
    var annotations = configuration?.annotations ?? [:]
    annotations[ExcludedInterfaces.checksumAnnotation] = ExcludedInterfaces.checksum(input)
    var spec = DaemonSet.Spec(
      selector: LabelSelector(matchLabels: labels),
      template: PodTemplateSpec(
        labels: ObjectLabels.podTemplate(
          ComponentName.speaker, adding: input.spec.extensions?.speakerLabels),
        annotations: annotations, spec: pod,
        scc: input.speakerSCC, on: input.platform))
    spec.updateStrategy = input.updateStrategy(ofDaemonSet: ComponentName.speaker)
    let name = ComponentName.speaker
    var metadata = input.metadata(name, component: name, annotations: priority.annotations)
    if input.environment.images.areUpstreamImages {
      metadata.annotations[DaemonSet.upstreamImageAnnotation] = "true"
    }
    for (capability, reason) in input.capabilityRejections {
      metadata.annotations[capability.rejectionAnnotation] = reason
    }
    if input.exemptsControlPlane == nil {
      metadata.annotations[DaemonSet.pendingExemptionAnnotation] = "true"
    }
    return DaemonSet(metadata: metadata, spec: spec)
  }

  private static func container(_ input: RenderingInput, resources: JSONValue?) -> Container {
    let ports = input.environment.ports
    var container = Container(
      name: ComponentName.speaker, image: input.environment.images.speaker.description)
    container.command = ["/speaker"]
    container.args =
      input.commonArguments
      + (input.ignoresExclusionLabel ? ["--ignore-exclude-lb"] : [])
      + gratuitousARPArguments(input) + externalFRRK8sArguments(input)
      + input.tlsArguments
    container.env = variables(input)
    container.ports = [
      .tcp("metricshttps", ports.metrics), .tcp("memberlist-tcp", ports.memberlist),
      ContainerPort(name: "memberlist-udp", containerPort: ports.memberlist, protocol: .udp),
    ]
    input.setProbes(of: &container, host: "127.0.0.1")
    container.probeRarelyAfterStartup()
    container.resources = resources
    container.securityContext = .restricted(adding: capabilities(input))
    container.volumeMounts = [
      VolumeMount(
        name: "memberlist-config", mountPath: MountPath.memberlistSettings, readOnly: true),
      VolumeMount(name: "memberlist", mountPath: MountPath.memberlistSecret),
    ]
    if input.runsFRRInSpeaker {
      container.volumeMounts?.append(FRRContainers.Directory.mount(.reloader))
    }
    container.volumeMounts?.append(
      VolumeMount(name: "metallb-excludel2", mountPath: MountPath.excludedInterfaces))
    container.volumeMounts? += input.metricsCertificateMounts
    return container
  }

  private static func gratuitousARPArguments(_ input: RenderingInput) -> [String] {
    guard input.environment.images.hasGratuitousARPInterval,
      let interval = input.spec.speakerGratuitousARPInterval.flatMap({ Duration(goDuration: $0) }),
      interval > .zero
    else { return [] }
    return ["--gratuitous-arp-interval=\(max(1, interval.components.seconds))"]
  }

  private static func externalFRRK8sArguments(_ input: RenderingInput) -> [String] {
    guard input.backend == .frrK8sExternal else { return [] }
    let settings = input.spec.frrk8sConfig
    var arguments: [String] = []
    if let namespace = input.environment.frrK8sNamespace(of: input.spec, backend: input.backend) {
      arguments.append("--frrk8s-namespace=\(namespace)")
    }
    if settings?.secretPassthrough == true { arguments.append("--frrk8s-secret-passthrough") }
    return arguments
  }

  private static func variables(_ input: RenderingInput) -> [EnvVar] {
    [
      EnvVar(name: "METALLB_NODE_NAME", fieldPath: "spec.nodeName"),
      EnvVar(name: "METALLB_HOST", fieldPath: "status.hostIP"),
      EnvVar(name: "METALLB_ML_BIND_ADDR", fieldPath: "status.podIP"),
      EnvVar(name: "METALLB_ML_LABELS", value: "app=metallb,component=speaker"),
      EnvVar(name: "METALLB_ML_BIND_PORT", value: String(input.environment.ports.memberlist)),
      EnvVar(name: "METALLB_ML_SECRET_KEY_PATH", value: MountPath.memberlistSecret),
    ] + input.backendVariables + featureVariables(input) + returnPathVariables(input)
      + (input.runsFRRInSpeaker ? frrVariables : [])
      + [EnvVar(name: "METALLB_POD_NAME", fieldPath: "metadata.name")]
  }

  /// Returns the speaker's capabilities: NET_RAW for packet sockets, NET_BIND_SERVICE for port 179 of the native BGP
  /// backend, SYS_NICE for real-time BFD, and NET_ADMIN for nftables. The container does not declare port 179, because a
  /// speaker must also run on nodes where another process uses that port.
  static func capabilities(_ input: RenderingInput) -> [String] {
    let admitted = input.optionalCapabilities.filter { input.capabilityRejections[$0] == nil }
    return (input.spec.extensions?.requiresNftables == true ? ["NET_ADMIN"] : [])
      + admitted.map(\.rawValue)
      + ["NET_RAW"] + (usesRealTimeBFD(input) ? ["SYS_NICE"] : [])
  }

  /// Returns an environment variable for each optional feature that differs from its default.
  private static func featureVariables(_ input: RenderingInput) -> [EnvVar] {
    let extensions = input.spec.extensions
    let failover = extensions?.failover
    let detection = failover?.detection ?? .standard
    let drainOn = (failover?.drainOn ?? []).sorted().joined(separator: ",")
    let (enabled, disabled) = (FeatureState.enabled.rawValue, FeatureState.disabled.rawValue)
    let features: [(name: String, value: String, isSet: Bool)] = [
      ("METALLB_BFD_SCHEDULING", MetalLB.BFDScheduling.realtime.rawValue, usesRealTimeBFD(input)),
      (ExtensionVariable.detection, detection.rawValue, detection != .standard),
      (ExtensionVariable.serviceProbes, disabled, failover?.serviceProbes == .disabled),
      (ExtensionVariable.connectionHandover, disabled, failover?.connections == .reset),
      (ExtensionVariable.drainOn, drainOn, !drainOn.isEmpty),
      (ExtensionVariable.icmpReplies, enabled, extensions?.icmpReplies == .enabled),
      (ExtensionVariable.returnPaths, enabled, extensions?.hasReturnPaths == true),
      (ExtensionVariable.controlPlaneExemption, enabled, input.exemptsControlPlane == true),
    ]
    return features.filter(\.isSet).map { EnvVar(name: $0.name, value: $0.value) }
  }

  /// Returns an environment variable for each kernel resource in `returnPaths` that is set.
  private static func returnPathVariables(_ input: RenderingInput) -> [EnvVar] {
    let routing = input.spec.extensions?.returnPaths
    return [
      ("METALLB_RETURN_PATH_FIRST_MARK_BIT", routing?.firstMarkBit),
      ("METALLB_RETURN_PATH_FIRST_TABLE", routing?.firstTable),
      ("METALLB_RETURN_PATH_FIRST_RULE_PRIORITY", routing?.firstRulePriority),
    ].compactMap { name, value in value.map { EnvVar(name: name, value: String($0)) } }
  }

  private static func usesRealTimeBFD(_ input: RenderingInput) -> Bool {
    input.backend == .native && input.spec.extensions?.bfdScheduling == .realtime
  }

  private static func volumes(_ input: RenderingInput) -> [Volume] {
    [
      Volume(
        name: "memberlist",
        secret: .init(secretName: ObjectName.memberlistSecret, defaultMode: 0o644)),
      Volume(
        name: "metallb-excludel2",
        configMap: .init(name: ObjectName.excludedInterfacesConfigMap, defaultMode: 0o444)),
      Volume(
        name: "memberlist-config",
        configMap: .init(name: ObjectName.memberlistConfigMap, optional: true)),
    ] + input.metricsCertificateVolumes(for: .speaker)
  }
}

extension DaemonSet {
  /// The annotation that is present until the operator has read the nodes and decided on ``exemptsControlPlane``.
  package static let pendingExemptionAnnotation = "metallb.io/exemption-pending"

  /// Whether the speakers of this DaemonSet announce from control plane nodes despite the exclusion label.
  package var exemptsControlPlane: Bool {
    let variable = EnvVar(
      name: ExtensionVariable.controlPlaneExemption, value: FeatureState.enabled.rawValue)
    return spec?.template.spec.container(of: .speaker)?.env?.contains(variable) == true
  }
}
