import KubernetesAPI
import MetalLBAPI

/// The values of upstream's chart `metallb`.
enum UpstreamChart {
  static let rows = general + monitoring + rules + controller + speaker + backends + policies

  static let walk = ValueWalk(
    rows,
    switches: [
      "prometheus.podMonitor", "prometheus.serviceMonitor", "prometheus.prometheusRule",
    ],
    subcharts: ["frr-k8s": "only alwaysBlock and the images can be set for the frr-k8s subchart"])

  private static let general: [ChartValueRow] = [
    .init(
      "imagePullSecrets", .none(default: [], "add the pull secrets to the ServiceAccounts instead")),
    .init("nameOverride", .none(default: "", "object names are not configurable")),
    .init("fullnameOverride", .none(default: "", "object names are not configurable")),
    .init(
      "loadBalancerClass",
      .read { reading, value, _ throws(ValueFault) in
        let name = try value.text()
        if !name.isEmpty { reading.spec.loadBalancerClass = name }
      }),
    .init("rbac.create", .none(default: true, "RBAC objects are always created")),
    .variable("tls.cipherSuites", "TLS_CIPHER_SUITES"),
    .variable("tls.curvePreferences", "TLS_CURVE_PREFERENCES"),
    .variable("tls.minVersion", "TLS_MIN_VERSION"),
    .init("tls.controllerMetricsTLSSecret", .none(default: "", ownCertificates)),
    .init("tls.speakerMetricsTLSSecret", .none(default: "", ownCertificates)),
    .init("crds.enabled", .none(default: true, "CRDs are always installed")),
    .init(
      "crds.validationFailurePolicy",
      .read { reading, value, _ throws(ValueFault) in
        guard let policy = WebhookFailurePolicy(rawValue: try value.text()) else {
          throw ValueFault("expected Fail or Ignore")
        }
        reading.options.validationFailurePolicy = policy
      }),
    .init("prometheusOperator", .none(default: [:], "use prometheus.serviceMonitor instead")),
    .init(
      "existingConfigMap", .none(default: "", "the ConfigMap must be named 'config'")),
    .init(
      "configInline",
      .read { reading, value, _ throws(ValueFault) in try reading.addConfigMap(value) }),
    // Helm adds these values when the chart is a subchart.
    .init("global", .none(default: [:], "global values are not used")),
    .init("enabled", .none(default: true, "this value applies only to a parent chart")),
  ]

  private static let ownCertificates =
    "metrics certificates are self-signed, or issued by the service CA on OpenShift"

  private static let monitoring: [ChartValueRow] =
    [
      .init(
        "prometheus.scrapeAnnotations",
        .none(default: false, "use prometheus.serviceMonitor.enabled instead")),
      .port("prometheus.metricsPort", "METRICS_PORT", standard: 9120),
      .init("prometheus.rbacPrometheus", .none(default: true, bindYourself)),
      .init("prometheus.serviceAccount", .none(default: "", bindYourself)),
      .init("prometheus.namespace", .none(default: "", bindYourself)),
      .init(
        "prometheus.rbacProxy",
        .none(default: [:], "each component authorizes metrics requests without a proxy")),
    ] + monitor("podMonitor") + monitor("serviceMonitor")

  private static let bindYourself =
    "grant RBAC permissions to the Prometheus ServiceAccount separately"

  private static func monitor(_ kind: String) -> [ChartValueRow] {
    let path = "prometheus.\(kind)"
    var rows = [
      ChartValueRow(
        "\(path).enabled",
        .read { reading, value, _ throws(ValueFault) in
          if try value.flag() { reading.monitors.insert(kind) }
        })
    ]
    let common: [(String, JSONValue)] = [
      ("jobLabel", "app.kubernetes.io/name"), ("interval", .null), ("metricRelabelings", []),
      ("relabelings", []),
    ]
    let each: [(String, JSONValue)] = [
      ("annotations", [:]), ("tlsConfig", ["insecureSkipVerify": true]),
    ]
    rows += [path, "\(path).speaker", "\(path).controller"].map { labels(in: $0, of: kind) }
    for (name, standard) in common + each {
      rows.append(.init("\(path).\(name)", .none(default: standard, fixedMonitors)))
    }
    for component in ["speaker", "controller"] {
      for (name, standard) in each {
        rows.append(.init("\(path).\(component).\(name)", .none(default: standard, fixedMonitors)))
      }
    }
    return rows
  }

