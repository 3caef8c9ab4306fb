import KubernetesAPI
import MetalLBAPI

/// The translation rules for the values of upstream's `metallb` Helm chart.
enum UpstreamChart {
  static let rules =
    generalRules + monitoringRules + alertingRules + controllerRules + speakerRules + backendRules
    + networkPolicyRules

  static let walker = ValueWalker(
    rules,
    toggledGroups: [
      "prometheus.podMonitor", "prometheus.serviceMonitor", "prometheus.prometheusRule",
    ],
    subcharts: ["frr-k8s": "only alwaysBlock and the images can be set for the frr-k8s subchart"])

  private static let generalRules: [ChartValueRule] = [
    .ignored(
      "imagePullSecrets", default: [], "add the pull secrets to the ServiceAccounts instead"),
    .ignored("nameOverride", default: "", "object names are not configurable"),
    .ignored("fullnameOverride", default: "", "object names are not configurable"),
    .string("loadBalancerClass") { $0.spec.loadBalancerClass = $1 },
    .ignored("rbac.create", default: true, "RBAC objects are always created"),
    .environmentVariable("tls.cipherSuites", name: "TLS_CIPHER_SUITES"),
    .environmentVariable("tls.curvePreferences", name: "TLS_CURVE_PREFERENCES"),
    .environmentVariable("tls.minVersion", name: "TLS_MIN_VERSION"),
    .ignored("tls.controllerMetricsTLSSecret", default: "", metricsCertificatesMessage),
    .ignored("tls.speakerMetricsTLSSecret", default: "", metricsCertificatesMessage),
    .ignored("crds.enabled", default: true, "CRDs are always installed"),
    .custom("crds.validationFailurePolicy") { builder, value, _ throws(ChartValueError) in
      guard let policy = WebhookFailurePolicy(rawValue: try value.requireString()) else {
        throw ChartValueError("expected Fail or Ignore")
      }
      builder.options.validationFailurePolicy = policy
    },
    .ignored("prometheusOperator", default: [:], "use prometheus.serviceMonitor instead"),
    .ignored("existingConfigMap", default: "", "the ConfigMap must be named 'config'"),
    .custom("configInline") { builder, value, _ throws(ChartValueError) in
      try builder.addConfigMap(value)
    },
    // Helm adds these values when the chart is a subchart.
    .ignored("global", default: [:], "global values are not used"),
    .ignored("enabled", default: true, "this value applies only to a parent chart"),
  ]

  private static let metricsCertificatesMessage =
    "metrics certificates are self-signed, or issued by the service CA on OpenShift"

  private static let monitoringRules: [ChartValueRule] =
    [
      .ignored(
        "prometheus.scrapeAnnotations", default: false,
        "use prometheus.serviceMonitor.enabled instead"),
      .port("prometheus.metricsPort", variable: "METRICS_PORT", defaultValue: 9120),
      .ignored("prometheus.rbacPrometheus", default: true, manualRBACMessage),
      .ignored("prometheus.serviceAccount", default: "", manualRBACMessage),
      .ignored("prometheus.namespace", default: "", manualRBACMessage),
      .ignored(
        "prometheus.rbacProxy", default: [:],
        "each component authorizes metrics requests without a proxy"),
    ] + monitorRules(for: "podMonitor") + monitorRules(for: "serviceMonitor")

  private static let manualRBACMessage =
    "grant RBAC permissions to the Prometheus ServiceAccount separately"

