import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

/// Checks that each setting changes only the fields that it is documented to change.
@Suite struct SettingEffectTests {
  struct Setting: Sendable, CustomTestStringConvertible {
    var name: String
    var backend = BGPBackend.native
    var platform = Platform.kubernetes
    var apply: @Sendable (inout RenderingInput) throws -> Void
    var expectedChanges: Set<String>
    var testDescription: String { "\(name), \(backend.rawValue)" }

    init(
      _ name: String, _ backend: BGPBackend = .native, _ platform: Platform = .kubernetes,
      expectedChanges: Set<String>, apply: @escaping @Sendable (inout RenderingInput) throws -> Void
    ) {
      self.name = name
      self.backend = backend
      self.platform = platform
      self.apply = apply
      self.expectedChanges = expectedChanges
    }

    /// Returns a test case that changes a field of the MetalLB spec.
    static func spec(
      _ name: String, _ backend: BGPBackend = .native, changes: Set<String>,
      apply: @escaping @Sendable (inout MetalLB.Spec) -> Void
    ) -> Setting {
      Setting(name, backend, expectedChanges: changes) { input in
        var spec = input.metalLB.spec ?? .init()
        apply(&spec)
        input.metalLB.spec = spec
      }
    }
  }

  @Test(arguments: specSettings + componentConfigSettings + environmentSettings)
  func `A setting changes only the expected fields`(setting: Setting) throws {
    var before = try BackendRenderingTests.input(setting.backend, setting.platform)
    // The default priority classes are tested elsewhere.
    for name in ["speaker", "controller", "frr-k8s", "statuscleaner"] {
      before.priorityAdmissions[name] = .unknown
    }
    var after = before
    try setting.apply(&after)
    let changes = try renderedChanges(from: before, to: after)
    #expect(
      changes == setting.expectedChanges,
      "too much: \(changes.subtracting(setting.expectedChanges)); missing: \(setting.expectedChanges.subtracting(changes))"
    )
  }

  @Test func `No speaker objects are rendered if the speakers are disabled`() throws {
    var input = try WorkloadsTests.input(.openshift) { spec in
      spec.extensions = .init(failover: .init(failedNodePods: .markNotReady))
      spec.extensions?.speakers = .disabled
    }
    input.environment.monitors = .services
    let names = try Workloads.render(input).map(\.name.name)
    #expect(
      Set(names.filter { !$0.contains(/controller|operator-monitor|webhook-server-monitor/) }) == [
        WriteRestrictions.name, ObjectName.metricsTokenSecret,
      ])
  }

  @Test(
    arguments: [Platform.kubernetes, .openshift], [OperatorEnvironment.Monitors.services, .pods])
  func `Prometheus sends its own token only to verified servers`(
    platform: Platform, monitors: OperatorEnvironment.Monitors
  ) throws {
    var input = try WorkloadsTests.input(platform) { _ in }
    input.backend = .frrK8s
    input.environment.monitors = monitors
    let objects = try Workloads.render(input)
    let field = monitors == .pods ? "podMetricsEndpoints" : "endpoints"
    let endpoints = objects.flatMap { $0.value[path: ["spec", field]]?.arrayValue ?? [] }
    #expect(objects.contains { $0.name.name == ObjectName.metricsTokenSecret })
    try #require(!endpoints.isEmpty)
    for endpoint in endpoints {
      let isVerified = endpoint[path: ["tlsConfig", "insecureSkipVerify"]] == .bool(false)
      #expect((endpoint["bearerTokenFile"] != nil) == isVerified)
      #expect((endpoint["authorization"] == nil) == isVerified)
    }
  }

  @Test func `Our speaker gets the gratuitous ARP interval as a flag`() throws {
    let before = try WorkloadsTests.input()
    let after = try WorkloadsTests.input { $0.speakerGratuitousARPInterval = "1m30s" }
    let changes = try renderedChanges(from: before, to: after)
    #expect(changes == ["\(Self.speakerContainer).args: +--gratuitous-arp-interval=90"])
    let off = try WorkloadsTests.input { $0.speakerGratuitousARPInterval = "0" }
    #expect(try renderedChanges(from: before, to: off).isEmpty)
  }

  private static let controllerTemplate = "Deployment controller.spec.template"
  private static let speakerTemplate = "DaemonSet speaker.spec.template"
  private static let frrK8sTemplate = "DaemonSet frr-k8s.spec.template"
  private static let cleanerTemplate = "Deployment statuscleaner.spec.template"
  private static let cleanerContainer = "\(cleanerTemplate).spec.containers.frr-k8s-statuscleaner"
  private static let controllerContainer = "\(controllerTemplate).spec.containers.controller"
  private static let speakerContainer = "\(speakerTemplate).spec.containers.speaker"

  private static let specSettings: [Setting] = [
    .spec("image", changes: []) { $0.image = "without/effect" },
    .spec(
      "nodeSelector", .frrK8s,
      changes: [
        "+\(speakerTemplate).spec.nodeSelector.a=b", "+\(frrK8sTemplate).spec.nodeSelector.a=b",
      ]
    ) { $0.nodeSelector = ["a": "b"] },
    .spec(
      "nodeSelector of the same key",
      changes: ["\(speakerTemplate).spec.nodeSelector.kubernetes.io/os: \"linux\" > \"plan9\""]
    ) { $0.nodeSelector = ["kubernetes.io/os": "plan9"] },
    .spec(
      "speakerTolerations", .frrK8s,
      changes: [
        "+\(speakerTemplate).spec.tolerations.edge", "+\(frrK8sTemplate).spec.tolerations.edge",
        "+\(cleanerTemplate).spec.tolerations.edge",
      ]
    ) { $0.speakerTolerations = [Toleration(key: "edge", operator: "Exists")] },
    .spec(
      "logLevel", .frrK8s,
      changes: Set(
        [
          controllerContainer, speakerContainer, "\(frrK8sTemplate).spec.containers.controller",
          "\(frrK8sTemplate).spec.containers.frr-status", cleanerContainer,
        ].flatMap { argumentChanges(in: $0, from: "--log-level=info", to: "--log-level=debug") })
    ) { $0.logLevel = "debug" },
    .spec("empty logLevel", changes: []) { $0.logLevel = "" },
    // These tests use an image of upstream's speaker that has no flag for this setting.
    .spec("speakerGratuitousARPInterval", changes: []) {
      $0.speakerGratuitousARPInterval = "1m30s"
    },
    .spec("controllerNodeSelector", changes: ["+\(controllerTemplate).spec.nodeSelector.a=b"]) {
      $0.controllerNodeSelector = ["a": "b"]
    },
    .spec("controllerTolerations", changes: ["+\(controllerTemplate).spec.tolerations.edge"]) {
      $0.controllerTolerations = [Toleration(key: "edge", operator: "Exists")]
    },
    .spec(
      "loadBalancerClass", .frrK8s,
      changes: [
        "\(controllerContainer).args: +--lb-class=a.io/b",
        "\(speakerContainer).args: +--lb-class=a.io/b",
      ]
    ) { $0.loadBalancerClass = "a.io/b" },
    .spec(
      "alwaysBlock", .frrK8s,
      changes: [
        "\(frrK8sTemplate).spec.containers.controller.args: +--always-block=10.0.0.0/8,fd00::/8"
      ]
    ) {
      $0.frrk8sConfig = .init()
      $0.frrk8sConfig?.alwaysBlock = ["fd00::/8", " 10.0.0.0/8"]
    },
    .spec("alwaysBlock", .frr, changes: []) {
      $0.frrk8sConfig = .init()
      $0.frrk8sConfig?.alwaysBlock = ["fd00::/8"]
    },
    .spec(
      "frrk8sConfig.namespace", .frrK8sExternal,
      changes: Set(
        argumentChanges(
          in: speakerContainer, from: "--frrk8s-namespace=frr-k8s-system",
          to: "--frrk8s-namespace=there")
      ).union([
        #"ValidatingAdmissionPolicy metallb-write-restrictions.spec.variables.frrK8sNamespace.expression: "\"frr-k8s-system\"" > "\"there\"""#
      ])
    ) {
      $0.frrk8sConfig = .init()
      $0.frrk8sConfig?.namespace = "there"
    },
    .spec("frrk8sConfig.namespace", .frrK8s, changes: []) {
      $0.frrk8sConfig = .init()
      $0.frrk8sConfig?.namespace = "there"
    },
    .spec(
      "secretPassthrough", .frrK8sExternal,
      changes: ["\(speakerContainer).args: +--frrk8s-secret-passthrough"]
    ) {
      $0.frrk8sConfig = .init()
      $0.frrk8sConfig?.secretPassthrough = true
    },
    .spec("secretPassthrough", .frrK8s, changes: []) {
      $0.frrk8sConfig = .init()
      $0.frrk8sConfig?.secretPassthrough = true
    },
  ]

  private static func componentConfig(
    _ change: (inout MetalLB.ComponentConfig) -> Void
  ) -> MetalLB.ComponentConfig {
    var config = MetalLB.ComponentConfig()
    change(&config)
    return config
  }

  private static let componentConfigSettings: [Setting] = [
    .spec(
      "speakerConfig.priorityClassName", .frrK8s,
      changes: [
        "+\(speakerTemplate).spec.priorityClassName=high",
        "+\(frrK8sTemplate).spec.priorityClassName=high",
        "+\(cleanerTemplate).spec.priorityClassName=high",
      ]
    ) { $0.speakerConfig = componentConfig { $0.priorityClassName = "high" } },
    .spec(
      "speakerConfig.runtimeClassName", .frrK8s,
      changes: [
        "+\(speakerTemplate).spec.runtimeClassName=kata",
        "+\(frrK8sTemplate).spec.runtimeClassName=kata",
        "+\(cleanerTemplate).spec.runtimeClassName=kata",
      ]
    ) { $0.speakerConfig = componentConfig { $0.runtimeClassName = "kata" } },
    .spec(
      "speakerConfig.affinity", .frrK8s,
      changes: ["+\(speakerTemplate).spec.affinity", "+\(frrK8sTemplate).spec.affinity"]
    ) { $0.speakerConfig = componentConfig { $0.affinity = ["nodeAffinity": [:]] } },
    .spec(
      "speakerConfig.annotations", .frrK8s, changes: ["+\(speakerTemplate).metadata.annotations"]
    ) { $0.speakerConfig = componentConfig { $0.annotations = ["a": "b"] } },
    .spec(
      "speakerConfig.resources", .frrK8s,
      changes: [
        "+\(speakerContainer).resources", "+\(frrK8sTemplate).spec.containers.controller.resources",
      ]
    ) { $0.speakerConfig = componentConfig { $0.resources = ["limits": ["cpu": "1"]] } },
    .spec("speakerConfig.resources", .frr, changes: ["+\(speakerContainer).resources"]) {
      $0.speakerConfig = componentConfig { $0.resources = ["limits": ["cpu": "1"]] }
    },
    .spec(
      "controllerConfig", .frrK8s,
      changes: [
        "+\(controllerTemplate).spec.priorityClassName=high",
        "+\(controllerTemplate).spec.runtimeClassName=kata",
        "+\(controllerTemplate).spec.affinity", "+\(controllerTemplate).metadata.annotations",
        "+\(controllerContainer).resources",
      ]
    ) {
      $0.controllerConfig = componentConfig {
        $0.priorityClassName = "high"
        $0.runtimeClassName = "kata"
        $0.affinity = ["podAffinity": [:]]
        $0.annotations = ["a": "b"]
        $0.resources = ["limits": ["cpu": "1"]]
      }
    },
  ]

  private static func environment(
    _ name: String, _ backend: BGPBackend = .native, _ platform: Platform = .kubernetes,
    changes: Set<String>, apply: @escaping @Sendable (inout OperatorEnvironment) throws -> Void
  ) -> Setting {
    Setting(name, backend, platform, expectedChanges: changes) { try apply(&$0.environment) }
  }

  private static func argumentChanges(in container: String, from old: String?, to new: String?)
    -> [String]
  {
    [old.map { "\(container).args: -\($0)" }, new.map { "\(container).args: +\($0)" }]
      .compactMap(\.self)
  }

  private static let environmentSettings: [Setting] = [
    environment(
      "SPEAKER_IMAGE with tag and digest", .frr,
      changes: Set(
        ["containers.speaker", "initContainers.cp-reloader", "initContainers.cp-metrics"].map {
          """
          \(speakerTemplate).spec.\($0).image: "quay.io/metallb/speaker:v0.16.1" > "a.io:5000/speaker:v1@sha256:\
          \(String(repeating: "0", count: 64))"
          """
        })
    ) {
      $0.images.speaker = try ImageReference(
        "a.io:5000/speaker:v1@sha256:\(String(repeating: "0", count: 64))")
    },
    environment(
      "FRR_IMAGE", .frr,
      changes: Set(
        [
          "initContainers.cp-frr-files", "containers.frr", "containers.reloader",
          "containers.frr-metrics",
        ].map {
          "\(speakerTemplate).spec.\($0).image: \"quay.io/frrouting/frr:10.6.2\" > \"frr:1\""
        })
    ) { $0.images.frr = try ImageReference("frr:1") },
    environment("FRR_IMAGE", changes: []) { $0.images.frr = try ImageReference("frr:1") },
    environment("FRR_IMAGE of its default", .frr, changes: []) { $0.images.frr = nil },
    environment("FRRK8S_IMAGE of its default", .frrK8s, changes: []) { $0.images.frrK8s = nil },
    environment(
      "METRICS_PORT", .frrK8s,
      changes: Set(
        [controllerContainer, speakerContainer].flatMap {
          argumentChanges(in: $0, from: "--port=9120", to: "--port=29150")
            + ["\($0).ports.metricshttps.containerPort: 9120 > 29150"]
        })
    ) { $0.ports.metrics = 29150 },
    environment(
      "FRR_METRICS_PORT", .frr,
      changes: Set(
        argumentChanges(
          in: "\(speakerTemplate).spec.containers.frr-metrics", from: "--metrics-port=9121",
          to: "--metrics-port=29151")
          + [
            "\(speakerTemplate).spec.containers.frr-metrics.ports.frrmetricshttps.containerPort: 9121 > 29151",
            "\(speakerTemplate).spec.containers.frr.livenessProbe.httpGet.port: 9121 > 29151",
            "\(speakerTemplate).spec.containers.frr.startupProbe.httpGet.port: 9121 > 29151",
          ])
    ) { $0.ports.frrMetrics = 29151 },
    environment("FRR_METRICS_PORT", changes: []) { $0.ports.frrMetrics = 29151 },
    environment(
      "MEMBER_LIST_BIND_PORT",
      changes: [
        "\(speakerContainer).env.METALLB_ML_BIND_PORT.value: \"7946\" > \"9122\"",
        "\(speakerContainer).ports.memberlist-tcp.containerPort: 7946 > 9122",
        "\(speakerContainer).ports.memberlist-udp.containerPort: 7946 > 9122",
      ]
    ) { $0.ports.memberlist = 9122 },
    environment(
      "OPERAND_LIVENESS_PORT",
      changes: Set(
        [controllerContainer, speakerContainer].flatMap {
          argumentChanges(in: $0, from: "--health-probe-port=17472", to: "--health-probe-port=7472")
            + [
              "\($0).livenessProbe.httpGet.port: 17472 > 7472",
              "\($0).readinessProbe.httpGet.port: 17472 > 7472",
            ]
        } + ["\(speakerContainer).startupProbe.httpGet.port: 17472 > 7472"])
    ) { $0.ports.liveness = 7472 },
    environment(
      "FRRK8S_HTTPS_METRICS_PORT", .frrK8s,
      changes: Set(
        argumentChanges(
          in: "\(frrK8sTemplate).spec.containers.controller",
          from: "--metrics-bind-address=0.0.0.0:9140",
          to: "--metrics-bind-address=0.0.0.0:9240")
          + [
            "\(frrK8sTemplate).spec.containers.controller.ports.metricshttps.containerPort: 9140 > 9240"
          ])
    ) { $0.ports.frrK8sMetrics = 9240 },
    environment(
      "TLS_MIN_VERSION", .frrK8s,
      changes: Set(
        [
          controllerContainer, speakerContainer, "\(frrK8sTemplate).spec.containers.controller",
          "\(frrK8sTemplate).spec.containers.frr-metrics", cleanerContainer,
        ].flatMap { argumentChanges(in: $0, from: nil, to: "--tls-min-version=VersionTLS12") })
    ) { $0.tls.minVersion = "VersionTLS12" },
    environment(
      "TLS_CIPHER_SUITES and TLS_CURVE_PREFERENCES", .frr,
      changes: Set(
        [
          controllerContainer, speakerContainer, "\(speakerTemplate).spec.containers.frr-metrics",
        ].flatMap {
          argumentChanges(in: $0, from: nil, to: "--tls-cipher-suites=A,B")
            + argumentChanges(in: $0, from: nil, to: "--tls-curve-preferences=29")
            + argumentChanges(in: $0, from: nil, to: "--tls-min-version=VersionTLS12")
        })
    ) {
      // No server accepts a version below TLS 1.2.
      $0.tls.minVersion = "VersionTLS10"
      $0.tls.cipherSuites = "A,B"
      $0.tls.curvePreferences = "29"
    },
    environment("TLS_CIPHER_SUITES with TLS 1.3 alone", changes: []) {
      $0.tls.cipherSuites = "A,B"
    },
    environment(
      "IGNORE_EXCLUDE_LB",
      changes: Set(argumentChanges(in: speakerContainer, from: nil, to: "--ignore-exclude-lb"))
    ) { $0.ignoresExclusionLabel = true },
    environment("DISABLE_NETWORK_POLICIES", changes: ["-NetworkPolicy controller"]) {
      $0.createsNetworkPolicies = false
    },
    environment(
      "DEPLOY_SERVICEMONITORS", .frrK8s,
      changes: [
        "+Service controller-monitor-service", "+Service speaker-monitor-service",
        "+Service frr-k8s-monitor-service", "+ServiceMonitor controller-monitor",
        "+ServiceMonitor speaker-monitor", "+ServiceMonitor frr-k8s-monitor",
        "+Secret metrics-token",
        "+Service metallb-operator-monitor-service", "+ServiceMonitor metallb-operator-monitor",
        "+Service metallb-webhook-server-monitor-service",
        "+ServiceMonitor metallb-webhook-server-monitor",
      ]
    ) { $0.monitors = .services },
    environment(
      "DEPLOY_SERVICEMONITORS", .frrK8s, .openshift,
      changes: [
        "+ServiceMonitor controller-monitor", "+ServiceMonitor speaker-monitor",
        "+ServiceMonitor frr-k8s-monitor", "+Secret metrics-token",
        "+Service metallb-operator-monitor-service", "+ServiceMonitor metallb-operator-monitor",
        "+Service metallb-webhook-server-monitor-service",
        "+ServiceMonitor metallb-webhook-server-monitor",
      ]
    ) { $0.monitors = .services },
    environment(
      "DEPLOY_PODMONITORS",
      changes: [
        "+Secret metrics-token", "+PodMonitor controller", "+PodMonitor speaker",
        "+PodMonitor metallb-operator", "+PodMonitor metallb-webhook-server",
      ]
    ) { $0.monitors = .pods },
    environment("DEPLOY_PROMETHEUSRULES", changes: ["+PrometheusRule metallb"]) {
      $0.createsPrometheusRules = true
    },
    Setting(
      "the API server's port",
      expectedChanges: [
        "NetworkPolicy controller.spec.egress: [{\"ports\":[{\"protocol\":\"TCP\",\"port\":6443}]},{\"ports\":[{\"protocol\":\"UDP\",\"port\":53},{\"protocol\":\"TCP\",\"port\":53}]}] > [{\"ports\":[{\"protocol\":\"TCP\",\"port\":443},{\"protocol\":\"TCP\",\"port\":16443}]},{\"ports\":[{\"protocol\":\"UDP\",\"port\":53},{\"protocol\":\"TCP\",\"port\":53}]}]"
      ]
    ) { $0.apiServerPorts = [443, 16443] },
  ]
}
