package import KubernetesAPI
import MetalLBAPI

/// Renders the monitors and alerting rules for the Prometheus Operator (`monitoring.coreos.com/v1`).
package enum Monitors {
  package static let serviceMonitor = resource(kind: "ServiceMonitor", plural: "servicemonitors")
  package static let podMonitor = resource(kind: "PodMonitor", plural: "podmonitors")
  package static let prometheusRule = resource(kind: "PrometheusRule", plural: "prometheusrules")
  package static let group = "monitoring.coreos.com"
  /// The label of a Service or a Pod that becomes the `job` label of its series.
  package static let jobLabel = "app.kubernetes.io/name"

  /// The Prometheus Operator kinds, in apply order.
  package static let kinds = [podMonitor, serviceMonitor, prometheusRule]

  private static func resource(kind: String, plural: String) -> ResourceKind {
    ResourceKind(group: group, version: "v1", kind: kind, plural: plural)
  }

  static func render(_ input: RenderingInput) -> [RenderedObject] {
    var objects: [RenderedObject] = []
    switch input.environment.monitors {
    case .none: break
    case .pods: objects += MetricsTarget.all(input).map { podMonitor($0, input) }
    case .services: objects += MetricsTarget.all(input).map { serviceMonitor($0, input) }
    }
    if input.environment.createsPrometheusRules { objects.append(PrometheusRules.render(input)) }
    return objects
  }

  /// Returns the Secret with a bearer token that can only read metrics. Kubernetes populates the Secret, and the
  /// installation provides the service account.
  static func metricsTokenSecret(_ input: RenderingInput) -> Secret? {
    guard MetricsTarget.all(input).contains(where: { usesMetricsToken($0, input) }) else {
      return nil
    }
    return Secret(
      metadata: ObjectMeta(
        name: ObjectName.metricsTokenSecret, namespace: input.namespace,
        annotations: [
          "kubernetes.io/service-account.name": input.environment.nameAffixes(
            ServiceAccountName.metricsReader)
        ]),
      type: "kubernetes.io/service-account-token")
  }

  /// Prometheus has a privileged token, which it must not send to a server that it cannot verify.
  private static func usesMetricsToken(_ target: MetricsTarget, _ input: RenderingInput) -> Bool {
    switch input.environment.monitors {
    case .none: false
    case .pods: true
    case .services: !target.hasIssuedCertificate(input)
    }
  }

  private static let metricsTokenAuthorization: JSONValue = [
    "credentials": ["name": .string(ObjectName.metricsTokenSecret), "key": "token"]
  ]

  private static func serviceMonitor(
    _ target: MetricsTarget, _ input: RenderingInput
  ) -> RenderedObject {
    let endpoints = target.ports(input).map { port in
      var endpoint: JSONObject = [
        "port": .string(port.name), "honorLabels": true, "scheme": "https",
      ]
      if usesMetricsToken(target, input) {
        endpoint["authorization"] = metricsTokenAuthorization
      } else {
        endpoint["bearerTokenFile"] = "/var/run/secrets/kubernetes.io/serviceaccount/token"
      }
      endpoint["tlsConfig"] = tlsConfig(target, input)
      if target == .frrK8s { endpoint["metricRelabelings"] = frrK8sRelabelings }
      return JSONValue.object(endpoint)
    }
    return monitor(
      serviceMonitor, target.monitorName, target, input,
      endpoints: ("endpoints", endpoints), selector: ["name": target.serviceName])
  }

  private static func podMonitor(
    _ target: MetricsTarget, _ input: RenderingInput
  ) -> RenderedObject {
    let endpoints = target.ports(input).map { port in
      var endpoint: JSONObject = [
        "port": .string(port.name),
        "path": "/metrics",
        "honorLabels": true,
        "scheme": "https",
      ]
      endpoint["authorization"] = metricsTokenAuthorization
      // A PodMonitor has no CA to verify the certificates against.
      endpoint["tlsConfig"] = ["insecureSkipVerify": true]
      if target == .frrK8s { endpoint["metricRelabelings"] = frrK8sRelabelings }
      return JSONValue.object(endpoint)
    }
    return monitor(
      podMonitor, target.rawValue, target, input,
      endpoints: ("podMetricsEndpoints", endpoints), selector: target.podLabels)
  }

  /// Returns the TLS settings for scraping. OpenShift issues the certificates, and its Prometheus has the CA bundle.
  private static func tlsConfig(_ target: MetricsTarget, _ input: RenderingInput) -> JSONValue {
    guard target.hasIssuedCertificate(input) else { return ["insecureSkipVerify": true] }
    let client = "/etc/prometheus/secrets/metrics-client-certs"
    return [
      "caFile": "/etc/prometheus/configmaps/serving-certs-ca-bundle/service-ca.crt",
      "certFile": .string("\(client)/tls.crt"),
      "keyFile": .string("\(client)/tls.key"),
      "serverName": .string("\(target.serviceName).\(input.namespace).svc"),
      "insecureSkipVerify": false,
    ]
  }

  /// The relabeling rules that rename the session metrics of frr-k8s to the MetalLB names that dashboards expect.
  private static let frrK8sRelabelings: JSONValue = .array(
    ["bgp", "bfd"].map { family in
      [
        "action": "replace",
        "regex": .string("frrk8s_\(family)_(.*)"),
        "replacement": .string("metallb_\(family)_$1"),
        "sourceLabels": ["__name__"],
        "targetLabel": "__name__",
      ]
    })

  private static func monitor(
    _ resource: ResourceKind, _ name: String, _ target: MetricsTarget, _ input: RenderingInput,
    endpoints: (field: String, values: [JSONValue]), selector: [String: String]
  ) -> RenderedObject {
    RenderedObject(
      resource,
      [
        "metadata": [
          "name": .string(name),
          "namespace": .string(input.namespace),
          "labels": .strings(target.objectLabels.merging(input.environment.monitorLabels) { $1 }),
        ],
        "spec": [
          endpoints.field: .array(endpoints.values),
          "jobLabel": .string(jobLabel),
          "namespaceSelector": ["matchNames": [.string(input.namespace)]],
          "selector": ["matchLabels": .strings(selector)],
        ],
      ])
  }
}
