import KubernetesAPI
import MetalLBAPI

/// Accumulates Helm values as they are read, and combines related values at the end.
struct ChartValuesBuilder {
  var spec = MetalLB.Spec()
  var options = ChartValues.InstallOptions()
  var objects: [JSONValue] = []
  var problems: [ChartProblem] = []
  /// The image repository and tag of each component.
  var images: [ImageComponent: ImageParts] = [:]
  /// The log levels of the controller and the speaker. The MetalLB resource has a single level for both.
  var logLevels: [String: String] = [:]
  var enabledMonitorKinds: Set<String> = []
  /// The additional labels of each `prometheus` section, keyed by section name, such as `podMonitor`.
  var prometheusLabels: [String: [String: String]] = [:]
  var isFRREnabled: Bool?
  var isFRRK8sEnabled: Bool?
  var isFRRK8sExternal = false
  var isSpeakerEnabled = true
  var areNetworkPoliciesDisabled = false
  var hasPrometheusRules = false
  var ignoresExclusionLabel = false
  var healthPorts: [String: Int] = [:]
  /// The pool settings from the vendor pack's manifest flavor, keyed by their legacy ConfigMap keys.
  var vendorPackPool: [String: JSONValue] = [:]

  enum ImageComponent: Hashable, CaseIterable {
    case controller, speaker, frr, frrK8s

    /// The default image in the latest supported version of the chart.
    var chartDefault: (repository: String, tag: String) {
      switch self {
      case .controller: ("quay.io/metallb/controller", "v0.16.1")
      case .speaker: ("quay.io/metallb/speaker", "v0.16.1")
      case .frr: ("quay.io/frrouting/frr", "10.5.3")
      case .frrK8s: ("quay.io/metallb/frr-k8s", "v0.0.25")
      }
    }

    /// Whether this project provides its own image for the component.
    var hasReplacementImage: Bool {
      switch self {
      case .controller, .speaker: true
      case .frr, .frrK8s: false
      }
    }

    /// Whether the chart's default values specify a tag. Other images use the chart's version as their tag.
    var hasDefaultTag: Bool { self == .frr }
  }

  struct ImageParts: Hashable {
    var repository: String?
    var tag: String?
    /// The path of the most recently read value, used when reporting problems.
    var path = ""
  }

  mutating func report(_ reason: ChartProblem.Reason, _ path: String, _ message: String = "") {
    problems.append(ChartProblem(reason, path: path, message))
  }

  /// Returns the members of a mapping. Reports an error and returns nil for any other value.
  mutating func requireMapping(_ value: JSONValue, at path: String) -> JSONObject? {
    if value.objectValue == nil { report(.invalid, path, "expected a YAML mapping") }
    return value.objectValue
  }

  func buildSpec() -> MetalLB.Spec {
    var spec = spec
    spec.bgpBackend = backend
    // Use the more verbose of the two levels, so that neither component logs less than requested.
    let order = ["all", "debug", "info", "warn", "error", "none"]
    let levels = logLevels.values.compactMap(order.firstIndex)
    if let level = levels.min(), order[level] != "info" { spec.logLevel = order[level] }
    return spec
  }

  /// The BGP backend, or nil to let the operator choose. When the operator takes over an installation, it keeps the
  /// existing backend.
  ///
  /// The chart defaults to frr-k8s, with `speaker.frr` disabled. If both are disabled, it uses the native backend.
  private var backend: String? {
    if isFRRK8sExternal { return "frr-k8s-external" }
    if isFRREnabled == true { return "frr" }
    return isFRRK8sEnabled.map { $0 ? "frr-k8s" : "native" }
  }

  func buildOptions() -> ChartValues.InstallOptions {
    var options = options
    options.controllerImage = imageOverride(for: .controller) ?? options.controllerImage
    options.speakerImage = imageOverride(for: .speaker) ?? options.speakerImage
    options.frrImage = imageOverride(for: .frr)
    options.frrK8sImage = imageOverride(for: .frrK8s)
    if areNetworkPoliciesDisabled { options.environment["DISABLE_NETWORK_POLICIES"] = "true" }
    if let kind = enabledMonitorKinds.first {
      options.environment["MONITOR_LABELS"] = formattedLabels(ofSection: kind)
    }
    if hasPrometheusRules {
      options.environment["PROMETHEUSRULE_LABELS"] = formattedLabels(ofSection: "prometheusRule")
      options.environment["DEPLOY_PROMETHEUSRULES"] = "true"
    }
    if ignoresExclusionLabel { options.environment["IGNORE_EXCLUDE_LB"] = "true" }
    if enabledMonitorKinds == ["serviceMonitor"] {
      options.environment["DEPLOY_SERVICEMONITORS"] = "true"
    }
    if enabledMonitorKinds == ["podMonitor"] { options.environment["DEPLOY_PODMONITORS"] = "true" }
    if let port = healthPorts.values.first, port != 17472 {
      options.environment["OPERAND_LIVENESS_PORT"] = String(port)
    }
    return options
  }