  private static func monitorRules(for kind: String) -> [ChartValueRule] {
    let path = "prometheus.\(kind)"
    var rules = [
      ChartValueRule.flag("\(path).enabled") { builder, isEnabled in
        if isEnabled { builder.enabledMonitorKinds.insert(kind) }
      }
    ]
    let groups = [path, "\(path).speaker", "\(path).controller"]
    rules += groups.map { labelsRule(group: $0, kind: kind) }
    rules += [
      .ignored("\(path).jobLabel", default: "app.kubernetes.io/name", fixedMonitorsMessage),
      .ignored("\(path).interval", default: .null, fixedMonitorsMessage),
      .ignored("\(path).metricRelabelings", default: [], fixedMonitorsMessage),
      .ignored("\(path).relabelings", default: [], fixedMonitorsMessage),
    ]
    for group in groups {
      rules += [
        .ignored("\(group).annotations", default: [:], fixedMonitorsMessage),
        .ignored("\(group).tlsConfig", default: ["insecureSkipVerify": true], fixedMonitorsMessage),
      ]
    }
    return rules
  }

  private static func labelsRule(group: String, kind: String) -> ChartValueRule {
    .custom("\(group).additionalLabels") { builder, value, _ throws(ChartValueError) in
      guard !value.isEmptyValue else { return }
      guard let labels = value.objectValue else {
        throw ChartValueError("expected a map of labels")
      }
      for (key, label) in labels {
        builder.prometheusLabels[kind, default: [:]][key] = label.stringValue ?? label.jsonText
      }
    }
  }

  private static let alertingRules: [ChartValueRule] =
    [
      ChartValueRule.flag("prometheus.prometheusRule.enabled") { $0.hasPrometheusRules = $1 },
      labelsRule(group: "prometheus.prometheusRule", kind: "prometheusRule"),
      .ignored("prometheus.prometheusRule.annotations", default: [:], fixedRulesMessage),
      .ignored("prometheus.prometheusRule.extraAlerts", default: [], fixedRulesMessage),
      .custom("prometheus.prometheusRule.addressPoolUsage.thresholds") {
        builder, value, path throws(ChartValueError) in
        let percents = (value.arrayValue ?? []).map { $0["percent"]?.integerValue }
        if percents != [75, 85, 95] { builder.report(.withoutEffect, path, fixedRulesMessage) }
      },
    ]
    + [
      ("staleConfig", "warning"), ("configNotLoaded", "warning"),
      ("addressPoolExhausted", "critical"), ("addressPoolUsage", "warning"),
      ("bgpSessionDown", "critical"),
    ].flatMap { (alert: String, severity: String) -> [ChartValueRule] in
      let path = "prometheus.prometheusRule.\(alert)"
      return [
        .ignored("\(path).enabled", default: true, fixedRulesMessage),
        .ignored("\(path).excludePools", default: "", fixedRulesMessage),
        .ignored("\(path).labels", default: ["severity": .string(severity)], fixedRulesMessage),
      ]
    }

  private static let fixedRulesMessage = "the alerting rules are not configurable"
  private static let fixedMonitorsMessage =
    "the operator configures monitors automatically for the platform"

  private static let networkPolicyRules: [ChartValueRule] = [
    .flag("networkpolicies.enabled") { $0.areNetworkPoliciesDisabled = !$1 },
    .ignored(
      "networkpolicies.defaultDeny", default: false,
      "the NetworkPolicies select only MetalLB's own Pods"),
    // The chart's default port may be wrong for this cluster. Omit the default and let the operator detect the port.
    .port("networkpolicies.apiPort", variable: "KUBERNETES_API_PORT", defaultValue: 6443),
  ]

  private static let controllerRules: [ChartValueRule] =
    componentRules("controller", .controller, podConfig: \.controllerConfig)
    + [
      .ignored(
        "controller.webhookMode", default: "enabled", "webhooks run in a separate Deployment"),
      .ignored(
        "controller.strategy", default: ["type": "RollingUpdate"],
        "the update strategy is always RollingUpdate"),
      .ignored(
        "controller.securityContext",
        default: ["runAsUser": 65534, "runAsNonRoot": true, "fsGroup": 65534],
        "the operator sets the security context for the platform"),
      .specField(
        "controller.nodeSelector", \.controllerNodeSelector, "a map of labels with string values"),
      .specField("controller.tolerations", \.controllerTolerations, "a list of tolerations"),
    ]

