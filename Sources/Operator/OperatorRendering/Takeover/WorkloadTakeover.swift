package import KubernetesAPI
package import MetalLBAPI

/// The settings of another installation's workloads that would be lost if the operator replaced those workloads.
///
/// Users of upstream's manifests configure MetalLB by patching the workloads. A setting counts as lost unless it has
/// upstream's default value, the operator would render the same value, or the MetalLB resource sets the corresponding
/// field. Unknown flags, variables and Pod fields count as lost too. Ports, probes and security contexts that differ
/// between upstream's releases are not compared.
package struct WorkloadTakeover: Sendable {
  /// The annotation on the MetalLB resource that makes the operator replace the workloads even if settings would be
  /// lost.
  package static let forceAnnotation = "metallb.io/force-takeover"

  package struct LostSetting: Sendable, Hashable, CustomStringConvertible {
    /// The action that the user must take to preserve a setting.
    package enum Remediation: Sendable, Hashable {
      /// Set this field of the MetalLB resource.
      case field(String)
      /// Set this variable in the operator's environment.
      case variable(String, value: String)
      /// The operator has no equivalent.
      case unsupported
    }

    /// The kind and the name of the object, such as `DaemonSet speaker`.
    package var object: String
    /// The flag, variable or field, such as `--lb-class`.
    package var name: String
    /// The setting's value, or `nil` if it is long or might contain a credential.
    package var value: String?
    package var remediation: Remediation

    package var description: String {
      let advice =
        switch remediation {
        case .field(let path): "set \(path)"
        case .variable(let name, let value): "set \(name)=\(value) in the operator's environment"
        case .unsupported: "the operator has no equivalent"
        }
      return "\(object) has \(name)\(value.map { "=\($0)" } ?? "") (\(advice))"
    }
  }

  package private(set) var lostSettings: [LostSetting] = []
  /// The MetalLB spec, plus the fields needed to preserve the settings that would otherwise be lost.
  package private(set) var suggestedSpec: MetalLB.Spec

  let input: RenderingInput

  /// - Parameters:
  ///   - workloads: The existing workloads. Those that this operator already manages are ignored.
  ///   - excludedInterfaces: The ConfigMap that ``ExistingWorkload/excludedInterfacesConfigMap`` names.
  package init(
    of workloads: [ExistingWorkload], excludedInterfaces: ConfigMap?, by input: RenderingInput
  ) throws {
    self.input = input
    suggestedSpec = input.metalLB.spec ?? MetalLB.Spec()
    // Compare the controller last, so that its value wins if the workloads have different values for a shared field.
    // The controller takes precedence because it assigns the addresses.
    for old in workloads.sorted(by: { $0.isSpeaker && !$1.isSpeaker }) where !old.isManaged {
      guard input.runsSpeakers || !old.isSpeaker else { continue }
      let rendered =
        try old.isSpeaker
        ? SpeakerDaemonSet.render(input).jsonValue()
        : ControllerDeployment.render(input).jsonValue()
      guard let new = ExistingWorkload(old.component, rendered) else { continue }
      compareOptions(old: old, new: new)
      comparePodSettings(old: old, new: new)
      comparePodLabels(old: old, new: new)
      recordUnsupportedFields(old: old, new: new)
      guard old.isSpeaker else { continue }
      recordRemovedDefaults(old)
      if let excludedInterfaces { compareExcludedInterfaces(in: excludedInterfaces) }
    }
  }

  /// Records that an installation consists only of a controller, because the operator would add speakers.
  package mutating func recordMissingSpeakers(of controller: ExistingWorkload) {
    guard !controller.isManaged else { return }
    let remediation = suggest(
      \.extensions.orEmpty.speakers, "extensions.speakers", value: .disabled)
    recordLostSetting("no speakers", of: controller, remediation)
  }

  /// Records the FRR and frr-k8s images that the operator would replace with an older default image. An image in the
  /// operator's environment takes precedence.
  ///
  /// - Parameter daemonSets: The DaemonSets in MetalLB's namespace.
  package mutating func recordImageDowngrades(in daemonSets: [DaemonSet]) {
    let images = input.environment.images
    var defaults: [(variable: String, image: String)] = []
    if input.runsFRRInSpeaker || input.backend == .frrK8s, images.frr == nil {
      defaults.append(("FRR_IMAGE", images.effectiveFRRImage))
    }
    if input.backend == .frrK8s, images.frrK8s == nil {
      defaults.append(("FRRK8S_IMAGE", images.effectiveFRRK8sImage))
    }
    for daemonSet in daemonSets where daemonSet.metadata.labels[Inventory.label] == nil {
      let name = daemonSet.metadata.name
      guard name.contains(ComponentName.speaker) || name.contains(ComponentName.frrK8s) else {
        continue
      }
      let running = (daemonSet.spec?.template.spec.containers ?? []).compactMap {
        try? ImageReference($0.image ?? "")
      }
      for (variable, image) in defaults {
        guard let replacement = try? ImageReference(image),
          let newer = running.first(where: { $0.isLaterRelease(than: replacement) })
        else { continue }
        lostSettings.append(
          LostSetting(
            object: "DaemonSet \(name)", name: "a newer image than \(image)",
            remediation: .variable(variable, value: newer.description)))
      }
    }
  }

  // MARK: Flags and variables

  /// Options that only wire the components together, that differ between upstream's releases, or that have no effect
  /// here.
  private static let ignoredOptions: Set = [
    "--pod-name", "--host", "--deployment", "--ml-secret-name", "--ml-secret-key-path",
    "--ml-labels", "METALLB_ML_SECRET_KEY", "--webhook-mode", "--webhook-secret", "--webhook-http2",
    "--cert-dir", "--cert-service-name", "--disable-cert-rotation", "--disable-epslices",
    "--enable-pprof", "--pprof-bind-address", "--bgp-debounce-timeout", "FRR_CONFIG_FILE",
    "FRR_RELOADER_PID_FILE", "GOMAXPROCS", "GOMEMLIMIT", "GOGC", "GODEBUG",
  ]

  /// The values that count as an option's default: the built-in default and the values in upstream's manifests.
  private static let defaultValuesByOption: [String: Set<String>] = [
    "--port": ["7472", "9120", "29150"], "--health-probe-port": ["17472"],
    "--ml-bindport": ["7946"], "--ml-bindaddr": ["status.podIP", "status.hostIP"],
    "--log-level": ["info"], "--config": ["config"], "--namespace": ["metadata.namespace"],
    "--gratuitous-arp-interval": ["0"], "--tls-min-version": ["VersionTLS13"],
    ExtensionVariable.connectionHandover: [FeatureState.enabled.rawValue],
    // The operator keeps the backend of the running speakers.
    "METALLB_BGP_TYPE": ["native", "frr", "frr-k8s"],
  ]

  private static let operatorVariablesByFlag = [
    "--port": "METRICS_PORT", "--health-probe-port": "OPERAND_LIVENESS_PORT",
    "--ml-bindport": "MEMBER_LIST_BIND_PORT", "--tls-min-version": "TLS_MIN_VERSION",
    "--tls-cipher-suites": "TLS_CIPHER_SUITES", "--tls-curve-preferences": "TLS_CURVE_PREFERENCES",
  ]

  private func isDefaultOrIgnored(option name: String, value: String, of old: ExistingWorkload)
    -> Bool
  {
    if Self.ignoredOptions.contains(name) { return true }
    if Self.defaultValuesByOption[name]?.contains(value) == true { return true }
    // On OpenShift, the cluster's TLS profile applies.
    if name.hasPrefix("--tls-"), input.platform == .openshift { return true }
    switch name {
    case "--namespace": return value == input.namespace
    // Upstream's manifests set TLS 1.2 as the minimum for the controller's webhooks.
    case "--tls-min-version": return value == "VersionTLS12" && !old.isSpeaker
    // The components find the ConfigMap of a legacy Helm chart by its labels.
    case "--config": return old.metadata.name != old.component
    case "--ignore-exclude-lb", "--ml-wan-config", "--frrk8s-secret-passthrough":
      return ["0", "f", "false"].contains(value.lowercased())
    default: return false
    }
  }

  private mutating func compareOptions(old: ExistingWorkload, new: ExistingWorkload) {
    for (name, value) in old.options.sorted(by: { $0.key < $1.key })
    where value != new.options[name] && !isDefaultOrIgnored(option: name, value: value, of: old) {
      let isKnown = value != ExistingWorkload.unresolvedValue && !value.contains("$(")
      let remediation = isKnown ? preserve(option: name, value: value) : .unsupported
      // Omit the value of an unknown option. It could contain a credential, such as the password in a proxy URL.
      recordLostSetting(
        name, of: old, value: remediation == .unsupported ? nil : value, remediation)
    }
  }

  /// Adds an option to ``suggestedSpec``. Returns `nil` if the MetalLB resource already sets the option.
  private mutating func preserve(option name: String, value: String) -> LostSetting.Remediation? {
    // Port 0 disables the metrics endpoint, which the operator always enables.
    if name == "--port", value == "0" { return .unsupported }
    if let variable = Self.operatorVariablesByFlag[name] {
      return .variable(variable, value: value)
    }
    switch name {
    case "--lb-class": return suggest(\.loadBalancerClass, "loadBalancerClass", value: value)
    case "--log-level": return suggest(\.logLevel, "logLevel", value: value)
    case "--gratuitous-arp-interval":
      return suggest(
        \.speakerGratuitousARPInterval, "speakerGratuitousARPInterval", value: "\(value)s")
    case "--ignore-exclude-lb":
      if input.ignoresExclusionLabel { return nil }
      return suggest(
        \.extensions.orEmpty.exclusionLabelPolicy, "extensions.exclusionLabelPolicy", value: .ignore
      )
    case "--failover-detection":
      let detection = MetalLB.Detection(rawValue: value)
      guard detection.isKnown else { return .unsupported }
      return suggest(
        \.extensions.orEmpty.failover.orEmpty.detection, "extensions.failover.detection",
        value: detection)
    case ExtensionVariable.connectionHandover where value == FeatureState.disabled.rawValue:
      return suggest(
        \.extensions.orEmpty.failover.orEmpty.connections, "extensions.failover.connections",
        value: .reset)
    case "--frrk8s-namespace", "--frrk8s-secret-passthrough":
      let external = BGPBackend.frrK8sExternal.rawValue
      guard ["", external].contains(input.spec.bgpBackend ?? "") else { return nil }
      let remediation =
        name == "--frrk8s-namespace"
        ? suggest(\.frrk8sConfig.orEmpty.namespace, "frrk8sConfig.namespace", value: value)
        : suggest(
          \.frrk8sConfig.orEmpty.secretPassthrough, "frrk8sConfig.secretPassthrough", value: true)
      if remediation != nil { suggestedSpec.bgpBackend = external }
      return remediation
    default: return .unsupported
    }
  }

  // MARK: Pod settings

  private mutating func comparePodSettings(old: ExistingWorkload, new: ExistingWorkload) {
    let (pod, rendered) = (old.template.spec, new.template.spec)
    let selector = (pod.nodeSelector ?? [:]).filter {
      !$0.key.hasSuffix("kubernetes.io/os") || $0.value != "linux"
    }
    if selector.contains(where: { rendered.nodeSelector?[$0.key] != $0.value }) {
      let remediation =
        old.isSpeaker
        ? suggest(\.nodeSelector, "nodeSelector", value: selector)
        : suggest(\.controllerNodeSelector, "controllerNodeSelector", value: selector)
      recordLostSetting("nodeSelector", of: old, remediation)
    }
    let tolerations = (pod.tolerations ?? []).filter { rendered.tolerations?.contains($0) != true }
    if !tolerations.isEmpty {
      let remediation =
        old.isSpeaker
        ? suggest(\.speakerTolerations, "speakerTolerations", value: tolerations)
        : suggest(\.controllerTolerations, "controllerTolerations", value: tolerations)
      recordLostSetting("tolerations", of: old, remediation)
    }
    if let affinity = pod.affinity, !affinity.isEmpty {
      preserve(\.affinity, named: "affinity", value: affinity, of: old)
    }
    if let name = pod.priorityClassName, !name.isEmpty, name != rendered.priorityClassName {
      preserve(\.priorityClassName, named: "priorityClassName", value: name, of: old)
    }
    if let name = pod.runtimeClassName, !name.isEmpty {
      preserve(\.runtimeClassName, named: "runtimeClassName", value: name, of: old)
    }
    if let resources = old.container.resources, !resources.isEmpty,
      resources != new.container.resources
    {
      preserve(\.resources, named: "resources", value: resources, of: old)
    }
    let generated = ["prometheus.io/", "kubectl.kubernetes.io/", "checksum/"]
    let annotations = old.template.metadata.annotations.filter { annotation in
      !generated.contains { annotation.key.hasPrefix($0) }
        && new.template.metadata.annotations[annotation.key] == nil
    }
    if !annotations.isEmpty {
      preserve(\.annotations, named: "annotations", value: annotations, of: old)
    }
  }

  private mutating func comparePodLabels(old: ExistingWorkload, new: ExistingWorkload) {
    let labels = old.template.metadata.labels.filter { label in
      let isGenerated =
        label.key.hasPrefix("app.kubernetes.io/")
        || ["helm.sh/chart", "chart", "heritage", "release"].contains(label.key)
      return !isGenerated && new.template.metadata.labels[label.key] == nil
    }
    guard !labels.isEmpty else { return }
    let remediation =
      old.isSpeaker
      ? suggest(\.extensions.orEmpty.speakerLabels, "extensions.speakerLabels", value: labels)
      : suggest(\.extensions.orEmpty.controllerLabels, "extensions.controllerLabels", value: labels)
    for key in labels.keys.sorted() {
      recordLostSetting("the Pod label \(key)", of: old, remediation)
    }
  }

  /// Adds a Pod setting to the `speakerConfig` or the `controllerConfig` of ``suggestedSpec``.
  private mutating func preserve<Value>(
    _ field: WritableKeyPath<MetalLB.ComponentConfig, Value?>, named name: String, value: Value,
    of old: ExistingWorkload
  ) {
    let configuration: WritableKeyPath<MetalLB.Spec, MetalLB.ComponentConfig> =
      old.isSpeaker ? \.speakerConfig.orEmpty : \.controllerConfig.orEmpty
    let path = "\(old.component)Config.\(name)"
    let remediation = suggest(configuration.appending(path: field), path, value: value)
    recordLostSetting(name, of: old, remediation)
  }

  /// Pod fields that are compared elsewhere, or that the operator always sets itself.
  private static let knownPodFields: Set = [
    "nodeSelector", "tolerations", "affinity", "priorityClassName", "runtimeClassName",
    "containers", "initContainers", "volumes", "serviceAccount", "serviceAccountName",
    "automountServiceAccountToken", "enableServiceLinks", "securityContext", "restartPolicy",
    "shareProcessNamespace", "terminationGracePeriodSeconds",
  ]

  private static let defaultPodFields: JSONObject = [
    "dnsPolicy": "ClusterFirst", "schedulerName": "default-scheduler",
  ]

  private static let knownContainers: Set = [
    "frr", "reloader", "frr-metrics", "cp-frr-files", "cp-reloader", "cp-metrics", "cp-liveness",
    "kube-rbac-proxy", "kube-rbac-proxy-frr",
  ]

  private static let knownMounts = [
    MountPath.excludedInterfaces, MountPath.memberlistSecret, MountPath.memberlistSettings,
    MountPath.metricsCertificates, MountPath.webhookCertificates, "/etc/frr_reloader",
  ]

  private mutating func recordUnsupportedFields(old: ExistingWorkload, new: ExistingWorkload) {
    let pod = old.template.spec
    var names: [String] = []
    for (name, value) in old.podFields where !Self.knownPodFields.contains(name) && !value.isEmpty {
      if value != (new.podFields[name] ?? Self.defaultPodFields[name]) { names.append(name) }
    }
    if pod.securityContext?.sysctls?.isEmpty == false { names.append("securityContext.sysctls") }
    if old.container.securityContext?.privileged == true {
      names.append("securityContext.privileged")
    }
    names += ["envFrom", "lifecycle"].filter { old.containerFields[$0]?.isEmpty == false }
    if let command = old.container.command?.first, !command.hasSuffix(old.component),
      !command.hasSuffix("metallb")
    {
      names.append("a custom command")
    }
    for container in (pod.initContainers ?? []) + (pod.containers ?? [])
    where container.name != old.container.name && !Self.knownContainers.contains(container.name) {
      names.append("container \(container.name)")
    }
    let paths = Self.knownMounts + [old.options["--ml-secret-key-path"] ?? ""]
    var volumes = paths.compactMap { old.volume(at: $0)?.name }
    if let settings = old.volume(at: MountPath.memberlistSettings),
      settings.configMap?.name != ObjectName.memberlistConfigMap
    {
      volumes.removeAll { $0 == settings.name }
    }
    for mount in old.container.volumeMounts ?? [] where !volumes.contains(mount.name) {
      names.append("a volume at \(mount.mountPath)")
    }
    if old.value[path: ["spec", "updateStrategy", "type"]] == "OnDelete" {
      names.append("updateStrategy OnDelete")
    }
    for name in names { recordLostSetting(name, of: old, .unsupported) }
  }

  /// The earliest upstream release whose manifests are known to exclude interfaces.
  private static let firstVersionWithExcludedInterfaces = SemanticVersion(0, 13, 12)

  /// Records a lost setting for each speaker default that the user removed, because the operator would restore it.
  private mutating func recordRemovedDefaults(_ old: ExistingWorkload) {
    if old.options["--ml-bindaddr"] == nil || old.options["--ml-labels"] == nil {
      recordLostSetting("gossip disabled", of: old, .unsupported)
    } else if old.gossipKeySource == nil {
      recordLostSetting("no gossip key in a Secret", of: old, .unsupported)
    }
    let tolerations = old.template.spec.tolerations ?? []
    let taints = Toleration.controlPlane.map { Taint(key: $0.key ?? "", effect: .noSchedule) }
    if !taints.contains(where: { taint in tolerations.contains { $0.tolerates(taint) } }) {
      recordLostSetting("no toleration for control plane nodes", of: old, .unsupported)
    }
    if old.excludedInterfacesConfigMap == nil,
      let version = (try? ImageReference(old.container.image ?? ""))?.release,
      version >= Self.firstVersionWithExcludedInterfaces
    {
      recordLostSetting("no ConfigMap of excluded interfaces", of: old, .unsupported)
    }
  }

  // MARK: Excluded interfaces

  private mutating func compareExcludedInterfaces(in configMap: ConfigMap) {
    guard configMap.metadata.labels[Inventory.label] == nil else { return }
    let object = "ConfigMap \(configMap.metadata.name)"
    // Ignore the anchors `^` and `$` when comparing a regular expression with the defaults.
    func withoutAnchors(_ pattern: String) -> String { pattern.filter { $0 != "^" && $0 != "$" } }
    let patterns = ExcludedInterfaces.patterns(in: configMap)
    let defaults = ExcludedInterfaces.patterns
    let added = patterns.filter { !defaults.map(withoutAnchors).contains(withoutAnchors($0)) }
    if !added.isEmpty,
      let remediation = suggest(
        \.extensions.orEmpty.excludedInterfaces, "extensions.excludedInterfaces", value: added)
    {
      lostSettings.append(
        LostSetting(
          object: object, name: "entries for \(added.joined(separator: ", "))",
          remediation: remediation))
    }
    // Skip `^lxc.*`, which upstream's manifests lack before version 0.15.
    for pattern in defaults
    where pattern != "^lxc.*" && !patterns.map(withoutAnchors).contains(withoutAnchors(pattern)) {
      lostSettings.append(
        LostSetting(object: object, name: "no entry for \(pattern)", remediation: .unsupported))
    }
  }

  // MARK: Results

  /// Sets a field of ``suggestedSpec``. Returns `nil` if the MetalLB resource sets the field, because the user's choice
  /// takes precedence.
  private mutating func suggest<Value>(
    _ field: WritableKeyPath<MetalLB.Spec, Value?>, _ path: String, value: Value
  ) -> LostSetting.Remediation? {
    let current = (input.metalLB.spec ?? MetalLB.Spec())[keyPath: field]
    guard case .none = current else { return nil }
    suggestedSpec[keyPath: field] = value
    return .field("spec.\(path)")
  }

  private mutating func recordLostSetting(
    _ name: String, of old: ExistingWorkload, value: String? = nil,
    _ remediation: LostSetting.Remediation?
  ) {
    guard let remediation else { return }
    lostSettings.append(
      LostSetting(object: old.description, name: name, value: value, remediation: remediation))
  }
}

