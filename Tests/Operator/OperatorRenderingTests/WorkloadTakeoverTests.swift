import GoldenFiles
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import Testing

@testable import OperatorRendering

@Suite struct WorkloadTakeoverTests {
  /// Changes to the workloads of an unmodified upstream installation, as YAML.
  struct Customization: Sendable, CustomTestStringConvertible {
    var component = ComponentName.speaker
    var args: [String] = []
    var env = "[]"
    var container = "{}"
    var pod = "{}"
    var metadata = "{}"
    var excludedInterfaces = ExcludedInterfaces.patterns

    var testDescription: String { "\(component) \(args) \(env) \(container) \(pod) \(metadata)" }
  }

  private static let speakerPodYAML = """
    hostNetwork: true
    dnsPolicy: ClusterFirst
    schedulerName: default-scheduler
    nodeSelector: {kubernetes.io/os: linux}
    tolerations: [{key: node-role.kubernetes.io/master, operator: Exists, effect: NoSchedule}]
    volumes:
    - {name: key, secret: {secretName: memberlist}}
    - {name: interfaces, configMap: {name: metallb-excludel2}}
    containers:
    - name: speaker
      image: example.org/speaker:v0.15.3
      args: [--port=7472, --log-level=info]
      resources: {}
      env:
      - {name: METALLB_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      - {name: METALLB_ML_BIND_ADDR, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
      - {name: METALLB_ML_LABELS, value: "app=metallb,component=speaker"}
      - {name: METALLB_ML_SECRET_KEY_PATH, value: /etc/ml_secret_key}
      volumeMounts:
      - {name: key, mountPath: /etc/ml_secret_key}
      - {name: interfaces, mountPath: /etc/metallb}
    """

  private static let controllerPodYAML = """
    containers:
    - name: controller
      args: [--port=7472, --log-level=info, --tls-min-version=VersionTLS12]
      env: [{name: METALLB_ML_SECRET_NAME, value: memberlist}]
    """

  private func input(_ spec: MetalLB.Spec) throws -> RenderingInput {
    let image = try ImageReference("example.org/metallb:v1")
    return RenderingInput(
      metalLB: MetalLB(metadata: ObjectMeta(name: "metallb", namespace: "lb"), spec: spec),
      environment: OperatorEnvironment(
        namespace: "lb", images: .init(controller: image, speaker: image)),
      platform: .kubernetes)
  }

