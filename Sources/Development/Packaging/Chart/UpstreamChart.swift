import KubernetesAPI
import OperatorRendering

/// The values of upstream's `metallb` Helm chart. The schema, the README and the installation notes of ``HelmChart``
/// are generated from this list. Only the chart's templates translate the values.
enum UpstreamChart {
  struct Value {
    /// The path of the value, such as `speaker.frr.enabled`. It also covers all nested values.
    var path: String
    /// Upstream's default and the reason why the value is ignored, or nil if the value has an effect.
    var ignored: (defaultValue: JSONValue, reason: String)?
    /// Whether the value restricts access. Any other value than the default then fails the release.
    var isRestriction = false

    fileprivate static func supported(_ path: String) -> Value { Value(path: path) }

    fileprivate static func ignored(_ path: String, default value: JSONValue, _ reason: String)
      -> Value
    {
      Value(path: path, ignored: (value, reason))
    }

    fileprivate static func rejected(_ path: String, default value: JSONValue, _ reason: String)
      -> Value
    {
      Value(path: path, ignored: (value, reason), isRestriction: true)
    }
  }

  static let values: [Value] = [
    mappedValues, generalValues, monitoringValues, alertingValues, controllerValues, speakerValues,
    backendValues, networkPolicyValues,
  ].flatMap { $0 }

  /// The values that map directly to a field of the MetalLB resource or to a variable of the operator.
  private static let mappedValues: [Value] =
    [HelmChart.specFieldsByValuePath, ChartConventions.variablesByValuePath].flatMap {
      $0.keys.sorted()
    }
    .map { .supported($0) }

  private static let generalValues: [Value] = [
    .supported("imagePullSecrets"),
    .ignored("nameOverride", default: "", "object names are not configurable"),
    .ignored("fullnameOverride", default: "", "object names are not configurable"),
    .ignored("psp.create", default: true, "Kubernetes no longer has PodSecurityPolicies"),
    .rejected("rbac.create", default: true, "RBAC objects are always created"),
    .ignored("tls.controllerMetricsTLSSecret", default: "", metricsCertificatesMessage),
    .ignored("tls.speakerMetricsTLSSecret", default: "", metricsCertificatesMessage),
    .ignored("crds.enabled", default: true, "CRDs are always installed"),
    .supported("crds.validationFailurePolicy"),
    .ignored("prometheusOperator", default: [:], "use prometheus.serviceMonitor instead"),
    .ignored("existingConfigMap", default: "", "the ConfigMap must be named 'config'"),
    .supported("configInline"),
    // Helm adds these values to a subchart.
    .ignored("crds.global", default: [:], "global values are not used"),
    .ignored("global", default: [:], "global values are not used"),
    .ignored("enabled", default: true, "this value applies only to a parent chart"),
  ]

  private static let metricsCertificatesMessage =
    "metrics certificates are self-signed, or issued by the service CA on OpenShift"

  private static let monitoringValues: [Value] =
    [
      .supported("prometheus.scrapeAnnotations"),
      .ignored(
        "prometheus.secureMetricsPort", default: 9120,
        "metrics are always served over HTTPS on prometheus.metricsPort"),
      .ignored("prometheus.controllerMetricsTLSSecret", default: "", metricsCertificatesMessage),
      .ignored("prometheus.speakerMetricsTLSSecret", default: "", metricsCertificatesMessage),
      .supported("prometheus.rbacPrometheus"),
      .supported("prometheus.serviceAccount"),
      .supported("prometheus.namespace"),
      .ignored(
        "prometheus.rbacProxy", default: [:],
        "each component authorizes metrics requests without a proxy"),
    ] + monitorValues(for: "podMonitor") + monitorValues(for: "serviceMonitor")

  private static func monitorValues(for kind: String) -> [Value] {
    let path = "prometheus.\(kind)"
    let groups = [path, "\(path).speaker", "\(path).controller"]
    var values: [Value] = groups.map { .supported("\($0).additionalLabels") }
    values += [
      .ignored("\(path).jobLabel", default: "app.kubernetes.io/name", fixedMonitorsMessage),
      .ignored("\(path).interval", default: .null, fixedMonitorsMessage),
      .ignored("\(path).metricRelabelings", default: [], fixedMonitorsMessage),
      .ignored("\(path).relabelings", default: [], fixedMonitorsMessage),
    ]
    for group in groups {
      values += [
        .ignored("\(group).annotations", default: [:], fixedMonitorsMessage),
        .rejected(
          "\(group).tlsConfig", default: ["insecureSkipVerify": true], fixedMonitorsMessage),
      ]
    }
    return values
  }