extension ImageReference {
  /// The version in the tag, or `nil` if the tag is not a version.
  fileprivate var release: SemanticVersion? {
    SemanticVersion(String((tag ?? "").drop { $0 == "v" }))
  }

  /// Returns whether this image is a later release of the same software, regardless of the registry.
  fileprivate func isLaterRelease(than other: ImageReference) -> Bool {
    guard name == other.name, let release, let otherRelease = other.release else { return false }
    return release > otherRelease
  }
}

extension JSONValue {
  /// Whether the value is equivalent to an omitted field.
  fileprivate var isEmpty: Bool {
    isNull || self == false || self == "" || arrayValue?.isEmpty == true
      || objectValue?.isEmpty == true
  }
}

/// A section of the MetalLB spec in which every field is optional.
private protocol SpecSection {
  static var empty: Self { get }
}

extension MetalLB.Failover: SpecSection { fileprivate static var empty: Self { Self() } }
extension MetalLB.Extensions: SpecSection { fileprivate static var empty: Self { Self() } }
extension MetalLB.ComponentConfig: SpecSection { fileprivate static var empty: Self { Self() } }
extension MetalLB.FRRK8sConfig: SpecSection { fileprivate static var empty: Self { Self() } }

extension Optional where Wrapped: SpecSection {
  /// The section, or an empty section if it is `nil`. Setting a field through this property creates the section.
  fileprivate var orEmpty: Wrapped {
    get { self ?? .empty }
    set { self = newValue }
  }
}
