import KubernetesAPI
import KubernetesYAML
import OperatorRendering
import GoldenFiles
import Testing

@testable import MetalLBAPI

@Suite struct WorkloadsTests {
  static func environment() throws -> OperatorEnvironment {
    OperatorEnvironment(
      namespace: "metallb-system",
      images: .init(
        controller: try ImageReference("example.org/metallb:1"),
        speaker: try ImageReference("example.org/metallb:1")))
  }

  static func metalLB(_ change: (inout MetalLB.Spec) -> Void = { _ in }) -> MetalLB {
    var spec = MetalLB.Spec()
    change(&spec)
    return MetalLB(
      metadata: ObjectMeta(
        name: "metallb", namespace: "metallb-system", uid: "7bd84ab2-8ca8-4cf1-8d9d-8e3c5c0b1f5a"),
      spec: spec)
  }

  static func input(
    _ platform: Platform = .kubernetes, _ change: (inout MetalLB.Spec) -> Void = { _ in }
  ) throws -> RenderingInput {
    RenderingInput(
      metalLB: metalLB(change), environment: try environment(), platform: platform,
      apiServerPorts: [6443],
      clusterScopedOwner: OwnerReference(
        apiVersion: "v1", kind: "Namespace", name: "metallb-system", uid: "namespace-uid"))
  }