  private static let speakerRules: [ChartValueRule] =
    componentRules("speaker", .speaker, podConfig: \.speakerConfig)
    + [
      .specField("speaker.nodeSelector", \.nodeSelector, "a map of labels with string values"),
      .specField("speaker.tolerations", \.speakerTolerations, "a list of tolerations"),
      .ignored(
        "speaker.updateStrategy", default: ["type": "RollingUpdate"],
        "the update strategy is always RollingUpdate"),
      .ignored(
        "speaker.securityContext", default: [:], "the operator sets the required capabilities"),
      .ignored(
        "speaker.tolerateMaster", default: true, "speakers always tolerate the control plane taints"
      ),
      .ignored("speaker.memberlist.enabled", default: true, "memberlist is always enabled"),
      .port("speaker.memberlist.mlBindPort", variable: "MEMBER_LIST_BIND_PORT", defaultValue: 7946),
      .ignored(
        "speaker.memberlist.mlBindAddrOverride", default: "",
        "memberlist always binds to the Pod IP"),
      .ignored(
        "speaker.memberlist.mlSecretKeyPath", default: "/etc/ml_secret_key", fixedPathMessage),
      .ignored("speaker.wanConfig", default: false, memberlistTimingMessage),
      .ignored("speaker.memberlist.wanConfig", default: false, memberlistTimingMessage),
      .ignored(
        "speaker.excludeInterfaces.enabled", default: true,
        "the default interface exclusions always apply"),
      .flag("speaker.ignoreExcludeLB") { $0.ignoresExclusionLabel = $1 },
      .ignored("speaker.bgpDebounceTimeout", default: 3000, "BGP changes are applied immediately"),
      .ignored("speaker.secretName", default: "", "the Secret is always named metallb-memberlist"),
      .ignored(
        "speaker.startupProbe",
        default: ["enabled": true, "failureThreshold": 30, "periodSeconds": 5], fixedProbesMessage),
      .string("speaker.gratuitousARPInterval") { $0.spec.speakerGratuitousARPInterval = $1 },
      .ignored("speaker.reloader.resources", default: [:], sharedResourcesMessage),
      .ignored("speaker.frrMetrics.resources", default: [:], sharedResourcesMessage),
      .ignored("speaker.initContainers", default: [:], sharedResourcesMessage),
    ]

  private static let sharedResourcesMessage =
    "speaker.frr.resources applies to all sidecars and init containers"
  private static let memberlistTimingMessage =
    "set the memberlist timing in ConfigMap metallb-memberlist-config instead"
  private static let fixedPathMessage = "the path is not configurable"
  private static let fixedProbesMessage = "probe settings other than the port are not configurable"

  private static let backendRules: [ChartValueRule] = [
    .flag("speaker.frr.enabled") { $0.isFRREnabled = $1 },
    .port("speaker.frr.metricsPort", variable: "FRR_METRICS_PORT", defaultValue: 9121),
    .ignored(
      "speaker.frr.secureMetricsPort", default: 9121,
      "metrics are always served over HTTPS on speaker.frr.metricsPort"),
    .custom("speaker.frr.resources") { builder, value, _ throws(ChartValueError) in
      guard !value.isEmptyValue else { return }
      var extensions = builder.spec.extensions ?? MetalLB.Extensions()
      extensions.sidecarResources = value
      builder.spec.extensions = extensions
    },
    .ignored(
      "speaker.frr.securityContext", default: [:], "the operator sets the required capabilities"),
    .ignored("speaker.frr.tiniPath", default: "/sbin/tini", fixedPathMessage),
    .ignored("speaker.frr.dockerStartPath", default: "/usr/lib/frr/docker-start", fixedPathMessage),
    .ignored("speaker.frr.image.pullPolicy", default: "", pullPolicyMessage),
    .image("speaker.frr.image.repository", .frr, \.repository),
    .image("speaker.frr.image.tag", .frr, \.tag),
    .flag("frrk8s.enabled") { $0.isFRRK8sEnabled = $1 },
    .flag("frrk8s.external") { $0.isFRRK8sExternal = $1 },
    .string("frrk8s.namespace") { builder, name in
      builder.updateFRRK8sConfig { $0.namespace = name }
    },
    .flag("frrk8s.secretPassthrough") { builder, isEnabled in
      if isEnabled { builder.updateFRRK8sConfig { $0.secretPassthrough = true } }
    },
    .alwaysBlock("frr-k8s.alwaysBlock"),
    .alwaysBlock("frr-k8s.frrk8s.alwaysBlock"),
    .image("frr-k8s.frrk8s.image.repository", .frrK8s, \.repository),
    .image("frr-k8s.frrk8s.image.tag", .frrK8s, \.tag),
    .image("frr-k8s.frrk8s.frr.image.repository", .frr, \.repository),
    .image("frr-k8s.frrk8s.frr.image.tag", .frr, \.tag),
  ]