  private static func labels(in group: String, of kind: String) -> ChartValueRow {
    .init(
      "\(group).additionalLabels",
      .read { reading, value, _ throws(ValueFault) in
        guard !value.isEmptyValue else { return }
        guard let labels = value.objectValue else { throw ValueFault("expected a map of labels") }
        for (key, label) in labels {
          reading.prometheusLabels[kind, default: [:]][key] = label.stringValue ?? label.jsonText
        }
      })
  }

  private static let rules: [ChartValueRow] =
    [
      .flag("prometheus.prometheusRule.enabled", \.hasPrometheusRules),
      labels(in: "prometheus.prometheusRule", of: "prometheusRule"),
      .init("prometheus.prometheusRule.annotations", .none(default: [:], fixedRules)),
      .init("prometheus.prometheusRule.extraAlerts", .none(default: [], fixedRules)),
      .init(
        "prometheus.prometheusRule.addressPoolUsage.thresholds",
        .read { reading, value, path throws(ValueFault) in
          let percents = (value.arrayValue ?? []).map { $0["percent"]?.integerValue }
          if percents != [75, 85, 95] { reading.note(.withoutEffect, path, fixedRules) }
        }),
    ]
    + [
      ("staleConfig", "warning"), ("configNotLoaded", "warning"),
      ("addressPoolExhausted", "critical"), ("addressPoolUsage", "warning"),
      ("bgpSessionDown", "critical"),
    ].flatMap { (alert: String, severity: String) -> [ChartValueRow] in
      let path = "prometheus.prometheusRule.\(alert)"
      return [
        .init("\(path).enabled", .none(default: true, fixedRules)),
        .init("\(path).excludePools", .none(default: "", fixedRules)),
        .init(
          "\(path).labels", .none(default: ["severity": .string(severity)], fixedRules)),
      ]
    }

  private static let fixedRules = "the alerting rules are not configurable"
  private static let fixedMonitors =
    "the operator configures monitors automatically for the platform"

  private static let policies: [ChartValueRow] = [
    .init(
      "networkpolicies.enabled",
      .read { reading, value, _ throws(ValueFault) in
        reading.areNetworkPoliciesOff = try !value.flag()
      }),
    .init(
      "networkpolicies.defaultDeny",
      .none(default: false, "the NetworkPolicies select only MetalLB's own Pods")),
    .init(
      "networkpolicies.apiPort",
      .read { reading, value, _ throws(ValueFault) in
        // The chart's default may be wrong for this cluster, so the operator detects the port instead.
        let port = try value.port()
        if port != 6443 { reading.options.environment["KUBERNETES_API_PORT"] = String(port) }
      }),
  ]

  private static let controller: [ChartValueRow] =
    component("controller", .controller, pods: \.controllerConfig)
    + [
      .init(
        "controller.webhookMode", .none(default: "enabled", "webhooks run in a separate Deployment")
      ),
      .init(
        "controller.strategy",
        .none(default: ["type": "RollingUpdate"], "the update strategy is always RollingUpdate")),
      .init(
        "controller.securityContext",
        .none(
          default: ["runAsUser": 65534, "runAsNonRoot": true, "fsGroup": 65534],
          "the operator sets the security context for the platform")),
      .nodeSelector("controller.nodeSelector", \.controllerNodeSelector),
      .tolerations("controller.tolerations", \.controllerTolerations),
    ]