  private static let alertingValues: [Value] =
    [
      Value.supported("prometheus.prometheusRule.additionalLabels"),
      .ignored("prometheus.prometheusRule.annotations", default: [:], fixedRulesMessage),
      .ignored("prometheus.prometheusRule.extraAlerts", default: [], fixedRulesMessage),
      .ignored(
        "prometheus.prometheusRule.addressPoolUsage.thresholds", default: usageThresholds,
        fixedRulesMessage),
    ]
    + [
      ("staleConfig", "warning"), ("configNotLoaded", "warning"),
      ("addressPoolExhausted", "critical"), ("addressPoolUsage", "warning"),
      ("bgpSessionDown", "critical"),
    ].flatMap { (alert: String, severity: String) -> [Value] in
      let path = "prometheus.prometheusRule.\(alert)"
      return [
        .supported("\(path).enabled"),
        .ignored("\(path).labels", default: ["severity": .string(severity)], fixedRulesMessage),
      ]
    }

  private static let usageThresholds: JSONValue = [
    ["percent": 75, "labels": ["severity": "warning"]],
    ["percent": 85, "labels": ["severity": "warning"]],
    ["percent": 95, "labels": ["severity": "critical"]],
  ]

  private static let fixedRulesMessage =
    "to customize an alert, disable it and create your own PrometheusRule"
  private static let fixedMonitorsMessage =
    "the operator configures monitors automatically for the platform"

  private static let networkPolicyValues: [Value] = [
    .supported("networkpolicies.enabled"),
    .supported("networkpolicies.defaultDeny"),
  ]

  private static let controllerValues: [Value] =
    componentValues("controller")
    + [
      .ignored(
        "controller.webhookMode", default: "enabled", "webhooks run in a separate Deployment"),
      .ignored(
        "controller.strategy", default: ["type": "RollingUpdate"],
        "the update strategy is always RollingUpdate"),
      .rejected(
        "controller.securityContext",
        default: ["runAsUser": 65534, "runAsNonRoot": true, "fsGroup": 65534],
        "the operator sets the security context for the platform"),
      .ignored("controller.enabled", default: true, "the controller is always deployed"),
    ]

  private static let speakerValues: [Value] =
    componentValues("speaker")
    + [
      .supported("speaker.enabled"),
      .ignored(
        "speaker.updateStrategy", default: ["type": "RollingUpdate"],
        "the update strategy is always RollingUpdate"),
      .rejected(
        "speaker.securityContext", default: [:], capabilitiesMessage),
      .rejected(
        "speaker.tolerateMaster", default: true, controlPlaneMessage
      ),
      .rejected("speaker.memberlist.enabled", default: true, "memberlist is always enabled"),
      .rejected(
        "speaker.memberlist.mlBindAddrOverride", default: "",
        "memberlist always binds to the Pod IP"),
      .ignored(
        "speaker.memberlist.mlSecretKeyPath", default: "/etc/ml_secret_key", fixedPathMessage),
      .ignored("speaker.wanConfig", default: false, memberlistTimingMessage),
      .ignored("speaker.memberlist.wanConfig", default: false, memberlistTimingMessage),
      .ignored(
        "speaker.excludeInterfaces.enabled", default: true,
        "the default interface exclusions always apply"),
      .ignored("speaker.bgpDebounceTimeout", default: 3000, "BGP changes are applied immediately"),
      .ignored("speaker.secretName", default: "", "the Secret is always named metallb-memberlist"),
      .ignored(
        "speaker.startupProbe",
        default: ["enabled": true, "failureThreshold": 30, "periodSeconds": 5], fixedProbesMessage),
      .ignored("speaker.reloader.resources", default: [:], sharedResourcesMessage),
      .ignored("speaker.frrMetrics.resources", default: [:], sharedResourcesMessage),
      .ignored("speaker.initContainers.cpFrrFiles.resources", default: [:], sharedResourcesMessage),
      .ignored("speaker.initContainers.cpReloader.resources", default: [:], sharedResourcesMessage),
      .ignored("speaker.initContainers.cpMetrics.resources", default: [:], sharedResourcesMessage),
    ]

