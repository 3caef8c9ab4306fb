import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import LabCluster
import MetalLBAPI
import MetalLBController
import ServiceLifecycle
import Synchronization
import Testing
import Timekeeping

@Suite(.timeLimit(.minutes(3))) struct ResourceStatusTests {
  /// A kind, with a valid spec and a merge patch that makes the spec invalid.
  struct Row {
    var kind: ResourceKind
    var spec: JSONValue
    var mistake: JSONValue
    var reason: FieldError.Reason
  }

  static let rows = [
    Row(
      kind: IPAddressPool.resource, spec: ["addresses": ["203.0.113.0/29"]],
      mistake: ["addresses": ["nonsense"]], reason: .invalidAddress),
    Row(
      kind: L2Advertisement.resource, spec: ["ipAddressPools": ["later"]],
      mistake: ["ipAddressPools": ["a", "a"]], reason: .duplicatePool),
    Row(
      kind: BGPAdvertisement.resource, spec: ["ipAddressPools": ["later"]],
      mistake: ["ipAddressPools": ["a", "a"]], reason: .duplicatePool),
    Row(
      kind: BGPPeer.resource, spec: ["myASN": 64512, "peerASN": 64513, "peerAddress": "192.0.2.1"],
      mistake: ["peerAddress": "nonsense"], reason: .invalidPeerAddress),
    Row(
      kind: BFDProfile.resource, spec: ["detectMultiplier": 3], mistake: ["detectMultiplier": 4],
      reason: .duplicateName),
    Row(
      kind: Community.resource, spec: ["communities": [["name": "a", "value": "1:1"]]],
      mistake: ["communities": [["name": "a", "value": "nonsense"]]], reason: .invalidCommunity),
  ]

  @Test func `Every kind reports an error and its fix, and warnings leave it ready`() async throws {
    #expect(Self.rows.map(\.kind) == ConfigurationSources.currentKinds.map(\.resource))
    try await withHarness { harness in
      // The schema rejects every invalid BFDProfile, so the profile's error is a conflict with this entry.
      try await harness.createConfigMap("bfd-profiles: [{name: test, detect-multiplier: 3}]")
      try await harness.createEveryKind()
      try await harness.withController {
        for row in Self.rows { try await harness.waitFor(row.kind, .ready) }
        for row in Self.rows { try await harness.patch(row.kind, spec: row.mistake) }
        for row in Self.rows { try await harness.waitFor(row.kind, .stalled, row.reason) }
        for row in Self.rows { try await harness.patch(row.kind, spec: row.spec) }
        for row in Self.rows { try await harness.waitFor(row.kind, .ready) }
      }
    }
  }

  @Test func `A pool that was never valid has a status without addresses`() async throws {
    try await withHarness { harness in
      try await harness.createPool("test", ["nonsense"])
      try await harness.withController {
        try await harness.waitFor(IPAddressPool.resource, .stalled, .invalidAddress)
        try await harness.cluster.eventually(IPAddressPool.self, "test") {
          $0?.status?.availableIPv4 == 0
        }
      }
    }
  }

  @Test(arguments: ["", "frr-k8s"])
  func `A peer waits for its Secret, unless frr-k8s may have the Secret`(bgpType: String)
    async throws
  {
    try await withHarness { harness in
      try await harness.createEveryKind()
      try await harness.patch(BGPPeer.resource, spec: ["passwordSecret": ["name": "test"]])
      try await harness.withController(harness.options { $0.bgpType = bgpType }) {
        if bgpType.isEmpty {
          try await harness.waitFor(BGPPeer.resource, .reconciling, .secretNotFound)
          try await harness.create(
            Secret.resource, ["type": "kubernetes.io/basic-auth", "stringData": ["password": "x"]])
        }
        try await harness.waitFor(BGPPeer.resource, .ready)
      }
    }
  }

  @Test func `A generation that was not assessed has no readiness`() {
    var pool = IPAddressPool(
      metadata: ObjectMeta(name: "test", generation: 1), spec: .init(addresses: ["192.0.2.0/24"]))
    let sources = ConfigurationSources(ipAddressPools: [pool])
    var assembler = ConfigurationAssembler()
    let report = ReadinessReport(assembler.assemble(sources), of: sources)
    #expect(report.readiness(of: pool)?.state == .ready)
    pool.metadata.generation = 2
    #expect(report.readiness(of: pool) == nil)
  }

  @Test func `An AddressPool gets its address counts and keeps the operator's conditions`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createConfigMap(
        "address-pools: [{name: test, protocol: layer2, addresses: [203.0.113.0/29]}]")
      var pool = try await harness.client.create(
        AddressPool(
          metadata: ObjectMeta(name: "test", namespace: harness.cluster.namespace),
          spec: .init(protocol: "layer2", addresses: ["203.0.113.0/29"])))
      #expect(pool.status?.observedGeneration == -1)
      pool.status?.record(
        Readiness(.ready, reason: "Accepted", message: "x"), generation: 1,
        now: Timestamp(seconds: 1))
      let conditions = try await harness.client.updateStatus(pool).status?.conditions
      try await harness.withController {
        try await harness.createService("web")
        let counted = try await harness.cluster.eventually(AddressPool.self, "test") {
          $0?.status?.extensions?.assignedIPv4 == 1
        }
        #expect(counted?.status?.extensions?.availableIPv4 == 7)
        #expect(counted?.status?.conditions == conditions)
      }
    }
  }

  @Test func `Status writes do not cause the configuration to be reassembled`() async throws {
    try await withHarness { harness in
      try await harness.createEveryKind()
      let informers = ConfigurationInformers(
        client: harness.client, namespace: harness.cluster.namespace, configMapName: "config",
        time: .system, logger: ControllerHarness.logger)
      let changeCount = Mutex(0)
      informers.onChange { changeCount.withLock { $0 += 1 } }
      let tasks = informers.customResources.informers.map { informer in
        Task { try await informer.run() }
      }
      defer { for task in tasks { task.cancel() } }
      for informer in informers.customResources.informers { try await informer.waitForSync() }
      try await harness.withController { try await harness.assignAddressesOneByOne() }
      #expect(informers.sources().communities.first?.status?.conditions != nil)
      #expect(
        changeCount.withLock { $0 } == 2 * Self.rows.count, "one object and one list per kind")
    }
  }

  @Test(.faultInjection) func `A restarted controller does not rewrite a current status`()
    async throws
  {
    try await withHarness { harness in
      try await harness.createEveryKind()
      try await harness.withController {
        for row in Self.rows { try await harness.waitFor(row.kind, .ready) }
      }
      #expect(try await harness.countStatusWrites() == 0)
    }
  }

  @Test(.faultInjection) func `A peer counts the reported sessions, without writes at rest`()
    async throws
  {
    let nodes = ["sessions-a", "sessions-b"]
    try await withHarness(nodes: nodes) { harness in
      try await harness.createEveryKind()
      try await harness.withController {
        for row in Self.rows { try await harness.waitFor(row.kind, .ready) }
        try await harness.waitForSessions(nil)
        try await harness.reportSession("Active", on: nodes[0])
        try await harness.waitForSessions("0/1")
        for node in nodes + ["deleted"] { try await harness.reportSession("Established", on: node) }
        try await harness.waitForSessions("2/2")
        _ = try await harness.client.patch(
          Node.resource, nodes[1],
          .merge(["status": ["conditions": [["type": "Ready", "status": "Unknown"]]]]),
          subresource: "status")
        try await harness.waitForSessions("1/2")
      }
      #expect(try await harness.countStatusWrites() == 0)
      try await harness.patch(BGPPeer.resource, spec: ["peerAddress": "192.0.2.2"])
      try await harness.withController { try await harness.waitForSessions(nil) }
    }
  }

  @Test(.faultInjection) func `Upstream's RBAC rules cause no write loop`() async throws {
    try await withHarness { harness in
      try await harness.createEveryKind()
      let account = try await harness.cluster.createAccount(
        "controller",
        [
          PolicyRule(apiGroups: ["*"], resources: ["*"], verbs: ["get", "list", "watch"]),
          PolicyRule(
            apiGroups: ["*"], resources: ["leases", "services/status", "ipaddresspools/status"],
            verbs: ["*"]),
        ])
      // The pause doubles from 1 s, so a seventh attempt would take a minute.
      #expect((1...6).contains(try await harness.countStatusWrites(as: account)))
    }
  }

  @Test(.faultInjection, .needsExclusiveCluster) func `Upstream's CRDs cause no write loop`()
    async throws
  {
    let definitions = try CustomResourceDefinitions.yaml.map { plural, text in
      guard Self.rows.contains(where: { $0.kind.plural == plural }) else { return text }
      var definition = try JSONValue(yaml: text)
      var versions = definition[path: ["spec", "versions"]]?.arrayValue ?? []
      let status = ["schema", "openAPIV3Schema", "properties", "status", "properties"]
      for index in versions.indices {
        versions[index][path: status.dropLast() + ["default"]] = nil
        versions[index][path: status + ["conditions"]] = nil
        versions[index][path: status + ["observedGeneration"]] = nil
      }
      definition[path: ["spec", "versions"]] = .array(versions)
      return try definition.yamlText()
    }
    try await withTestCluster(isExclusive: true, crds: definitions) { cluster in
      let harness = ControllerHarness(cluster: cluster, loadBalancerClass: "test.metallb.io/test")
      try await harness.createEveryKind()
      let count = try await harness.countStatusWrites()
      #expect(count == Self.rows.count - 1, "one attempt for each kind")
    }
  }

  @Test(.needsExclusiveCluster) func `Errors are reported if the CRD lacks the list of problems`()
    async throws
  {
    let definitions = CustomResourceDefinitions.yaml.map {
      $0.text.replacing(" problems:\n", with: " other:\n")
    }
    try await withTestCluster(isExclusive: true, crds: definitions) { cluster in
      let harness = ControllerHarness(cluster: cluster, loadBalancerClass: "test.metallb.io/test")
      try await harness.createPool("bad", ["203.0.113.300"])
      try await harness.withController {
        let state = try await cluster.eventually(ConfigurationState.self, "controller") {
          $0?.status?.result == .invalid
        }
        #expect(state?.status?.problems == nil)
        #expect(state?.problems.first?.isError == true)
      }
    }
  }
}

