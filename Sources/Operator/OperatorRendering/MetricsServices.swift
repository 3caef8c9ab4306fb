import KubernetesAPI

/// The headless Services that Prometheus uses to discover metrics endpoints.
///
/// On OpenShift, these Services are always rendered, because the Pods need serving certificates. An annotation on
/// each Service makes OpenShift issue them.
enum MetricsServices {
  static func render(_ input: RenderingInput) -> [Service] {
    guard input.platform == .openshift || input.environment.monitors == .services else {
      return []
    }
    return MetricsTarget.all(input).map { service($0, input) }
  }

  private static func service(_ target: MetricsTarget, _ input: RenderingInput) -> Service {
    var annotations = [
      "prometheus.io/scrape": "true", "prometheus.io/scheme": "https",
    ]
    if target == .frrK8s { annotations["prometheus.io/scheme"] = nil }
    if input.platform == .openshift {
      annotations[OpenShiftAnnotation.servingCertificate] = target.certificateSecretName
    }
    var spec = Service.Spec()
    spec.clusterIP = "None"
    spec.selector = target.podLabels
    spec.ports = target.ports(input).map { name, port in
      .init(name: name, protocol: .tcp, port: port, targetPort: .string(name))
    }
    let name = target.serviceName
    return Service(
      metadata: ObjectMeta(
        name: name, namespace: input.namespace,
        labels: target.serviceLabels.merging(["name": name]) { $1 }, annotations: annotations),
      spec: spec)
  }
}

/// A component whose Pods expose metrics.
enum MetricsTarget: String, CaseIterable {
  case controller
  case speaker
  case frrK8s = "frr-k8s"

  static func all(_ input: RenderingInput) -> [MetricsTarget] {
    guard input.runsSpeakers else { return [.controller] }
    return input.backend == .frrK8s ? allCases : [.controller, .speaker]
  }

  var serviceName: String { "\(rawValue)-monitor-service" }
  var monitorName: String { "\(rawValue)-monitor" }

  var podLabels: [String: String] {
    switch self {
    case .controller, .speaker: ObjectLabels.pod(rawValue)
    case .frrK8s: ObjectLabels.frrK8sPod
    }
  }

  var objectLabels: [String: String] {
    switch self {
    case .controller, .speaker: ObjectLabels.object(rawValue)
    case .frrK8s: ObjectLabels.frrK8sObject
    }
  }

  /// The labels of the metrics Service, other than its `name` label.
  fileprivate var serviceLabels: [String: String] { self == .controller ? [:] : objectLabels }

  /// The name of the Secret that holds the OpenShift-issued certificate for the metrics Service.
  var certificateSecretName: String { "\(rawValue)-certs-secret" }

  /// Returns the names and numbers of the ports that serve `/metrics`.
  func ports(_ input: RenderingInput) -> [(name: String, port: Int)] {
    let ports = input.environment.ports
    switch self {
    case .controller: return [("metricshttps", ports.metrics)]
    case .speaker:
      return [("metricshttps", ports.metrics)]
        + (input.runsFRRInSpeaker ? [("frrmetricshttps", ports.frrMetrics)] : [])
    case .frrK8s:
      return [("metricshttps", ports.frrK8sMetrics), ("frrmetricshttps", ports.frrK8sFRRMetrics)]
    }
  }
}