  private static let controlPlaneMessage =
    "the control plane taints are always tolerated; select the nodes with speaker.nodeSelector or speaker.affinity"
  private static let accountsMessage = "ServiceAccounts are not configurable"
  private static let sharedResourcesMessage =
    "speaker.frr.resources applies to all sidecars and init containers"
  private static let memberlistTimingMessage =
    "set the memberlist timing in ConfigMap metallb-memberlist-config instead"
  private static let fixedPathMessage = "the path is not configurable"
  private static let fixedProbesMessage = "probe settings other than the port are not configurable"

  private static let backendValues: [Value] = [
    .supported("speaker.frr.enabled"),
    .ignored(
      "speaker.frr.secureMetricsPort", default: 9121,
      "metrics are always served over HTTPS on speaker.frr.metricsPort"),
    .rejected("speaker.frr.securityContext", default: frrSecurityContext, capabilitiesMessage),
    .ignored("speaker.frr.logLevel", default: "informational", "use speaker.logLevel instead"),
    .ignored("speaker.frr.tiniPath", default: "/sbin/tini", fixedPathMessage),
    .ignored("speaker.frr.dockerStartPath", default: "/usr/lib/frr/docker-start", fixedPathMessage),
    .ignored("speaker.frr.image.pullPolicy", default: "", pullPolicyMessage),
    .supported("speaker.frr.image.repository"),
    .supported("speaker.frr.image.tag"),
    .supported("frrk8s.enabled"),
    .supported("frrk8s.external"),
    .supported("frr-k8s.frrk8s.image.repository"),
    .supported("frr-k8s.frrk8s.image.tag"),
    .supported("frr-k8s.frrk8s.frr.image.repository"),
    .supported("frr-k8s.frrk8s.frr.image.tag"),
    .rejected(
      "frr-k8s.frrk8s.frr.securityContext", default: frrSecurityContext, capabilitiesMessage),
    .rejected("frr-k8s.rbac.create", default: true, "RBAC objects are always created"),
    .rejected("frr-k8s.frrk8s.serviceAccount.create", default: true, accountsMessage),
    .rejected("frr-k8s.frrk8s.tolerateMaster", default: true, controlPlaneMessage),
  ]

  private static let frrSecurityContext: JSONValue = [
    "allowPrivilegeEscalation": false,
    "capabilities": ["add": ["NET_ADMIN", "NET_RAW", "SYS_ADMIN", "NET_BIND_SERVICE"]],
    "readOnlyRootFilesystem": true,
  ]
  private static let capabilitiesMessage = "the operator sets the required capabilities"
  private static let pullPolicyMessage =
    "the default Kubernetes pull policy for the image tag applies"

  /// Returns the values that the controller and the speaker have in common.
  private static func componentValues(_ name: String) -> [Value] {
    var values: [Value] = [
      .supported("\(name).logLevel"),
      .ignored("\(name).command", default: "/\(name)", "the container command is not configurable"),
      .ignored("\(name).image.pullPolicy", default: "", pullPolicyMessage),
      .supported("\(name).image.repository"),
      .supported("\(name).image.tag"),
      .rejected("\(name).serviceAccount.create", default: true, accountsMessage),
      .ignored("\(name).serviceAccount.name", default: "", accountsMessage),
      .ignored("\(name).serviceAccount.annotations", default: [:], accountsMessage),
      .ignored(
        "\(name).revisionHistoryLimit", default: 10,
        "the Kubernetes default of 10 revisions applies"),
      .ignored("\(name).extraContainers", default: [], "extra containers are not supported"),
    ]
    for probe in ["livenessProbe", "readinessProbe"] {
      let defaults: [(String, JSONValue)] = [
        ("enabled", true), ("failureThreshold", 3), ("initialDelaySeconds", 10),
        ("periodSeconds", 10), ("successThreshold", 1), ("timeoutSeconds", 1),
      ]
      values += defaults.map {
        .ignored("\(name).\(probe).\($0)", default: $1, fixedProbesMessage)
      }
    }
    return values
  }
}