extension ControllerHarness {
  /// Creates an object named `test`.
  fileprivate func create(_ kind: ResourceKind, _ fields: JSONValue) async throws {
    var object = fields
    object["apiVersion"] = .string(kind.apiVersion)
    object["kind"] = .string(kind.kind)
    object["metadata"] = ["name": "test", "namespace": .string(cluster.namespace)]
    _ = try await client.create(object, kind)
  }

  fileprivate func createEveryKind() async throws {
    for row in ResourceStatusTests.rows { try await create(row.kind, ["spec": row.spec]) }
  }

  fileprivate func createConfigMap(_ document: String) async throws {
    _ = try await client.create(
      ConfigMap(
        metadata: ObjectMeta(name: "config", namespace: cluster.namespace),
        data: ["config": document]))
  }

  fileprivate func patch(_ kind: ResourceKind, spec: JSONValue) async throws {
    _ = try await client.patch(kind, "test", namespace: cluster.namespace, .merge(["spec": spec]))
  }

  /// Waits until the object named `test` reports a state for its current generation.
  fileprivate func waitFor(
    _ kind: ResourceKind, _ state: Readiness.State, _ reason: FieldError.Reason? = nil
  ) async throws {
    try await cluster.eventually(kind, "test", "\(kind) is \(state)") { object in
      guard let status = try object?["status"]?.decode(ConfigurationStatus.self),
        let conditions = status.conditions
      else { return false }
      let generation = try object?["metadata"]?.decode(ObjectMeta.self).generation
      let expectedReason = reason?.rawValue ?? "Accepted"
      return status.observedGeneration == generation && conditions.first?.type == "Ready"
        && conditions.filter { $0.status == .true }.map(\.type) == [state.rawValue]
        && conditions.allSatisfy {
          $0.observedGeneration == generation && $0.reason == expectedReason
        }
    }
  }