  private func takeover(
    _ change: Customization, by spec: MetalLB.Spec = MetalLB.Spec()
  ) throws -> WorkloadTakeover {
    func merge(_ yaml: String, into value: inout JSONValue) throws {
      for (key, member) in try JSONValue(yaml: yaml).objectValue ?? [:] { value[key] = member }
    }
    var pod = try JSONValue(
      yaml: change.component == ComponentName.speaker ? Self.speakerPodYAML : Self.controllerPodYAML
    )
    var container = try #require(pod["containers"]?[0])
    for (key, items) in [
      ("args", JSONValue.strings(change.args)), ("env", try JSONValue(yaml: change.env)),
    ] {
      container[key] = .array((container[key]?.arrayValue ?? []) + (items.arrayValue ?? []))
    }
    try merge(change.container, into: &container)
    pod["containers"] = [container]
    try merge(change.pod, into: &pod)
    let object: JSONValue = [
      "metadata": ["name": .string(change.component)],
      "spec": ["template": ["metadata": try JSONValue(yaml: change.metadata), "spec": pod]],
    ]
    let list: JSONValue = ["announcedInterfacesToExclude": .strings(change.excludedInterfaces)]
    return try WorkloadTakeover(
      of: [try #require(ExistingWorkload(change.component, object))],
      excludedInterfaces: ConfigMap(
        metadata: ObjectMeta(name: "metallb-excludel2"), data: ["excludel2.yaml": list.jsonText]),
      by: input(spec))
  }

  @Test(arguments: [
    Customization(), Customization(component: "controller"),
    Customization(args: ["--ignore-exclude-lb=false", "--lb-class=", "--ml-bindport", "7946"]),
    Customization(env: "[{name: METALLB_BGP_TYPE, value: frr}, {name: GOMAXPROCS, value: '2'}]"),
    Customization(metadata: "{annotations: {prometheus.io/scrape: 'true'}}"),
    Customization(pod: "{priorityClassName: system-node-critical}"),
    Customization(excludedInterfaces: ExcludedInterfaces.patterns.dropLast()),
  ])
  func `Default settings do not block a takeover`(change: Customization) throws {
    let takeover = try self.takeover(change)
    #expect(takeover.lostSettings == [])
    #expect(takeover.suggestedSpec == MetalLB.Spec())
  }

  @Test(arguments: [
    (Customization(args: ["--lb-class=a"]), "{loadBalancerClass: a}"),
    (Customization(component: "controller", args: ["-lb-class", "a"]), "{loadBalancerClass: a}"),
    (
      Customization(args: ["--lb-class=$(CLASS)"], env: "[{name: CLASS, value: a}]"),
      "{loadBalancerClass: a}"
    ),
    (Customization(args: ["--ignore-exclude-lb"]), "{extensions: {exclusionLabelPolicy: Ignore}}"),
    (
      Customization(env: "[{name: METALLB_CONNECTION_HANDOVER, value: Disabled}]"),
      "{extensions: {failover: {connections: Reset}}}"
    ),
    (Customization(metadata: "{labels: {team: a}}"), "{extensions: {speakerLabels: {team: a}}}"),
    (
      Customization(component: "controller", metadata: "{labels: {team: a}}"),
      "{extensions: {controllerLabels: {team: a}}}"
    ),
    (Customization(args: ["--log-level=debug"]), "{logLevel: debug}"),
    (Customization(args: ["--gratuitous-arp-interval=9"]), "{speakerGratuitousARPInterval: 9s}"),
    (
      Customization(env: "[{name: FRRK8S_NAMESPACE, value: frr}]"),
      "{bgpBackend: frr-k8s-external, frrk8sConfig: {namespace: frr}}"
    ),
    (Customization(pod: "{nodeSelector: {a: b}}"), "{nodeSelector: {a: b}}"),
    (
      Customization(pod: "{tolerations: [{operator: Exists}]}"),
      "{speakerTolerations: [{operator: Exists}]}"
    ),
    (
      Customization(
        component: "controller", container: "{resources: {limits: {cpu: '1'}}}",
        pod: "{nodeSelector: {a: b}, runtimeClassName: r, priorityClassName: p}"),
      """
      controllerNodeSelector: {a: b}
      controllerConfig: {runtimeClassName: r, priorityClassName: p, resources: {limits: {cpu: '1'}}}
      """
    ),
    (
      Customization(pod: "{affinity: {nodeAffinity: {}}}", metadata: "{annotations: {a: b}}"),
      "{speakerConfig: {affinity: {nodeAffinity: {}}, annotations: {a: b}}}"
    ),
    (
      Customization(excludedInterfaces: ExcludedInterfaces.patterns + ["^wg"]),
      "{extensions: {excludedInterfaces: ['^wg']}}"
    ),
  ])
  func `The suggested spec preserves each supported setting`(change: Customization, spec: String)
    throws
  {
    let blocked = try takeover(change)
    #expect(!blocked.lostSettings.isEmpty)
    #expect(try blocked.suggestedSpec == JSONValue(yaml: spec).decode(MetalLB.Spec.self))
    #expect(try takeover(change, by: blocked.suggestedSpec).lostSettings == [])
  }

  @Test func `A field that the MetalLB resource sets takes precedence`() throws {
    var spec = MetalLB.Spec()
    (spec.loadBalancerClass, spec.nodeSelector) = ("b", [:])
    let change = Customization(args: ["--lb-class=a"], pod: "{nodeSelector: {a: b}}")
    #expect(try takeover(change, by: spec).lostSettings == [])
  }

  @Test func `Disabled metrics have no remedy, because the operator rejects port 0`() throws {
    let lost = try takeover(Customization(args: ["--port=0"])).lostSettings
    #expect(lost.map(\.remediation) == [.unsupported])
  }

  @Test func `Settings with no spec field are reported without revealing secrets`() throws {
    let changes = [
      Customization(args: ["--ml-bindport=9122"]), Customization(args: ["--ml-wan-config"]),
      Customization(args: ["--ml-bindaddr="]), Customization(args: ["--ml-secret-key-path="]),
      Customization(args: ["--config=other"]), Customization(args: ["--future-flag=1"]),
      Customization(env: "[{name: HTTPS_PROXY, value: 'http://user:password@proxy'}]"),
      Customization(container: "{envFrom: [{secretRef: {name: a}}]}"),
      Customization(container: "{command: [sh, run.sh]}"),
      Customization(pod: "{hostAliases: [{ip: 192.0.2.1}]}"),
      Customization(pod: "{imagePullSecrets: [{name: a}]}"),
      Customization(pod: "{initContainers: [{name: setup}]}"),
      Customization(pod: "{tolerations: []}"),
      Customization(component: "controller", pod: "{hostNetwork: true}"),
      Customization(excludedInterfaces: ExcludedInterfaces.patterns.filter { $0 != "^veth.*" }),
    ]
    var text = ""
    for change in changes {
      let takeover = try self.takeover(change)
      #expect(!takeover.lostSettings.isEmpty, "\(change.testDescription)")
      #expect(takeover.suggestedSpec == MetalLB.Spec())
      text += takeover.lostSettings.map { "\($0)\n" }.joined()
    }
    #expect(!text.contains("password"))
    try expectGolden(text, "lost-settings.txt")
  }

  @Test func `Additional excluded interfaces extend the defaults and restart the speakers`() throws
  {
    var spec = MetalLB.Spec()
    spec.extensions = .init()
    spec.extensions?.excludedInterfaces = ["^wg"]
    let (plain, extended) = (try input(MetalLB.Spec()), try input(spec))
    #expect(
      ExcludedInterfaces.patterns(in: try ExcludedInterfaces.configMap(extended))
        == ExcludedInterfaces.patterns + ["^wg"])
    #expect(SpeakerDaemonSet.render(plain).spec != SpeakerDaemonSet.render(extended).spec)
    spec.extensions?.excludedInterfaces = ["^wg", "("]
    #expect(
      MetalLBValidation.problems(in: spec, environment: plain.environment).map(\.field)
        == ["spec.extensions.excludedInterfaces[1]"])
  }

  @Test(arguments: [MetalLB.ExclusionLabelPolicy.honor, .ignore], [false, true])
  func `The exclusion label policy overrides the environment`(
    policy: MetalLB.ExclusionLabelPolicy, variable: Bool
  ) throws {
    var spec = MetalLB.Spec()
    spec.extensions = .init()
    spec.extensions?.exclusionLabelPolicy = policy
    var input = try self.input(spec)
    input.environment.ignoresExclusionLabel = variable
    let arguments = SpeakerDaemonSet.render(input).spec?.template.spec.containers?.first?.args
    #expect(arguments?.contains("--ignore-exclude-lb") == (policy == .ignore))
  }
}