  private static let pullPolicyMessage =
    "the default Kubernetes pull policy for the image tag applies"

  /// Returns the rules for the values that the controller and the speaker have in common.
  private static func componentRules(
    _ name: String, _ component: ChartValuesBuilder.ImageComponent,
    podConfig: any WritableKeyPath<MetalLB.Spec, MetalLB.ComponentConfig?> & Sendable
  ) -> [ChartValueRule] {
    var rules: [ChartValueRule] = [
      .custom("\(name).enabled") { builder, value, path throws(ChartValueError) in
        guard try !value.requireBool() else { return }
        if component == .speaker { builder.isSpeakerEnabled = false }
        builder.report(.withoutEffect, path, "the controller and speakers are always deployed")
      },
      .custom("\(name).logLevel") { builder, value, _ throws(ChartValueError) in
        let level = try value.requireString()
        guard ["all", "debug", "info", "warn", "error", "none"].contains(level) else {
          throw ChartValueError("expected all, debug, info, warn, error or none")
        }
        builder.logLevels[name] = level
      },
      .ignored("\(name).command", default: "/\(name)", "the container command is not configurable"),
      .ignored("\(name).image.pullPolicy", default: "", pullPolicyMessage),
      .image("\(name).image.repository", component, \.repository),
      .image("\(name).image.tag", component, \.tag),
      .ignored(
        "\(name).serviceAccount", default: ["create": true, "name": "", "annotations": [:]],
        "ServiceAccounts are not configurable"),
      .ignored("\(name).labels", default: [:], "labels are not configurable"),
      .ignored(
        "\(name).revisionHistoryLimit", default: 10,
        "the Kubernetes default of 10 revisions applies"),
      .ignored("\(name).extraContainers", default: [], "extra containers are not supported"),
      .podSetting("\(name).resources", podConfig, \.resources, "resource requirements") { $0 },
      .podSetting("\(name).affinity", podConfig, \.affinity, "an affinity") { $0 },
      .podSetting("\(name).podAnnotations", podConfig, \.annotations, "a map of strings") {
        try $0.decode([String: String].self)
      },
      .podSetting("\(name).priorityClassName", podConfig, \.priorityClassName, "a string") {
        try $0.decode(String.self)
      },
      .podSetting("\(name).runtimeClassName", podConfig, \.runtimeClassName, "a string") {
        try $0.decode(String.self)
      },
    ]
    for probe in ["livenessProbe", "readinessProbe"] {
      rules.append(
        .custom("\(name).\(probe).port") { builder, value, path throws(ChartValueError) in
          builder.healthPorts[path] = try value.requirePort()
        })
      let defaults: [(String, JSONValue)] = [
        ("enabled", true), ("failureThreshold", 3), ("initialDelaySeconds", 10),
        ("periodSeconds", 10), ("successThreshold", 1), ("timeoutSeconds", 1),
      ]
      rules += defaults.map {
        .ignored("\(name).\(probe).\($0)", default: $1, fixedProbesMessage)
      }
    }
    return rules
  }
}