  static func object(_ input: RenderingInput, _ kind: String, _ name: String) throws -> JSONValue {
    try #require(
      try Workloads.render(input).first { $0.resource.kind == kind && $0.name.name == name }
    ).value
  }

  private func renderedYAML(_ input: RenderingInput) throws -> String {
    try Workloads.render(input).map(\.value).yamlDocuments()
  }

  @Test func `Renders the default configuration on Kubernetes`() throws {
    try expectGolden(try renderedYAML(Self.input()), "kubernetes.yaml")
  }

  @Test func `Renders the default configuration on OpenShift`() throws {
    try expectGolden(try renderedYAML(Self.input(.openshift)), "openshift.yaml")
  }

  @Test func `Renders a MetalLB resource that sets every field`() throws {
    let input = try Self.input { spec in
      spec.image = "without/effect"
      spec.nodeSelector = ["kubernetes.io/os": "windows", "metallb": "speaker"]
      spec.speakerTolerations = [Toleration(key: "edge", operator: "Exists")]
      spec.logLevel = "debug"
      spec.controllerNodeSelector = ["metallb": "controller"]
      spec.controllerTolerations = [
        Toleration(key: "a", value: "b", effect: "NoExecute", tolerationSeconds: 5)
      ]
      spec.loadBalancerClass = "metallb.io/metallb"
      var configuration = MetalLB.ComponentConfig()
      configuration.priorityClassName = "system-cluster-critical"
      configuration.runtimeClassName = "myclass"
      configuration.annotations = ["controller": "demo"]
      configuration.resources = ["limits": ["cpu": "200m"]]
      configuration.affinity = ["nodeAffinity": [:]]
      spec.controllerConfig = configuration
      configuration.annotations = ["speaker": "demo"]
      configuration.resources = ["limits": ["cpu": "300m"]]
      spec.speakerConfig = configuration
      spec.extensions = MetalLB.Extensions(
        failover: .init(
          detection: .fast, serviceProbes: .disabled, failedNodePods: .markNotReady,
          drainOn: ["OutOfService", "Cordoned"]),
        bfdScheduling: .realtime, icmpReplies: .enabled)
    }
    try expectGolden(try renderedYAML(input), "every-field.yaml")
  }

  private static let nftablesFeatures: [String: MetalLB.Extensions] = [
    ExtensionVariable.icmpReplies: .init(
      failover: .init(connections: .reset), icmpReplies: .enabled),
    ExtensionVariable.returnPaths: .init(
      failover: .init(connections: .reset), returnPaths: .init(mode: .enabled)),
  ]

  @Test(arguments: nftablesFeatures.keys.sorted())
  func `An nftables feature adds NET_ADMIN and only its own variable`(variable: String) throws {
    let text = try renderedYAML(
      try Self.input(.openshift) { $0.extensions = Self.nftablesFeatures[variable] })
    #expect(Self.nftablesFeatures.keys.filter { text.contains($0) } == [variable])
    #expect(!text.contains(ExtensionVariable.detection))
    // Both the SCC and the container list the capability.
    #expect(text.ranges(of: "NET_ADMIN").count == 2)
  }

  @Test func `Naming the defaults does not change the workloads`() throws {
    let defaults = MetalLB.Extensions(
      failover: .init(
        detection: .standard, serviceProbes: .enabled, failedNodePods: "Keep",
        connections: .handover,
        drainOn: []),
      bfdScheduling: .normal, icmpReplies: .disabled, returnPaths: .init(mode: .disabled))
    let named = try renderedYAML(try Self.input(.openshift) { $0.extensions = defaults })
    #expect(try named == renderedYAML(Self.input(.openshift)))
    #expect(named.ranges(of: "NET_ADMIN").count == 2)
    #expect(!named.contains(ExtensionVariable.connectionHandover))
  }

  @Test func `Reset turns handover off and drops NET_ADMIN`() throws {
    let input = try Self.input(.openshift) {
      $0.extensions = .init(failover: .init(connections: .reset))
    }
    #expect(try !renderedYAML(input).contains("NET_ADMIN"))
    let speakers = try #require(
      try Workloads.render(input).first { $0.resource == DaemonSet.resource })
    let variables = try speakers.value.decode(DaemonSet.self).spec?.template.spec.containers?[0].env
    #expect(
      variables?.contains(EnvVar(name: ExtensionVariable.connectionHandover, value: "Disabled"))
        == true)
  }

  @Test func `Upstream's speaker gets only NET_RAW`() throws {
    var input = try Self.input(.openshift)
    input.environment.images.areUpstreamImages = true
    #expect(try Set(renderedYAML(input).matches(of: /NET_\w+/).map(\.output)) == ["NET_RAW"])
  }

  @Test(arguments: [
    ("v0.16.1", false), ("v0.16.2", true), ("0.16.2", true), ("v0.17.0-site.1", true),
    ("custom", false),
  ])
  func `Upstream's speaker gets the gratuitous ARP interval if its release has the flag`(
    tag: String, hasFlag: Bool
  ) throws {
    var input = try Self.input { $0.speakerGratuitousARPInterval = "1m" }
    input.environment.images.areUpstreamImages = true
    input.environment.images.speaker = try ImageReference("example.org/speaker:\(tag)")
    #expect(try renderedYAML(input).contains("--gratuitous-arp-interval=60") == hasFlag)
  }

  @Test(arguments: [Platform.kubernetes, .openshift])
  func `The Services of ServiceMonitors request no second scrape`(platform: Platform) throws {
    var input = try Self.input(platform)
    input.environment.monitors = .services
    let text = try renderedYAML(input)
    #expect(text.contains("speaker-monitor-service") && !text.contains("prometheus.io/scrape"))
  }

  @Test func `returnPaths adds a variable for each field that is set`() throws {
    var paths = MetalLB.ReturnPaths(mode: .enabled)
    paths.firstMarkBit = 0
    paths.firstTable = 5000
    let text = try renderedYAML(try Self.input { $0.extensions = .init(returnPaths: paths) })
    let variables = text.matches(of: /METALLB_RETURN_PATH_(\w+)\s+value: \D?(\d+)/)
    #expect(variables.map { "\($0.1)=\($0.2)" } == ["FIRST_MARK_BIT=0", "FIRST_TABLE=5000"])
  }

  @Test func `MarkNotReady stays disabled if Pod updates cannot be restricted`() throws {
    var plain = try Self.input()
    var input = try Self.input {
      $0.extensions = .init(failover: .init(failedNodePods: .markNotReady))
    }
    #expect(plain.podMarkingWarning == nil)
    #expect(input.podMarkingWarning == nil)
    let kinds = try Workloads.render(input).map(\.resource.kind)
    #expect(
      kinds.filter { $0.contains("Policy") || $0.contains("Role") } == [
        "NetworkPolicy", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding",
        "ClusterRoleBinding", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding",
      ])
    (input.supportsAdmissionPolicies, plain.supportsAdmissionPolicies) = (false, false)
    #expect(input.podMarkingWarning?.message.contains("Kubernetes 1.30") == true)
    #expect(
      try Workloads.render(input).map { $0.value["spec"] }
        == Workloads.render(plain).map { $0.value["spec"] })
    input.supportsAdmissionPolicies = true
    input.environment.images.areUpstreamImages = true
    #expect(input.podMarkingWarning?.message.contains("upstream") == true)
    #expect(try !Workloads.render(input).contains { $0.resource.kind == "ClusterRoleBinding" })
  }

  @Test func `Applies the settings from the operator's environment`() throws {
    var input = try Self.input()
    input.environment.ports.memberlist = 9122
    input.environment.ports.metrics = 29150
    input.environment.ports.liveness = 7472
    input.environment.tls.minVersion = "VersionTLS12"
    input.environment.tls.cipherSuites = "TLS_AES_128_GCM_SHA256"
    input.environment.tls.curvePreferences = "29"
    input.environment.createsNetworkPolicies = false
    try expectGolden(try renderedYAML(input), "environment.yaml")
  }

  @Test(arguments: Platform.allCases) func `Adds Pod labels, but never changes a selector`(
    platform: Platform
  ) throws {
    for backend in BGPBackend.allCases {
      var input = try Self.input(platform) { spec in
        spec.nodeSelector = ["a": "b"]
        spec.speakerConfig = .init()
        spec.speakerConfig?.annotations = ["c": "d"]
        spec.extensions = .init()
        spec.extensions?.controllerLabels = ["team": "controller", "app": "other"]
        spec.extensions?.speakerLabels = ["team": "speaker", "component": "other"]
      }
      input.backend = backend
      input.environment.namespace = "elsewhere"
      let controller = try Self.object(input, "Deployment", "controller")
      let speaker = try Self.object(input, "DaemonSet", "speaker")
      #expect(
        controller["spec"]?["selector"]
          == ["matchLabels": ["app": "metallb", "component": "controller"]])
      #expect(
        speaker["spec"]?["selector"] == ["matchLabels": ["app": "metallb", "component": "speaker"]])
      for (name, object) in [("controller", controller), ("speaker", speaker)] {
        let labels = JSONValue.strings([
          "app": "metallb", "component": name, "team": name,
          "app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": name,
        ])
        #expect(object[path: ["spec", "template", "metadata", "labels"]] == labels)
      }
    }
  }

  @Test func `Renders admission-related objects first and workloads last`() throws {
    let kinds = try Workloads.render(Self.input(.openshift)).map(\.resource.kind)
    #expect(
      kinds == [
        "SecurityContextConstraints", "NetworkPolicy", "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding", "ConfigMap", "Service", "Service",
        "DaemonSet", "Deployment",
      ])
  }

  @Test(arguments: BGPBackend.allCases)
  func `On OpenShift, a Service requests every certificate that a Pod mounts`(
    backend: BGPBackend
  ) throws {
    var input = try Self.input(.openshift)
    input.backend = backend
    let objects = try Workloads.render(input).map(\.value)
    let issued = objects.compactMap {
      $0[path: ["metadata", "annotations"]]?[
        "service.beta.openshift.io/serving-cert-secret-name"]?.stringValue
    }
    let mounted = objects.flatMap {
      $0[path: ["spec", "template", "spec", "volumes"]]?.arrayValue ?? []
    }
    .compactMap { $0[path: ["secret", "secretName"]]?.stringValue }
    .filter { $0.hasSuffix("-certs-secret") }
    #expect(issued.filter { $0.hasSuffix("-certs-secret") }.sorted() == mounted.sorted())
    #expect(mounted.count == (backend == .frrK8s ? 3 : 2))
  }

  @Test func `Everything has an owner and the inventory label`() throws {
    for object in try Workloads.render(Self.input(.openshift)) {
      #expect(object.value[path: ["metadata", "labels", Inventory.label]] == "metallb-system")
      let owner = object.value[path: ["metadata", "ownerReferences"]]?[0]
      #expect(owner?["kind"] == (object.resource.isNamespaced ? "MetalLB" : "Namespace"))
    }
  }

  @Test(
    arguments: [
      (BGPBackend.native, nil), (.frr, "frr"), (.frrK8s, "frr-k8s"), (.frrK8sExternal, "frr-k8s"),
    ] as [(BGPBackend, String?)])
  func `Passes the backend to the controller and the speaker`(
    backend: BGPBackend, value: String?
  ) throws {
    var input = try Self.input()
    input.backend = backend
    for (kind, name) in [("Deployment", "controller"), ("DaemonSet", "speaker")] {
      let containers = try Self.object(input, kind, name)[path: ["spec", "template", "spec"]]?[
        "containers"]
      let variable = containers?[0]?["env"]?.arrayValue?.first { $0["name"] == "METALLB_BGP_TYPE" }
      #expect(variable?["value"]?.stringValue == value)
    }
  }

  @Test func `Passes the namespace of an external frr-k8s to the speaker`() throws {
    var input = try Self.input { spec in
      spec.frrk8sConfig = .init()
      spec.frrk8sConfig?.secretPassthrough = true
    }
    input.environment.externalFRRK8sNamespace = "frr-k8s-system"
    for (backend, expected) in [
      (
        BGPBackend.frrK8sExternal,
        ["--frrk8s-namespace=frr-k8s-system", "--frrk8s-secret-passthrough"]
      ),
      (.frrK8s, []),
    ] {
      input.backend = backend
      let speaker = try Self.object(input, "DaemonSet", "speaker")
      let arguments = speaker[path: ["spec", "template", "spec"]]?["containers"]?[0]?["args"]?
        .arrayValue?.compactMap(\.stringValue).filter { $0.hasPrefix("--frrk8s") }
      #expect(arguments == expected)
    }
  }
}