  private func formattedLabels(ofSection kind: String) -> String? {
    prometheusLabels[kind]?.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",")
  }

  /// Returns the image that the values specify, or nil if they keep the chart's default. If the result is nil, the
  /// installation uses its own default image.
  private func imageOverride(for component: ImageComponent) -> String? {
    guard let parts = images[component], !hasOnlyUpstreamTag(component) else { return nil }
    let chart = component.chartDefault
    let name = parts.repository ?? chart.repository
    if name == chart.repository, parts.tag == (component.hasDefaultTag ? chart.tag : nil) {
      return nil
    }
    let tag = parts.tag ?? chart.tag
    return tag.hasPrefix("sha256:") ? "\(name)@\(tag)" : "\(name):\(tag)"
  }

  /// Returns whether the values set an image tag without a repository. Applies only to components that have a
  /// replacement image in this project.
  private func hasOnlyUpstreamTag(_ component: ImageComponent) -> Bool {
    guard component.hasReplacementImage, let parts = images[component] else { return false }
    return parts.repository == nil && parts.tag != nil
  }

  private var upstreamTagProblems: [ChartProblem] {
    ImageComponent.allCases.filter(hasOnlyUpstreamTag).map { component in
      ChartProblem(
        .withoutEffect, path: images[component]?.path ?? "",
        """
        \(images[component]?.tag ?? "") is an upstream release tag, so this version's image is used \
        instead; to run the upstream image, also set the repository
        """)
    }
  }

  /// A warning for each image that has a custom repository but no tag. The chart would use its own version as the
  /// tag, but the values do not include that version.
  private var missingTagProblems: [ChartProblem] {
    ImageComponent.allCases.compactMap { component in
      guard let parts = images[component], let repository = parts.repository, parts.tag == nil,
        repository != component.chartDefault.repository
      else { return nil }
      return ChartProblem(
        .assumed, path: parts.path,
        "no tag is set, so \(component.chartDefault.tag) is assumed; set the tag explicitly"
      )
    }
  }

  /// Returns problems for values that the chart rejects or that a single MetalLB resource cannot express.
  func conflicts() -> [ChartProblem] {
    var problems = missingTagProblems + upstreamTagProblems
    func reject(_ path: String, _ message: String) {
      problems.append(ChartProblem(.contradiction, path: path, message))
    }
    if isFRREnabled == true, isFRRK8sEnabled == true || isFRRK8sExternal {
      reject(
        "speaker.frr.enabled",
        "cannot be combined with frrk8s.enabled or frrk8s.external; disable one of them")
    }
    if isFRRK8sEnabled == true, isFRRK8sExternal {
      reject("frrk8s.external", "cannot be combined with frrk8s.enabled; disable one of them")
    }
    if isFRRK8sExternal, spec.frrk8sConfig?.namespace == nil {
      reject("frrk8s.external", "requires frrk8s.namespace")
    }
    if isFRRK8sEnabled == true, !isSpeakerEnabled {
      reject("frrk8s.enabled", "requires speaker.enabled to be true")
    }
    if enabledMonitorKinds.count > 1 {
      reject(
        "prometheus.podMonitor.enabled",
        "cannot be combined with prometheus.serviceMonitor.enabled; disable one of them")
    }
    if Set(healthPorts.values).count > 1 {
      reject(
        healthPorts.keys.sorted().first ?? "",
        "all controller and speaker probes share one port; set them to the same number")
    }
    if Set(logLevels.values).count > 1 {
      problems.append(
        ChartProblem(
          .withoutEffect, path: "controller.logLevel",
          "the controller and speakers share one log level, so the more verbose level is used"))
    }
    return problems
  }
}
