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
    .init(
      "imagePullSecrets",
      .ignored(default: [], "add the pull secrets to the ServiceAccounts instead")),
    .init("nameOverride", .ignored(default: "", "object names are not configurable")),
    .init("fullnameOverride", .ignored(default: "", "object names are not configurable")),
    .string("loadBalancerClass") { $0.spec.loadBalancerClass = $1 },
    .init("rbac.create", .ignored(default: true, "RBAC objects are always created")),
    .environmentVariable("tls.cipherSuites", "TLS_CIPHER_SUITES"),
    .environmentVariable("tls.curvePreferences", "TLS_CURVE_PREFERENCES"),
    .environmentVariable("tls.minVersion", "TLS_MIN_VERSION"),
    .init("tls.controllerMetricsTLSSecret", .ignored(default: "", metricsCertificatesMessage)),
    .init("tls.speakerMetricsTLSSecret", .ignored(default: "", metricsCertificatesMessage)),
    .init("crds.enabled", .ignored(default: true, "CRDs are always installed")),
    .init(
      "crds.validationFailurePolicy",
      .read { builder, value, _ throws(ChartValueError) in
        guard let policy = WebhookFailurePolicy(rawValue: try value.requireString()) else {
          throw ChartValueError("expected Fail or Ignore")
        }
        builder.options.validationFailurePolicy = policy
      }),
    .init("prometheusOperator", .ignored(default: [:], "use prometheus.serviceMonitor instead")),
    .init(
      "existingConfigMap", .ignored(default: "", "the ConfigMap must be named 'config'")),
    .init(
      "configInline",
      .read { builder, value, _ throws(ChartValueError) in try builder.addConfigMap(value) }),
    // Helm adds these values when the chart is a subchart.
    .init("global", .ignored(default: [:], "global values are not used")),
    .init("enabled", .ignored(default: true, "this value applies only to a parent chart")),
  ]

  private static let metricsCertificatesMessage =
    "metrics certificates are self-signed, or issued by the service CA on OpenShift"

  private static let monitoringRules: [ChartValueRule] =
    [
      .init(
        "prometheus.scrapeAnnotations",
        .ignored(default: false, "use prometheus.serviceMonitor.enabled instead")),
      .port("prometheus.metricsPort", "METRICS_PORT", defaultValue: 9120),
      .init("prometheus.rbacPrometheus", .ignored(default: true, manualRBACMessage)),
      .init("prometheus.serviceAccount", .ignored(default: "", manualRBACMessage)),
      .init("prometheus.namespace", .ignored(default: "", manualRBACMessage)),
      .init(
        "prometheus.rbacProxy",
        .ignored(default: [:], "each component authorizes metrics requests without a proxy")),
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
    let common: [(String, JSONValue)] = [
      ("jobLabel", "app.kubernetes.io/name"), ("interval", .null), ("metricRelabelings", []),
      ("relabelings", []),
    ]
    let perComponent: [(String, JSONValue)] = [
      ("annotations", [:]), ("tlsConfig", ["insecureSkipVerify": true]),
    ]
    rules += [path, "\(path).speaker", "\(path).controller"].map { labelsRule(in: $0, of: kind) }
    for (name, defaultValue) in common + perComponent {
      rules.append(.init("\(path).\(name)", .ignored(default: defaultValue, fixedMonitorsMessage)))
    }
    for component in ["speaker", "controller"] {
      for (name, defaultValue) in perComponent {
        rules.append(
          .init(
            "\(path).\(component).\(name)", .ignored(default: defaultValue, fixedMonitorsMessage)))
      }
    }
    return rules
  }

  private static func labelsRule(in group: String, of kind: String) -> ChartValueRule {
    .init(
      "\(group).additionalLabels",
      .read { builder, value, _ throws(ChartValueError) in
        guard !value.isEmptyValue else { return }
        guard let labels = value.objectValue else {
          throw ChartValueError("expected a map of labels")
        }
        for (key, label) in labels {
          builder.prometheusLabels[kind, default: [:]][key] = label.stringValue ?? label.jsonText
        }
      })
  }

  private static let alertingRules: [ChartValueRule] =
    [
      ChartValueRule.flag("prometheus.prometheusRule.enabled") { $0.hasPrometheusRules = $1 },
      labelsRule(in: "prometheus.prometheusRule", of: "prometheusRule"),
      .init("prometheus.prometheusRule.annotations", .ignored(default: [:], fixedRulesMessage)),
      .init("prometheus.prometheusRule.extraAlerts", .ignored(default: [], fixedRulesMessage)),
      .init(
        "prometheus.prometheusRule.addressPoolUsage.thresholds",
        .read { builder, value, path throws(ChartValueError) in
          let percents = (value.arrayValue ?? []).map { $0["percent"]?.integerValue }
          if percents != [75, 85, 95] { builder.report(.withoutEffect, path, fixedRulesMessage) }
        }),
    ]
    + [
      ("staleConfig", "warning"), ("configNotLoaded", "warning"),
      ("addressPoolExhausted", "critical"), ("addressPoolUsage", "warning"),
      ("bgpSessionDown", "critical"),
    ].flatMap { (alert: String, severity: String) -> [ChartValueRule] in
      let path = "prometheus.prometheusRule.\(alert)"
      return [
        .init("\(path).enabled", .ignored(default: true, fixedRulesMessage)),
        .init("\(path).excludePools", .ignored(default: "", fixedRulesMessage)),
        .init(
          "\(path).labels", .ignored(default: ["severity": .string(severity)], fixedRulesMessage)),
      ]
    }

  private static let fixedRulesMessage = "the alerting rules are not configurable"
  private static let fixedMonitorsMessage =
    "the operator configures monitors automatically for the platform"

  private static let networkPolicyRules: [ChartValueRule] = [
    .flag("networkpolicies.enabled") { $0.areNetworkPoliciesDisabled = !$1 },
    .init(
      "networkpolicies.defaultDeny",
      .ignored(default: false, "the NetworkPolicies select only MetalLB's own Pods")),
    .init(
      "networkpolicies.apiPort",
      .read { builder, value, _ throws(ChartValueError) in
        // The chart's default may be wrong for this cluster, so the operator detects the port instead.
        let port = try value.requirePort()
        if port != 6443 { builder.options.environment["KUBERNETES_API_PORT"] = String(port) }
      }),
  ]

  private static let controllerRules: [ChartValueRule] =
    componentRules("controller", .controller, podConfig: \.controllerConfig)
    + [
      .init(
        "controller.webhookMode",
        .ignored(default: "enabled", "webhooks run in a separate Deployment")
      ),
      .init(
        "controller.strategy",
        .ignored(default: ["type": "RollingUpdate"], "the update strategy is always RollingUpdate")),
      .init(
        "controller.securityContext",
        .ignored(
          default: ["runAsUser": 65534, "runAsNonRoot": true, "fsGroup": 65534],
          "the operator sets the security context for the platform")),
      .specField(
        "controller.nodeSelector", \.controllerNodeSelector, "a map of labels with string values"),
      .specField("controller.tolerations", \.controllerTolerations, "a list of tolerations"),
    ]

  private static let speakerRules: [ChartValueRule] =
    componentRules("speaker", .speaker, podConfig: \.speakerConfig)
    + [
      .specField("speaker.nodeSelector", \.nodeSelector, "a map of labels with string values"),
      .specField("speaker.tolerations", \.speakerTolerations, "a list of tolerations"),
      .init(
        "speaker.updateStrategy",
        .ignored(default: ["type": "RollingUpdate"], "the update strategy is always RollingUpdate")),
      .init(
        "speaker.securityContext",
        .ignored(default: [:], "the operator sets the required capabilities")),
      .init(
        "speaker.tolerateMaster",
        .ignored(default: true, "speakers always tolerate the control plane taints")
      ),
      .init("speaker.memberlist.enabled", .ignored(default: true, "memberlist is always enabled")),
      .port("speaker.memberlist.mlBindPort", "MEMBER_LIST_BIND_PORT", defaultValue: 7946),
      .init(
        "speaker.memberlist.mlBindAddrOverride",
        .ignored(default: "", "memberlist always binds to the Pod IP")),
      .init(
        "speaker.memberlist.mlSecretKeyPath",
        .ignored(default: "/etc/ml_secret_key", fixedPathMessage)),
      .init(
        "speaker.wanConfig",
        .ignored(
          default: false, "set the memberlist timing in ConfigMap metallb-memberlist-config instead"
        )),
      .init(
        "speaker.memberlist.wanConfig",
        .ignored(
          default: false, "set the memberlist timing in ConfigMap metallb-memberlist-config instead"
        )),
      .init(
        "speaker.excludeInterfaces.enabled",
        .ignored(default: true, "the default interface exclusions always apply")),
      .flag("speaker.ignoreExcludeLB") { $0.ignoresExclusionLabel = $1 },
      .init(
        "speaker.bgpDebounceTimeout", .ignored(default: 3000, "BGP changes are applied immediately")
      ),
      .init(
        "speaker.secretName", .ignored(default: "", "the Secret is always named metallb-memberlist")
      ),
      .init(
        "speaker.startupProbe",
        .ignored(
          default: ["enabled": true, "failureThreshold": 30, "periodSeconds": 5], fixedProbesMessage
        )),
      .string("speaker.gratuitousARPInterval") { $0.spec.speakerGratuitousARPInterval = $1 },
      .init("speaker.reloader.resources", .ignored(default: [:], sharedResourcesMessage)),
      .init("speaker.frrMetrics.resources", .ignored(default: [:], sharedResourcesMessage)),
      .init("speaker.initContainers", .ignored(default: [:], sharedResourcesMessage)),
    ]

  private static let sharedResourcesMessage =
    "speaker.frr.resources applies to all sidecars and init containers"
  private static let fixedPathMessage = "the path is not configurable"
  private static let fixedProbesMessage = "probe settings other than the port are not configurable"

  private static let backendRules: [ChartValueRule] = [
    .flag("speaker.frr.enabled") { $0.isFRREnabled = $1 },
    .port("speaker.frr.metricsPort", "FRR_METRICS_PORT", defaultValue: 9121),
    .init(
      "speaker.frr.secureMetricsPort",
      .ignored(default: 9121, "metrics are always served over HTTPS on speaker.frr.metricsPort")),
    .init(
      "speaker.frr.resources",
      .read { builder, value, _ throws(ChartValueError) in
        guard !value.isEmptyValue else { return }
        var extensions = builder.spec.extensions ?? MetalLB.Extensions()
        extensions.sidecarResources = value
        builder.spec.extensions = extensions
      }),
    .init(
      "speaker.frr.securityContext",
      .ignored(default: [:], "the operator sets the required capabilities")),
    .init("speaker.frr.tiniPath", .ignored(default: "/sbin/tini", fixedPathMessage)),
    .init(
      "speaker.frr.dockerStartPath",
      .ignored(default: "/usr/lib/frr/docker-start", fixedPathMessage)),
    .init("speaker.frr.image.pullPolicy", .ignored(default: "", pullPolicyMessage)),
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
      .init(
        "\(name).enabled",
        .read { builder, value, path throws(ChartValueError) in
          guard try !value.requireBool() else { return }
          if component == .speaker { builder.isSpeakerEnabled = false }
          builder.report(.withoutEffect, path, "the controller and speakers are always deployed")
        }),
      .init(
        "\(name).logLevel",
        .read { builder, value, _ throws(ChartValueError) in
          let level = try value.requireString()
          guard ["all", "debug", "info", "warn", "error", "none"].contains(level) else {
            throw ChartValueError("expected all, debug, info, warn, error or none")
          }
          builder.logLevels[name] = level
        }),
      .init(
        "\(name).command",
        .ignored(default: "/\(name)", "the container command is not configurable")),
      .init("\(name).image.pullPolicy", .ignored(default: "", pullPolicyMessage)),
      .image("\(name).image.repository", component, \.repository),
      .image("\(name).image.tag", component, \.tag),
      .init(
        "\(name).serviceAccount",
        .ignored(
          default: ["create": true, "name": "", "annotations": [:]],
          "ServiceAccounts are not configurable")),
      .init("\(name).labels", .ignored(default: [:], "labels are not configurable")),
      .init(
        "\(name).revisionHistoryLimit",
        .ignored(default: 10, "the Kubernetes default of 10 revisions applies")),
      .init("\(name).extraContainers", .ignored(default: [], "extra containers are not supported")),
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
        .init(
          "\(name).\(probe).port",
          .read { builder, value, path throws(ChartValueError) in
            builder.healthPorts[path] = try value.requirePort()
          }))
      let defaults: [(String, JSONValue)] = [
        ("enabled", true), ("failureThreshold", 3), ("initialDelaySeconds", 10),
        ("periodSeconds", 10), ("successThreshold", 1), ("timeoutSeconds", 1),
      ]
      rules += defaults.map {
        .init("\(name).\(probe).\($0)", .ignored(default: $1, fixedProbesMessage))
      }
    }
    return rules
  }
}
