import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import ManualTime
import MetalLBAPI
import NetworkAddresses
import OperatorRendering
import Synchronization
import Testing
import Timekeeping

@testable import ChangePlanning
@testable import ClusterAccess
@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests of the commands against an API server, including users with few permissions. Nothing is announced, and a stub
/// responds in place of the speakers.
@Suite(.timeLimit(.minutes(2))) struct InspectorTests {
  /// A cluster with two Nodes, one pool and one Service. The first Node announces the Service's address.
  struct Fixture {
    let cluster: TestCluster
    let serviceName: NamespacedName
    let nodeNames: [String]

    func inspector(
      _ client: APIClient? = nil, probes: Bool = true, waitsForConvergence: Bool = true
    ) -> Inspector {
      Inspector(
        client: client ?? cluster.client, sendsProbes: probes,
        waitsForConvergence: waitsForConvergence,
        metalLBNamespace: cluster.namespace)
    }

    /// Returns an inspector whose queries to the fake speakers do not time out on a busy machine.
    func inspectorWithLongTimeouts(waitsForConvergence: Bool = true) -> Inspector {
      Inspector(
        client: cluster.client, waitsForConvergence: waitsForConvergence,
        metalLBNamespace: cluster.namespace, time: TimeSource(clock: SlowClock()))
    }

    /// Creates an account with the given cluster-wide RBAC rules, and returns a client for it.
    func makeAccountClient(_ name: String, rules: [PolicyRule]) async throws -> APIClient {
      try await cluster.createAccount(name, rules)
    }
  }

  @Test func `A Gateway is resolved to its Service, and a missing address is reported`()
    async throws
  {
    try await withFixture { fixture in
      let (client, namespace) = (fixture.cluster.client, fixture.serviceName.namespace)
      try await fixture.cluster.installCRDs(
        yaml: """
          apiVersion: apiextensions.k8s.io/v1
          kind: CustomResourceDefinition
          metadata:
            name: gateways.gateway.networking.k8s.io
            annotations: {api-approved.kubernetes.io: "unapproved, for tests only"}
          spec:
            group: gateway.networking.k8s.io
            names: {kind: Gateway, plural: gateways}
            scope: Namespaced
            versions:
            - name: v1
              served: true
              storage: true
              schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
          """)
      let kind = ResourceKind(
        group: "gateway.networking.k8s.io", version: "v1", kind: "Gateway", plural: "gateways")
      _ = try await client.create(
        [
          "apiVersion": .string(kind.apiVersion), "kind": "Gateway",
          "metadata": ["name": "public", "namespace": .string(namespace)],
          "spec": [
            "gatewayClassName": .string(namespace),
            "addresses": [["value": "198.18.0.1"], ["type": "Hostname", "value": "example.com"]],
          ],
        ], kind)
      let name = NamespacedName(namespace: namespace, name: "public")
      let inspector = fixture.inspector(probes: false, waitsForConvergence: false)
      await #expect(throws: InspectionError.self) { try await inspector.explain(gateway: name) }
      let labels = [
        "gateway.envoyproxy.io/owning-gateway-name": "public",
        "gateway.envoyproxy.io/owning-gateway-namespace": namespace,
      ]
      _ = try await client.patch(
        Service.self, fixture.serviceName.name, namespace: namespace,
        .merge(["metadata": ["labels": .strings(labels)]]))
      let explanations = try await inspector.explain(gateway: name).map(\.service)
      #expect(explanations.map(\.service) == [fixture.serviceName])
      #expect(
        explanations.first?.result == .broken
          && explanations.first?.cause?.reason == .gatewayAddressMissing)
      // The Service of merged Gateways is labeled only with their class.
      _ = try await client.patch(
        Service.self, fixture.serviceName.name, namespace: namespace,
        .merge([
          "metadata": [
            "labels": [
              "gateway.envoyproxy.io/owning-gateway-name": .null,
              "gateway.envoyproxy.io/owning-gatewayclass": .string(namespace),
            ]
          ]
        ]))
      #expect(
        try await inspector.explain(gateway: name).map(\.service.service) == [fixture.serviceName])
      // A Service with the Gateway's address takes precedence over a Service with more specific labels.
      var spec = Service.Spec(type: "LoadBalancer")
      spec.ports = [Service.Port(port: 80)]
      let metadata = ObjectMeta(name: "lookalike", namespace: namespace, labels: labels)
      _ = try await client.create(Service(metadata: metadata, spec: spec))
      _ = try await client.patch(
        kind, "public", namespace: namespace,
        .merge(["status": ["addresses": [["value": "192.0.2.3"]]]]))
      #expect(
        try await inspector.explain(gateway: name).map(\.service.service) == [fixture.serviceName])
    }
  }

  @Test func `explain finds another Service with the same address`() async throws {
    try await withFixture { fixture in
      let client = fixture.cluster.client
      var spec = Service.Spec(type: "LoadBalancer")
      spec.ports = [Service.Port(port: 80)]
      let metadata = ObjectMeta(name: "copy", namespace: fixture.cluster.namespace)
      var copy = try await client.create(Service(metadata: metadata, spec: spec))
      copy.status = Service.Status(
        loadBalancer: .init(ingress: [Service.LoadBalancerIngress(ip: "192.0.2.3")]))
      _ = try await client.updateStatus(copy)
      let explanation = try await fixture.inspector(probes: false).explain(fixture.serviceName)
      #expect(explanation.service.cause?.reason == .duplicateAddress)
    }
  }

  /// - Parameter omitsStatusCRDs: Whether the installation predates the speakers' status objects.
  private func withFixture(
    omitsStatusCRDs: Bool = false, _ body: (Fixture) async throws -> Void
  ) async throws {
    let crds = CustomResourceDefinitions.yaml.filter { kind in
      !omitsStatusCRDs || !["configurationstates", "servicel2statuses"].contains(kind.plural)
    }
    // The totals in the report cover the whole cluster.
    try await withTestCluster(isExclusive: true, crds: crds.map(\.text)) { cluster in
      let nodes = (0..<2).map { _ in cluster.uniqueName("node") }
      do {
        try await withFixture(cluster, nodes: nodes, omitsStatusCRDs: omitsStatusCRDs, body)
      } catch {
        for node in nodes { try? await cluster.client.delete(Node.self, node) }
        throw error
      }
      for node in nodes { try await cluster.client.delete(Node.self, node) }
    }
  }

  /// Creates a ready Node with a ready speaker Pod.
  private func addNode(_ name: String, to cluster: TestCluster) async throws {
    var node = try await cluster.client.create(Node(metadata: ObjectMeta(name: name)))
    node.status = Node.Status()
    node.status?.conditions = [NodeCondition(type: "Ready", status: "True")]
    _ = try await cluster.client.updateStatus(node)
    var spec = PodSpec()
    spec.nodeName = name
    spec.containers = [Container(name: "speaker", image: "speaker")]
    var pod = try await cluster.client.create(
      Pod(
        metadata: ObjectMeta(
          name: "speaker-\(name)", namespace: cluster.namespace,
          labels: ["app": "metallb", "component": "speaker"]), spec: spec))
    pod.status = PodStatus()
    pod.status?.conditions = [PodCondition(type: "Ready", status: "True")]
    _ = try await cluster.client.updateStatus(pod)
  }

  /// Creates a ready controller Deployment and a ready speaker DaemonSet.
  private func addWorkloads(to cluster: TestCluster, nodeCount nodes: Int) async throws {
    func workloadFields(_ component: String) -> (ObjectMeta, LabelSelector, PodTemplateSpec) {
      let labels = ["app": "metallb", "component": component]
      var pod = PodSpec()
      pod.containers = [Container(name: component, image: "metallb:v1.4.0")]
      return (
        ObjectMeta(name: component, namespace: cluster.namespace, labels: labels),
        LabelSelector(matchLabels: labels),
        PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: pod)
      )
    }
    let (name, selector, template) = workloadFields("controller")
    var deployment = try await cluster.client.create(
      Deployment(metadata: name, spec: .init(selector: selector, template: template)))
    deployment.status = Deployment.Status()
    deployment.status?.replicas = 1
    deployment.status?.readyReplicas = 1
    _ = try await cluster.client.updateStatus(deployment)
    let speaker = workloadFields("speaker")
    var daemonSet = try await cluster.client.create(
      DaemonSet(metadata: speaker.0, spec: .init(selector: speaker.1, template: speaker.2)))
    daemonSet.status = .init(
      currentNumberScheduled: nodes, numberMisscheduled: 0, desiredNumberScheduled: nodes,
      numberReady: nodes)
    _ = try await cluster.client.updateStatus(daemonSet)
  }

  private func withFixture(
    _ cluster: TestCluster, nodes: [String], omitsStatusCRDs: Bool,
    _ body: (Fixture) async throws -> Void
  ) async throws {
    for node in nodes { try await addNode(node, to: cluster) }
    let (client, namespace) = (cluster.client, cluster.namespace)
    try await addWorkloads(to: cluster, nodeCount: nodes.count)
    _ = try await client.create(
      IPAddressPool(
        metadata: ObjectMeta(name: "gold", namespace: namespace),
        spec: .init(addresses: ["192.0.2.0/28"])))
    _ = try await client.create(
      L2Advertisement(metadata: ObjectMeta(name: "gold", namespace: namespace)))
    var spec = Service.Spec(type: "LoadBalancer")
    // Use a UDP port, so that the inspector does not try to connect to the Service.
    spec.ports = [Service.Port(protocol: "UDP", port: 53)]
    spec.selector = ["app": "web"]
    var service = try await client.create(
      Service(metadata: ObjectMeta(name: "web", namespace: namespace), spec: spec))
    service.status = Service.Status(
      loadBalancer: .init(ingress: [Service.LoadBalancerIngress(ip: "192.0.2.3")]))
    service = try await client.updateStatus(service)
    var endpoint = EndpointSlice.Endpoint(addresses: ["10.0.0.1"])
    endpoint.nodeName = nodes[0]
    _ = try await client.create(
      EndpointSlice(
        metadata: ObjectMeta(
          name: "web-1", namespace: namespace, labels: [EndpointSlice.serviceNameLabel: "web"]),
        addressType: "IPv4", endpoints: [endpoint],
        ports: [.init(name: "", port: 53, protocol: "UDP")]))
    if !omitsStatusCRDs { try await writeSpeakerStatus(in: cluster, nodes: nodes) }
    try await body(Fixture(cluster: cluster, serviceName: service.namespacedName, nodeNames: nodes))
  }

  /// Writes the speakers' status: the first node announces the Service, and both speakers support queries.
  private func writeSpeakerStatus(in cluster: TestCluster, nodes: [String]) async throws {
    let (client, namespace) = (cluster.client, cluster.namespace)
    var status = ServiceL2Status(
      metadata: ObjectMeta(
        name: "l2-a", namespace: namespace,
        labels: [
          StatusLabel.node: nodes[0], StatusLabel.serviceName: "web",
          StatusLabel.serviceNamespace: namespace,
        ]))
    status = try await client.create(status)
    status.status = .init(
      node: nodes[0], serviceName: "web", serviceNamespace: namespace)
    _ = try await client.updateStatus(status)
    for node in nodes {
      var state = try await client.create(
        ConfigurationState(
          metadata: ObjectMeta(
            name: "speaker-\(node)", namespace: namespace,
            labels: [StatusLabel.componentType: "speaker", StatusLabel.nodeName: node])))
      let acceptsQueries = Condition(
        type: ConfigurationState.acceptsQueriesCondition, status: .true,
        lastTransitionTime: Timestamp(seconds: 0), reason: "Supported", message: "supported")
      state.status = .init(conditions: [acceptsQueries])
      _ = try await client.updateStatus(state)
    }
  }

  /// A hook that can modify a fake speaker's response before it is sent.
  private typealias ResponseHook = @Sendable (inout SpeakerResponse) async throws -> Void

  /// Responds to the queries for one speaker until the task is canceled.
  private func runFakeSpeaker(
    for node: String, _ fixture: Fixture, _ change: @escaping ResponseHook
  ) async throws {
    let name = "speaker-\(node)"
    let client = fixture.cluster.client
    let events = try await client.watch(
      ConfigurationState.resource, namespace: fixture.cluster.namespace,
      options: WatchOptions(fieldSelector: "metadata.name=\(name)"))
    for try await event in events {
      let object: JSONValue
      switch event {
      case .added(let new), .modified(let new): object = try new.value()
      case .deleted, .bookmark, .error: continue
      }
      let annotations = object[path: ["metadata", "annotations"]]
      guard annotations?[SpeakerResponse.annotation] == nil,
        let text = annotations?[SpeakerQuery.annotation]?.stringValue,
        let query = SpeakerQuery(annotation: text)
      else { continue }
      var response = SpeakerResponse(id: query.id, version: "1.4.0")
      if query.includes(.neighbors) {
        response.neighbors = [
          .init(
            address: "192.0.2.3", interface: "eth0", from: "02:00:5e:00:00:01",
            node: fixture.nodeNames[0], microseconds: 200)
        ]
      }
      if query.includes(.moves) {
        let isOwner = node == fixture.nodeNames[0]
        let move = SpeakerResponse.Move(
          service: fixture.serviceName, addresses: ["192.0.2.3"], from: fixture.nodeNames[1],
          cause: .death,
          at: Timestamp(seconds: 1_800_000_000), gapMilliseconds: 740)
        response.moves = .init(
          since: Timestamp(seconds: 1_700_000_000), moves: isOwner ? [move] : [])
      }
      try await change(&response)
      _ = try await client.patch(
        ConfigurationState.self, name, namespace: fixture.cluster.namespace,
        .merge([
          "metadata": [
            "annotations": [SpeakerResponse.annotation: .string(response.annotationValue)]
          ]
        ]))
    }
  }

  /// Runs `body` while both speakers respond to queries.
  private func withFakeSpeakers<Result: Sendable>(
    _ fixture: Fixture, change: @escaping ResponseHook = { _ in }, _ body: () async throws -> Result
  ) async throws -> Result {
    try await withThrowingTaskGroup(of: Void.self) { group in
      for node in fixture.nodeNames {
        group.addTask { try await runFakeSpeaker(for: node, fixture, change) }
      }
      defer { group.cancelAll() }
      return try await body()
    }
  }

  @Test func `A speaker's probe result is reported, and the query is cleaned up`()
    async throws
  {
    try await withFixture { fixture in
      let explanation = try await withFakeSpeakers(fixture) {
        try await fixture.inspectorWithLongTimeouts().explain(fixture.serviceName).service
      }
      let text = explanation.text().description
      // An ARP reply does not show that a UDP Service receives traffic.
      #expect(explanation.result == .looksHealthy, "\(text)")
      let (owner, probingNode) = (fixture.nodeNames[0], fixture.nodeNames[1])
      let probe = explanation.checks.first { $0.step == .neighborResolution }
      #expect(probe?.state == .ok, "\(text)")
      #expect(probe?.message.mentions(probingNode, "192.0.2.3", owner, "0.2 ms") == true, "\(text)")
      for node in fixture.nodeNames {
        let state = try await fixture.cluster.client.get(
          ConfigurationState.self, "speaker-\(node)", namespace: fixture.cluster.namespace)
        #expect(state.metadata.annotations.isEmpty)
      }
    }
  }

  private func disableHandover(_ fixture: Fixture) async throws -> MetalLB {
    var spec = MetalLB.Spec()
    spec.extensions = .init(failover: .init(connections: .reset))
    return try await fixture.cluster.client.create(
      MetalLB(
        metadata: ObjectMeta(name: MetalLB.singletonName, namespace: fixture.cluster.namespace),
        spec: spec))
  }

  @Test func `Waiting for a drain ends only when the speaker reports zero connections`()
    async throws
  {
    try await withFixture { fixture in
      let (inspector, node) = (fixture.inspector(), fixture.nodeNames[1])
      let metalLB = try await disableHandover(fixture)
      await #expect(throws: InspectionError.self) {
        _ = try await inspector.waitUntilDrained(node, timeout: .seconds(600))
      }
      try await fixture.cluster.client.delete(metalLB)
      // Without a wait, handover that is merely inactive is not mentioned.
      let inactive = try await withFakeSpeakers(fixture, change: { _ in }) {
        try await inspector.drainPlan(for: node)
      }
      #expect(inactive.heldConnections == .notCounted)
      let counts = Mutex<[Int?]>([2, nil, 0])
      let change = { @Sendable (response: inout SpeakerResponse) in
        response.handover = .init(
          connections: counts.withLock { $0.isEmpty ? 0 : $0.removeFirst() })
      }
      let plan = try await withFakeSpeakers(fixture, change: change) {
        try await inspector.waitUntilDrained(node, timeout: .seconds(600), interval: .zero)
      }
      let remaining = counts.withLock { $0 }
      #expect(plan.progress == .drained && remaining.isEmpty)
      // No speaker responds now.
      #expect(try await inspector.waitUntilDrained(node, timeout: .zero).progress == .unknown)
    }
  }

  @Test func `Losing Pods during a probe is not reported as a network failure`() async throws {
    try await withFixture { fixture in
      let change = { @Sendable (response: inout SpeakerResponse) async throws in
        guard response.neighbors != nil else { return }
        // The owner stops replying, because the address no longer has endpoints.
        response.neighbors = [.init(address: "192.0.2.3", interface: "eth0")]
        try await fixture.cluster.client.delete(
          EndpointSlice.self, "web-1", namespace: fixture.cluster.namespace)
      }
      let explanation = try await withFakeSpeakers(fixture, change: change) {
        try await fixture.inspectorWithLongTimeouts().explain(fixture.serviceName).service
      }
      let failed = explanation.checks.filter { $0.state == .failed }
      #expect(failed.map(\.label) == ["endpoints"], "\(explanation.text().description)")
    }
  }

  @Test func `An elected node that is not announcing is queried for the reason`() async throws {
    try await withFixture { fixture in
      for status in try await fixture.cluster.client.list(
        ServiceL2Status.self, namespace: fixture.cluster.namespace
      ).items { try await fixture.cluster.client.delete(status) }
      let change = { @Sendable (response: inout SpeakerResponse) async throws in
        response.state = .init(outcome: "interfacesMissing", reason: nil, links: [], members: 2)
        response.state?.explanation = "it has no interface eth9"
      }
      let explanation = try await withFakeSpeakers(fixture, change: change) {
        try await fixture.inspectorWithLongTimeouts(waitsForConvergence: false).explain(
          fixture.serviceName
        ).service
      }
      let owner = explanation.checks.first { $0.label == "owner" }
      #expect(owner?.state == .failed)
      #expect(owner?.message.hasSuffix(": it has no interface eth9") == true)
    }
  }

  @Test func `Speakers report the move history of addresses`() async throws {
    try await withFixture { fixture in
      let (history, _) = try await withFakeSpeakers(fixture) {
        try await fixture.inspectorWithLongTimeouts().history(of: fixture.serviceName)
      }
      #expect(history.entries.map(\.node) == [fixture.nodeNames[0]])
      #expect(history.entries.first?.move.from == fixture.nodeNames[1])
      let withoutQueries = try await fixture.inspector(probes: false).history(
        of: fixture.serviceName
      )
      .history
      #expect(withoutQueries.queryFailure == .disabled)
    }
  }

  @Test func `Speakers that reject a query are reported as busy, not as absent`() async throws {
    try await withFixture { fixture in
      try await withFakeSpeakers(fixture, change: { $0 = SpeakerResponse(id: $0.id, error: .busy) })
      {
        let inspector = fixture.inspectorWithLongTimeouts()
        let busy = ProbeReport.QueryFailure.busy
        let probe = try await inspector.explain(fixture.serviceName).service.checks.first {
          $0.step == .neighborResolution
        }
        #expect(probe?.state == .unknown && probe?.reason == .speakerUnresponsive)
        #expect(probe?.message.hasSuffix(busy.text) == true)
        let (history, now) = try await inspector.history(of: fixture.serviceName)
        #expect(
          history.queryFailuresByNode
            == Dictionary(uniqueKeysWithValues: fixture.nodeNames.map { ($0, busy) }))
        // Below the heading, expect one warning per speaker and no line claiming that the history is empty.
        let lines = history.text(now: now).description.split(separator: "\n").dropFirst()
        #expect(lines.count == fixture.nodeNames.count)
        for node in fixture.nodeNames { #expect(lines.contains { $0.contains(node) }, "\(lines)") }
        let failed = try await inspector.status(queriesSpeakers: true).readIssues.failedRequests
        #expect(failed.count == fixture.nodeNames.count)
        for node in fixture.nodeNames { #expect(failed.contains { $0.mentions(node, busy.text) }) }
        #expect(try await inspector.sessions().readIssues.failedRequests == failed)
      }
    }
  }

  @Test func `The overview detects blocked gossip and speakers that do not respond`() async throws {
    try await withFixture { fixture in
      let silent = try await fixture.inspector().status()
      #expect(silent.readIssues.failedRequests.count == fixture.nodeNames.count)
      let change = { @Sendable (response: inout SpeakerResponse) async throws in
        response.state = .init(outcome: nil, reason: nil, links: [], members: 1)
      }
      let report = try await withFakeSpeakers(fixture, change: change) {
        try await fixture.inspectorWithLongTimeouts().status()
      }
      #expect(
        report.problems.contains { $0.reason == .speakersPartitioned }, "\(report.readIssues)")
      #expect(report.result == .broken)
    }
  }

  @Test func `A missing speaker is reported with the reason its Pod was rejected`() async throws {
    try await withFixture { fixture in
      let (client, namespace) = (fixture.cluster.client, fixture.cluster.namespace)
      var daemonSet = try await client.get(DaemonSet.self, "speaker", namespace: namespace)
      daemonSet.status?.desiredNumberScheduled = 3
      _ = try await client.updateStatus(daemonSet)
      var event = Event(
        metadata: ObjectMeta(name: "speaker.1", namespace: namespace),
        involvedObject: ObjectReference(
          apiVersion: "apps/v1", kind: "DaemonSet", namespace: namespace, name: "speaker"))
      (event.reason, event.message) = ("FailedCreate", "exceeded quota: pods")
      _ = try await client.create(event)
      let report = try await fixture.inspector(probes: false).status()
      #expect(report.result == .broken)
      #expect(
        report.problems.filter { $0.state == .failed }.map(\.subject.description) == [
          "DaemonSet speaker"
        ])
      #expect(report.problems.first?.message.contains("exceeded quota: pods") == true)

      let manifest = "metallb-operator-openshift.yaml"
      #expect(!"\(report.problems)".contains(manifest))
      _ = try await client.patch(
        Event.self, "speaker.1", namespace: namespace,
        .merge(["message": "unable to validate against any security context constraint"]))
      let onOpenShift = try await fixture.inspector(probes: false).status()
      #expect("\(onOpenShift.problems)".contains(manifest))
    }
  }

  @Test func `Without host rules, the support archive does not mention nftables rules`()
    async throws
  {
    try await withFixture { fixture in
      _ = try await disableHandover(fixture)
      let change = { @Sendable (response: inout SpeakerResponse) async throws in
        response.rules = ["permission denied"]
      }
      let files = try await withFakeSpeakers(fixture, change: change) {
        try await fixture.inspectorWithLongTimeouts().gatherSupportBundle(sizeLimit: 1_000_000)
          .files
      }
      #expect(files.contains { $0.path == "status.txt" })
      #expect(!files.contains { $0.path.hasPrefix("rules/") || $0.text.hasPrefix("rules/") })
    }
  }

  @Test func `The support archive waits for the rules of a slow speaker`() async throws {
    try await withFixture { fixture in
      let cluster = fixture.cluster
      _ = try await cluster.client.create(
        [
          "apiVersion": "metallb.io/v1beta1", "kind": "MetalLB",
          "metadata": ["name": "metallb", "namespace": .string(cluster.namespace)],
          "spec": ["extensions": ["icmpReplies": "Enabled"]],
        ], MetalLB.resource)
      let change = { @Sendable (response: inout SpeakerResponse) async throws in
        try await Task.sleep(for: .milliseconds(3100))
        response.rules = ["a rule"]
      }
      let files = try await withFakeSpeakers(fixture, change: change) {
        try await fixture.inspector().gatherSupportBundle(sizeLimit: 1_000_000).files
      }
      #expect(files.count { $0.path.hasPrefix("rules/") } == fixture.nodeNames.count)
    }
  }

  @Test func `Nothing is written to the API when probes are disabled`() async throws {
    try await withFixture { fixture in
      let kind = ConfigurationState.resource
      let before = try await fixture.cluster.client.list(kind, namespace: fixture.cluster.namespace)
      let explanation = try await fixture.inspector(probes: false).explain(fixture.serviceName)
        .service
      #expect(explanation.result == .looksHealthy, "\(explanation.text().description)")
      let after = try await fixture.cluster.client.list(kind, namespace: fixture.cluster.namespace)
      #expect(before.items == after.items)
    }
  }

  @Test func `Probes are reported as forbidden for a read-only user`() async throws {
    try await withFixture { fixture in
      let read = ["get", "list", "watch"]
      let user = try await fixture.makeAccountClient(
        "viewer", rules: [PolicyRule(apiGroups: ["*"], resources: ["*"], verbs: read)])
      let kind = ConfigurationState.resource
      let before = try await fixture.cluster.client.list(kind, namespace: fixture.cluster.namespace)
      let checks = try await fixture.inspector(user).explain(fixture.serviceName).service.checks
      let probe = checks.first { $0.step == .neighborResolution }
      #expect(probe?.state == .unknown && probe?.reason == .queryForbidden, "\(checks)")
      let status = try await fixture.inspector(user).status(queriesSpeakers: true)
      #expect(status.readIssues.forbiddenQueryNamespace == fixture.cluster.namespace)
      let after = try await fixture.cluster.client.list(kind, namespace: fixture.cluster.namespace)
      #expect(before.items == after.items)
    }
  }

  @Test func `A user limited to one namespace gets a partial explanation and the role to request`()
    async throws
  {
    try await withFixture { fixture in
      let user = try await fixture.makeAccountClient("tenant", rules: .viewServices)
      let event = Event(
        metadata: ObjectMeta(name: "web.1", namespace: fixture.serviceName.namespace),
        involvedObject: ObjectReference(
          apiVersion: "v1", kind: "Service", namespace: fixture.serviceName.namespace, name: "web"))
      var assigned = event
      assigned.reason = "nodeAssigned"
      assigned.message = "announcing from node \"\(fixture.nodeNames[0])\" with protocol \"layer2\""
      _ = try await fixture.cluster.client.create(assigned)
      let explanation = try await fixture.inspector(user).explain(fixture.serviceName)
      let text = explanation.service.text().description
      #expect(explanation.service.result != .broken, "\(text)")
      #expect(text.contains("address     ok       192.0.2.3\n"), "\(text)")
      #expect(text.contains("owner       ok       \(fixture.nodeNames[0])"), "\(text)")
      let missing = explanation.readIssues.text(commands: CommandBuilder()).description
      #expect(!explanation.readIssues.forbiddenResources.isEmpty)
      #expect(missing.contains("--clusterrole=metallb-tools-view"))
    }
  }

  @Test func `Objects are never reported as nonexistent to a user with access to one namespace`()
    async throws
  {
    try await withFixture { fixture in
      let cluster = fixture.cluster
      let home = cluster.uniqueName("home")
      _ = try await cluster.client.create(Namespace(metadata: ObjectMeta(name: home)))
      var service = Service(
        metadata: ObjectMeta(name: "echo", namespace: home), spec: .init(type: "LoadBalancer"))
      service.spec?.ports = [Service.Port(port: 80)]
      service = try await cluster.client.create(service)
      service.status = Service.Status(
        loadBalancer: .init(ingress: [Service.LoadBalancerIngress(ip: "192.0.2.9")]))
      _ = try await cluster.client.updateStatus(service)
      let user = try await cluster.createAccount("tenant", .viewServices, in: home)
      let inspector = fixture.inspector(user, probes: false)

      let status = try await inspector.status(fallbackNamespace: home)
      #expect(status.result == .unclear)
      #expect(status.inventory?.rows.map(\.name.name) == ["echo"])
      #expect(status.problems.isEmpty && !status.readIssues.forbiddenResources.isEmpty)
      #expect {
        try status.explanation(ofPool: "gold", style: .plain, commands: inspector.commands)
      } throws: {
        "\($0)" == ReadFailureReason.forbidden.message("pool \"gold\"")
      }
      #expect {
        try status.explanation(
          ofNode: fixture.nodeNames[0], style: .plain, commands: inspector.commands)
      } throws: {
        "\($0)" == ReadFailureReason.forbidden.message("node \"\(fixture.nodeNames[0])\"")
      }
      let address = try #require(IPAddress("192.0.2.9"))
      #expect(
        try await inspector.services(on: address, fallbackNamespace: home) == [
          service.namespacedName
        ])
      #expect(try await inspector.sessions().report.result == .unclear)
      try await cluster.client.delete(Namespace.self, home)
    }
  }

  /// HTTP 429 and 5xx responses, like webhook rejections, do not mean that the user lacks permissions.
  @Test(
    .faultInjection, arguments: [(429, "list"), (500, "list"), (503, "patch"), (500, "watch")])
  func `Server errors are not reported as missing permissions`(
    code: Int, verb: String
  ) async throws {
    try await withFixture { fixture in
      try fixture.cluster.inject(.status(code), ["configurationstates"], verbs: [verb])
      let explanation = try await fixture.inspector().explain(fixture.serviceName)
      let text =
        explanation.service.text().description
        + explanation.readIssues.text(commands: fixture.inspector().commands).description
      let probe = explanation.service.checks.first { $0.step == .neighborResolution }
      #expect(probe?.reason == .speakerUnresponsive, "\(text)")
      #expect(!text.contains(ReadFailureReason.forbidden.text), "\(text)")
      #expect(!text.contains("rolebinding"), "\(text)")
      #expect(text.contains(ProbeReport.QueryFailure.undelivered("").text), "\(text)")
      let status = try await fixture.inspector().status(queriesSpeakers: true)
      #expect(
        status.readIssues.forbiddenQueryNamespace == nil
          && status.readIssues.forbiddenResources.isEmpty)
      #expect(status.result != .broken, "\(status.problems)")
    }
  }

  @Test(.faultInjection)
  func `Plans do not treat unreadable objects as absent`() async throws {
    try await withFixture { fixture in
      try fixture.cluster.inject(.status(500), ["l2advertisements"])
      let readError = InspectionError(
        "cannot read l2advertisements: Internal error occurred: injected fault")
      await #expect(throws: readError) {
        _ = try await fixture.inspector(probes: false).drainPlan(for: fixture.nodeNames[0])
      }
      await #expect(throws: readError) {
        try await fixture.inspector(probes: false).rebalance { _ in false }
      }
      await #expect(throws: readError) {
        _ = try await fixture.inspector(probes: false).plan()
      }
    }
  }

  @Test func `A webhook without a server is a failure, because it blocks all changes to its kinds`()
    async throws
  {
    try await withFixture { fixture in
      let (client, namespace) = (fixture.cluster.client, fixture.cluster.namespace)
      let (name, labels) = (fixture.cluster.uniqueName("webhook"), ["component": "webhook-server"])
      let registrations = ResourceKind(
        group: "admissionregistration.k8s.io", version: "v1",
        kind: "ValidatingWebhookConfiguration", plural: "validatingwebhookconfigurations",
        isNamespaced: false)
      var deployment = Deployment(
        metadata: ObjectMeta(name: "webhook-server", namespace: namespace),
        spec: .init(
          selector: LabelSelector(matchLabels: labels),
          template: PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: PodSpec())))
      deployment.spec?.template.spec.containers = [Container(name: "webhook", image: "a")]
      deployment.spec?.replicas = 0
      _ = try await client.create(deployment)
      var spec = Service.Spec()
      spec.selector = labels
      spec.ports = [Service.Port(port: 443)]
      _ = try await client.create(
        Service(metadata: ObjectMeta(name: "webhook", namespace: namespace), spec: spec))
      _ = try await client.create(
        [
          "apiVersion": "admissionregistration.k8s.io/v1", "kind": .string(registrations.kind),
          "metadata": ["name": .string(name)],
          "webhooks": [
            [
              "name": "pools.metallb.io", "admissionReviewVersions": ["v1"], "sideEffects": "None",
              "clientConfig": ["service": ["name": "webhook", "namespace": .string(namespace)]],
              "rules": [
                [
                  "apiGroups": ["metallb.io"], "apiVersions": ["*"], "operations": ["CREATE"],
                  "resources": ["ipaddresspools"],
                ]
              ],
            ]
          ],
        ], registrations)
      let status = try await fixture.inspector(probes: false).status()
      let problem = status.problems.first { $0.state == .failed }
      #expect(problem?.reason == .webhookUnavailable, "\(status.problems)")
      #expect(problem?.message.mentions("ipaddresspools", "Deployment webhook-server") == true)
      #expect(
        problem?.advice.fixes == [
          "kubectl -n \(namespace) scale deployment webhook-server --replicas=1"
        ])
      _ = try await client.create(
        EndpointSlice(
          metadata: ObjectMeta(
            name: "webhook-1", namespace: namespace,
            labels: [EndpointSlice.serviceNameLabel: "webhook"]),
          addressType: "IPv4", endpoints: [.init(addresses: ["10.0.0.9"], nodeName: "far")]))
      #expect(try await fixture.inspector(probes: false).status().result == .works)

      // The endpoint is ready, but nothing responds at its address. A dry run reveals this with either failure policy.
      for policy in ["Fail", "Ignore"] {
        _ = try await client.patch(
          registrations, name,
          .strategicMerge([
            "webhooks": [
              ["name": "pools.metallb.io", "failurePolicy": .string(policy), "timeoutSeconds": 1]
            ]
          ]))
        let pool = IPAddressPool(
          metadata: ObjectMeta(name: "probe", namespace: namespace),
          spec: .init(addresses: ["10.0.0.0/8"]))
        // Poll, because there is no event when the API server starts to use a registration.
        while ((try? await client.create(pool, options: WriteOptions(dryRun: true))) == nil)
          != (policy == "Fail")
        {
          try await Task.sleep(for: .milliseconds(20))
        }
        let reader = ClusterReader(client: client)
        let webhooks = try await reader.unavailableWebhooks(probingIn: namespace)
          .filter { $0.service.namespace == namespace }
        #expect(webhooks.map(\.isUnreachable) == [true], "\(policy)")
        #expect(webhooks.map(\.nodes) == [["far"]])
        var snapshot = status.cluster
        snapshot.unavailableWebhooks = webhooks
        #expect(
          StatusReport(snapshot, inventory: nil).problems.contains {
            $0.reason == .webhookUnreachable
          })
      }
      let viewer = ClusterReader(
        client: try await fixture.makeAccountClient(
          "viewer", rules: [PolicyRule(apiGroups: ["*"], resources: ["*"], verbs: ["get", "list"])])
      )
      let unchecked = try await viewer.unavailableWebhooks(probingIn: namespace)
      #expect(!unchecked.contains { $0.service.namespace == namespace })
      #expect(
        viewer.readIssues.text(commands: CommandBuilder()).description.contains("not checked"))
      try await client.delete(registrations, name)
    }
  }

  @Test
  func
    `Every Pod whose ServiceAccount was recreated is reported with the command that restarts it`()
    async throws
  {
    try await withFixture { fixture in
      let (client, namespace) = (fixture.cluster.client, fixture.cluster.namespace)
      let image = try ImageReference(OperatorManifest.defaultImage)
      var input = RenderingInput(
        metalLB: MetalLB(metadata: ObjectMeta(name: "metallb")),
        environment: OperatorEnvironment(
          namespace: namespace, images: .init(controller: image, speaker: image)),
        platform: .kubernetes, backend: .frrK8s)
      input.prepullsSpeakerImage = true
      let objects =
        try OperatorManifest(platform: .kubernetes, namespace: namespace, image: image).objects()
        + Workloads.render(input)
      let accounts = try objects.filter { $0.resource == ServiceAccount.resource }.map {
        try $0.value.decode(ServiceAccount.self)
      }
      for account in accounts { _ = try await client.create(account) }
      var pods: [Pod] = []
      for object in objects {
        guard
          var template = try object.value[path: ["spec", "template"]]?.decode(PodTemplateSpec.self)
        else { continue }
        (template.metadata.name, template.metadata.namespace) = ("\(object.name.name)-x", namespace)
        pods.append(try await client.create(Pod(metadata: template.metadata, spec: template.spec)))
      }
      func reported() async throws -> [Finding] {
        try await fixture.inspector(probes: false).status().problems.filter {
          $0.reason == .serviceAccountRecreated
        }
      }
      #expect(try await reported() == [])

      // Creation times have a resolution of one second, so recreate each account until it is newer than the Pods.
      let newest = try #require(pods.last?.metadata.creationTimestamp)
      for account in accounts {
        repeat {
          try await client.delete(ServiceAccount.self, account.metadata.name, namespace: namespace)
        } while try await client.create(account).metadata.creationTimestamp == newest
      }
      let problems = try await reported()
      for name in pods.map(\.metadata.name) {
        let advice = problems.first { $0.subject == .pod(name) }?.advice ?? []
        #expect("\(advice)".contains("kubectl -n \(namespace) delete pod \(name)"), "\(name)")
      }
    }
  }

  @Test(.faultInjection)
  func `An unreadable kind is reported, and the other kinds are still evaluated`() async throws {
    try await withFixture { fixture in
      try fixture.cluster.inject(.status(500), ["bgppeers", "l2advertisements", "configmaps"])
      let status = try await fixture.inspector(probes: false).status()
      #expect(status.pools.map(\.name) == ["gold"])
      #expect(status.inventory?.rows.map(\.state) == [.announced])
      let text = status.readIssues.text(commands: CommandBuilder()).description
      #expect(text.contains("bgppeers in \(fixture.cluster.namespace): "), "\(text)")
      let (peers, _) = try await fixture.inspector(probes: false).sessions()
      #expect(peers.result == .unclear)
    }
  }

  @Test(.needsExclusiveCluster)
  func `Without status CRDs, the owner is computed from the election`() async throws {
    try await withFixture(omitsStatusCRDs: true) { fixture in
      let explanation = try await fixture.inspector().explain(fixture.serviceName)
      let owner = explanation.service.checks.first { $0.label == "owner" }
      #expect(owner?.state == .ok)
      #expect(
        fixture.nodeNames.contains { owner?.message.hasPrefix($0) == true },
        "\(explanation.service.text().description)")
      // Kinds that the server does not serve are not reported as unreadable.
      #expect(explanation.readIssues.forbiddenResources == [])
      #expect(explanation.readIssues.failedRequests == [])
    }
  }

  @Test func `A Service with the same name in another namespace is suggested`() async throws {
    try await withFixture { fixture in
      await #expect {
        try await fixture.inspector().explain(NamespacedName(namespace: "default", name: "web"))
      } throws: { error in
        "\(error)".mentions("web", "default", fixture.serviceName.namespace)
      }
    }
  }

  @Test func `Speakers in another namespace are reported`() async throws {
    try await withFixture { fixture in
      let binding = ClusterRoleBinding(
        metadata: ObjectMeta(name: fixture.cluster.uniqueName("speaker")),
        roleRef: RoleReference(kind: "ClusterRole", name: "metallb-system:speaker"),
        subjects: [
          Subject(kind: "ServiceAccount", name: "speaker", namespace: fixture.cluster.namespace)
        ])
      _ = try await fixture.cluster.client.create(binding)
      let elsewhere = try await Inspector(
        client: fixture.cluster.client, sendsProbes: false, metalLBNamespace: "default"
      ).status()
      try await fixture.cluster.client.delete(ClusterRoleBinding.self, binding.metadata.name)
      #expect(elsewhere.result == .broken)
      #expect(elsewhere.problems.first?.reason == .notInstalled)
      #expect(elsewhere.readIssues.otherInstallations.contains(fixture.cluster.namespace))
    }
  }

  @Test func `Status counts Services and finds those that no node announces`() async throws {
    try await withFixture { fixture in
      let inspector = fixture.inspector(probes: false)
      let report = try await inspector.status()
      #expect(report.pools.map(\.assignedCount) == [1])
      let rows = report.inventory?.rows.filter { $0.name == fixture.serviceName }
      #expect(rows?.map(\.state) == [.announced])
      let statuses = try await fixture.cluster.client.list(
        ServiceL2Status.self, namespace: fixture.cluster.namespace
      ).items
      for status in statuses { try await fixture.cluster.client.delete(status) }
      var broken = try await inspector.status()
      // A newly created Service is not reported until its grace period has passed.
      while broken.result == .works { broken = try await inspector.status() }
      #expect(broken.result == .broken)
      let problem = broken.problems.first { $0.reason == .noOwner }
      #expect(problem?.subject == .service(fixture.serviceName), "\(broken.problems)")
      #expect(problem?.message.contains("192.0.2.3") == true)
    }
  }
}