  /// Reports a speaker's session with the peer `test`.
  fileprivate func reportSession(_ state: String, on node: String) async throws {
    let sessions: JSONValue = [
      ["node": .string(node), "peer": "192.0.2.1", "bgpStatus": .string(state)]
    ]
    let kind = ConfigurationState.resource
    let object: JSONValue = [
      "apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind),
      "metadata": [
        "name": .string("speaker-\(node)"),
        "labels": .strings([StatusLabel.componentType: "speaker"]),
        "annotations": ["metallb.io/bgp-sessions": .string(sessions.jsonText)],
      ],
    ]
    _ = try await client.patch(
      kind, "speaker-\(node)", namespace: cluster.namespace, .apply(object, force: true),
      options: WriteOptions(fieldManager: "test"))
  }

  fileprivate func waitForSessions(_ count: String?) async throws {
    try await cluster.eventually(BGPPeer.self, "test") {
      $0?.status?.conditions?.first { $0.type == "SessionsEstablished" }?.message == count
    }
  }

  /// Causes three reconciles of the status.
  fileprivate func assignAddressesOneByOne() async throws {
    for count: Int64 in 1...3 {
      try await createService("web\(count)")
      try await cluster.eventually(IPAddressPool.self, "test") { $0?.status?.assignedIPv4 == count }
    }
  }

  /// Runs a controller for three reconciles, and returns the number of status writes to kinds other than IPAddressPool.
  fileprivate func countStatusWrites(as account: APIClient? = nil) async throws -> Int {
    let resources = ResourceStatusTests.rows.dropFirst().map { "\($0.kind.plural)/status" }
    let writes = try cluster.inject(.latency(.zero), resources)
    try await withController(as: account) { try await assignAddressesOneByOne() }
    return writes.remove().matched
  }
}