  private static let speaker: [ChartValueRow] =
    component("speaker", .speaker, pods: \.speakerConfig)
    + [
      .nodeSelector("speaker.nodeSelector", \.nodeSelector),
      .tolerations("speaker.tolerations", \.speakerTolerations),
      .init(
        "speaker.updateStrategy",
        .none(default: ["type": "RollingUpdate"], "the update strategy is always RollingUpdate")),
      .init(
        "speaker.securityContext",
        .none(default: [:], "the operator sets the required capabilities")),
      .init(
        "speaker.tolerateMaster",
        .none(default: true, "speakers always tolerate the control plane taints")
      ),
      .init("speaker.memberlist.enabled", .none(default: true, "memberlist is always enabled")),
      .port("speaker.memberlist.mlBindPort", "MEMBER_LIST_BIND_PORT", standard: 7946),
      .init(
        "speaker.memberlist.mlBindAddrOverride",
        .none(default: "", "memberlist always binds to the Pod IP")),
      .init(
        "speaker.memberlist.mlSecretKeyPath", .none(default: "/etc/ml_secret_key", fixedPath)),
      .init(
        "speaker.wanConfig",
        .none(
          default: false, "set the memberlist timing in ConfigMap metallb-memberlist-config instead"
        )),
      .init(
        "speaker.memberlist.wanConfig",
        .none(
          default: false, "set the memberlist timing in ConfigMap metallb-memberlist-config instead"
        )),
      .init(
        "speaker.excludeInterfaces.enabled",
        .none(default: true, "the default interface exclusions always apply")),
      .flag("speaker.ignoreExcludeLB", \.ignoresExclusionLabel),
      .init(
        "speaker.bgpDebounceTimeout", .none(default: 3000, "BGP changes are applied immediately")),
      .init(
        "speaker.secretName", .none(default: "", "the Secret is always named metallb-memberlist")),
      .init(
        "speaker.startupProbe",
        .none(
          default: ["enabled": true, "failureThreshold": 30, "periodSeconds": 5], fixedProbes)),
      .init(
        "speaker.gratuitousARPInterval",
        .read { reading, value, _ throws(ValueFault) in
          let interval = try value.text()
          if !interval.isEmpty { reading.spec.speakerGratuitousARPInterval = interval }
        }),
      .init("speaker.reloader.resources", .none(default: [:], sharedResources)),
      .init("speaker.frrMetrics.resources", .none(default: [:], sharedResources)),
      .init("speaker.initContainers", .none(default: [:], sharedResources)),
    ]

  private static let sharedResources =
    "speaker.frr.resources applies to all sidecars and init containers"
  private static let fixedPath = "the path is not configurable"
  private static let fixedProbes = "probe settings other than the port are not configurable"

  private static let backends: [ChartValueRow] = [
    .init(
      "speaker.frr.enabled",
      .read { reading, value, _ throws(ValueFault) in reading.isFRREnabled = try value.flag() }),
    .port("speaker.frr.metricsPort", "FRR_METRICS_PORT", standard: 9121),
    .init(
      "speaker.frr.secureMetricsPort",
      .none(default: 9121, "metrics are always served over HTTPS on speaker.frr.metricsPort")),
    .init(
      "speaker.frr.resources",
      .read { reading, value, _ throws(ValueFault) in
        guard !value.isEmptyValue else { return }
        var extensions = reading.spec.extensions ?? MetalLB.Extensions()
        extensions.sidecarResources = value
        reading.spec.extensions = extensions
      }),
    .init(
      "speaker.frr.securityContext",
      .none(default: [:], "the operator sets the required capabilities")),
    .init("speaker.frr.tiniPath", .none(default: "/sbin/tini", fixedPath)),
    .init(
      "speaker.frr.dockerStartPath", .none(default: "/usr/lib/frr/docker-start", fixedPath)),
    .init("speaker.frr.image.pullPolicy", .none(default: "", noPullPolicy)),
    .image("speaker.frr.image.repository", .frr, \.repository),
    .image("speaker.frr.image.tag", .frr, \.tag),
    .init(
      "frrk8s.enabled",
      .read { reading, value, _ throws(ValueFault) in reading.isFRRK8sEnabled = try value.flag() }),
    .init(
      "frrk8s.external",
      .read { reading, value, _ throws(ValueFault) in reading.isFRRK8sExternal = try value.flag() }),
    .init(
      "frrk8s.namespace",
      .read { reading, value, _ throws(ValueFault) in
        let name = try value.text()
        if !name.isEmpty { reading.changeFRRK8s { $0.namespace = name } }
      }),
    .init(
      "frrk8s.secretPassthrough",
      .read { reading, value, _ throws(ValueFault) in
        if try value.flag() { reading.changeFRRK8s { $0.secretPassthrough = true } }
      }),
    .alwaysBlock("frr-k8s.alwaysBlock"),
    .alwaysBlock("frr-k8s.frrk8s.alwaysBlock"),
    .image("frr-k8s.frrk8s.image.repository", .frrK8s, \.repository),
    .image("frr-k8s.frrk8s.image.tag", .frrK8s, \.tag),
    .image("frr-k8s.frrk8s.frr.image.repository", .frr, \.repository),
    .image("frr-k8s.frrk8s.frr.image.tag", .frr, \.tag),
  ]

