import KubernetesAPI

/// The headless Services that Prometheus uses to discover metrics endpoints.
///
/// On OpenShift, the Services of the Pods that need serving certificates are always rendered. An annotation on
/// each Service makes OpenShift issue the certificate.
enum MetricsServices {
  static func render(_ input: RenderingInput) -> [Service] {
    MetricsTarget.all(input)
      .filter { $0.hasIssuedCertificate(input) || input.environment.monitors == .services }
      .map { service($0, input) }
  }

  private static func service(_ target: MetricsTarget, _ input: RenderingInput) -> Service {
    var annotations: [String: String] = [:]
    if target.hasIssuedCertificate(input) {
      annotations[OpenShiftAnnotation.servingCertificate] = target.certificateSecretName
    }
    var spec = Service.Spec()
    spec.clusterIP = "None"
    spec.selector = target.podLabels
    spec.ports = target.ports(input).map { name, port in
      .init(name: name, protocol: .tcp, port: port, targetPort: .string(name))
    }
    let name = target.serviceName
    var labels = target.serviceLabels
    labels["name"] = name
    // A ServiceMonitor takes the name of its job from a label of the Service.
    labels[Monitors.jobLabel] = input.environment.monitorLabels[Monitors.jobLabel]
    return Service(
      metadata: ObjectMeta(
        name: name, namespace: input.namespace,
        labels: labels, annotations: annotations),
      spec: spec)
  }
}

/// A component whose Pods expose metrics.
enum MetricsTarget: String {
  case controller
  case speaker
  case frrK8s = "frr-k8s"
  case `operator` = "metallb-operator"
  case webhookServer = "metallb-webhook-server"

  static func all(_ input: RenderingInput) -> [MetricsTarget] {
    let onNodes: [MetricsTarget] = input.backend == .frrK8s ? [.speaker, .frrK8s] : [.speaker]
    return [.controller] + (input.runsSpeakers ? onNodes : []) + [.operator, .webhookServer]
  }

  /// Returns whether OpenShift issues the certificate. The operator and the webhook server start before their Services
  /// exist, so their certificates are always self-signed.
  func hasIssuedCertificate(_ input: RenderingInput) -> Bool {
    switch self {
    case .controller, .speaker, .frrK8s: input.platform == .openshift
    case .operator, .webhookServer: false
    }
  }

  var serviceName: String { "\(rawValue)-monitor-service" }
  var monitorName: String { "\(rawValue)-monitor" }

  var podLabels: [String: String] {
    switch self {
    case .controller, .speaker: ObjectLabels.pod(rawValue)
    case .frrK8s: ObjectLabels.frrK8sPod
    case .operator: OperatorDeployment.podLabels
    case .webhookServer: WebhookServerDeployment.labels
    }
  }

  var objectLabels: [String: String] {
    switch self {
    case .controller, .speaker: ObjectLabels.object(rawValue)
    case .frrK8s: ObjectLabels.frrK8sObject
    case .operator, .webhookServer: podLabels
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
    case .operator, .webhookServer: return [("metricshttps", OperatorDeployment.metricsPort)]
    case .speaker:
      return [("metricshttps", ports.metrics)]
        + (input.runsFRRInSpeaker ? [("frrmetricshttps", ports.frrMetrics)] : [])
    case .frrK8s:
      return [("metricshttps", ports.frrK8sMetrics), ("frrmetricshttps", ports.frrK8sFRRMetrics)]
    }
  }
}