  private static let noPullPolicy = "the default Kubernetes pull policy for the image tag applies"

  /// The values that controller and speaker have in common.
  private static func component(
    _ name: String, _ owner: ChartReading.ImageOwner,
    pods: any WritableKeyPath<MetalLB.Spec, MetalLB.ComponentConfig?> & Sendable
  ) -> [ChartValueRow] {
    var rows: [ChartValueRow] = [
      .init(
        "\(name).enabled",
        .read { reading, value, path throws(ValueFault) in
          guard try !value.flag() else { return }
          if owner == .speaker { reading.isSpeakerEnabled = false }
          reading.note(.withoutEffect, path, "the controller and speakers are always deployed")
        }),
      .init(
        "\(name).logLevel",
        .read { reading, value, _ throws(ValueFault) in
          let level = try value.text()
          guard ["all", "debug", "info", "warn", "error", "none"].contains(level) else {
            throw ValueFault("expected all, debug, info, warn, error or none")
          }
          reading.logLevels[name] = level
        }),
      .init(
        "\(name).command", .none(default: "/\(name)", "the container command is not configurable")),
      .init("\(name).image.pullPolicy", .none(default: "", noPullPolicy)),
      .image("\(name).image.repository", owner, \.repository),
      .image("\(name).image.tag", owner, \.tag),
      .init(
        "\(name).serviceAccount",
        .none(
          default: ["create": true, "name": "", "annotations": [:]],
          "ServiceAccounts are not configurable")),
      .init("\(name).labels", .none(default: [:], "labels are not configurable")),
      .init(
        "\(name).revisionHistoryLimit",
        .none(default: 10, "the Kubernetes default of 10 revisions applies")),
      .init("\(name).extraContainers", .none(default: [], "extra containers are not supported")),
      .pods("\(name).resources", pods, \.resources, "resource requirements") { $0 },
      .pods("\(name).affinity", pods, \.affinity, "an affinity") { $0 },
      .pods("\(name).podAnnotations", pods, \.annotations, "a map of strings") {
        try $0.decode([String: String].self)
      },
      .pods("\(name).priorityClassName", pods, \.priorityClassName, "a string") {
        try $0.decode(String.self)
      },
      .pods("\(name).runtimeClassName", pods, \.runtimeClassName, "a string") {
        try $0.decode(String.self)
      },
    ]
    for probe in ["livenessProbe", "readinessProbe"] {
      rows.append(
        .init(
          "\(name).\(probe).port",
          .read { reading, value, path throws(ValueFault) in
            reading.healthPorts[path] = try value.port()
          }))
      let defaults: [(String, JSONValue)] = [
        ("enabled", true), ("failureThreshold", 3), ("initialDelaySeconds", 10),
        ("periodSeconds", 10), ("successThreshold", 1), ("timeoutSeconds", 1),
      ]
      rows += defaults.map {
        .init("\(name).\(probe).\($0)", .none(default: $1, fixedProbes))
      }
    }
    return rows
  }
}
