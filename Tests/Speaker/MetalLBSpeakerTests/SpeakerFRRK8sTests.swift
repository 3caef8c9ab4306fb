import ClusterConfiguration
import FRRControl
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests a speaker with the frr-k8s backend at the API level. The test writes the objects that frr-k8s would write.
@Suite(.timeLimit(.minutes(2))) struct SpeakerFRRK8sTests {
  private func withFixture(
    nodes: Int = 1, isExclusive: Bool = false, _ body: (SpeakerFixture) async throws -> Void
  ) async throws {
    try await SpeakerFixture.with(nodes: nodes, advertisement: nil, isExclusive: isExclusive) {
      fixture in
      _ = try await fixture.client.create(
        BGPPeer(
          metadata: ObjectMeta(name: "router", namespace: fixture.namespace),
          spec: BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.1")))
      _ = try await fixture.client.create(
        BGPAdvertisement(
          metadata: ObjectMeta(name: "gold", namespace: fixture.namespace),
          spec: BGPAdvertisement.Spec()))
      try await body(fixture)
    }
  }

  private func withSpeaker(
    _ fixture: SpeakerFixture, change: (inout SpeakerOptions) -> Void = { _ in },
    _ body: () async throws -> Void
  ) async throws {
    try await fixture.withSpeaker(
      on: fixture.nodes[0], announcer: FakeLayer2Daemon(),
      change: {
        $0.bgpType = .frrK8s
        change(&$0)
      }
    ) { _ in try await body() }
  }

  private func advertisedPrefixes(in object: FRRConfiguration?) -> [String]? {
    object?.spec?.bgp?.routers?.first?.prefixes
  }

  private func waitForConfiguration(
    in fixture: SpeakerFixture, namespace: String? = nil,
    _ condition: @escaping @Sendable (FRRConfiguration?) -> Bool
  ) async throws -> FRRConfiguration? {
    try await fixture.cluster.eventually(
      FRRConfiguration.self, "metallb-\(fixture.nodes[0])", namespace: namespace
    ) { condition($0) }
  }

  private func setFRRNodeState(
    in fixture: SpeakerFixture, _ change: (inout FRRNodeState.Status) -> Void
  ) async throws {
    let name = fixture.nodes[0]
    var object = FRRNodeState(metadata: ObjectMeta(name: name))
    if let known = try await fixture.client.find(FRRNodeState.self, name) {
      object = known
    } else {
      object = try await fixture.client.create(object)
    }
    var status = FRRNodeState.Status()
    status.lastConversionResult = "success"
    change(&status)
    object.status = status
    _ = try await fixture.client.updateStatus(object)
  }

  @Test func `An existing object is adopted and is kept when the speaker stops`() async throws {
    try await withFixture { fixture in
      var spec = FRRConfiguration.Spec()
      spec.bgp = FRRConfiguration.BGP(routers: [FRRConfiguration.Router(asn: 7)])
      let before = try await fixture.client.create(
        FRRConfiguration(
          metadata: ObjectMeta(
            name: "metallb-\(fixture.nodes[0])", namespace: fixture.namespace,
            annotations: ["mine": "yes"]), spec: spec))
      let address = "\(fixture.address)/32"
      try await withSpeaker(fixture) {
        let adopted = try await waitForConfiguration(in: fixture) {
          $0?.spec?.bgp?.routers?.first?.prefixes == [address]
        }
        let object = try #require(adopted)
        #expect(object.metadata.uid == before.metadata.uid)
        #expect(object.metadata.annotations["mine"] == "yes")
        let neighbor = try #require(object.spec?.bgp?.routers?.first?.neighbors?.first)
        #expect(neighbor.address == "192.0.2.1")
        #expect(neighbor.toAdvertise?.allowed?.prefixes == [address])

        // Changes by other clients are reverted.
        var changed = object
        changed.spec = spec
        _ = try await fixture.client.update(changed)
        _ = try await waitForConfiguration(in: fixture) {
          $0?.spec?.bgp?.routers?.first?.asn == 64_500
        }
        try await fixture.client.delete(object)
        _ = try await waitForConfiguration(in: fixture) {
          $0 != nil && $0?.metadata.uid != before.metadata.uid
        }
      }
      #expect(
        advertisedPrefixes(in: try await waitForConfiguration(in: fixture) { _ in true }) == [
          address
        ])
    }
  }

  @Test(arguments: [false, true])
  func `The routes to a valid peer stay current while another peer is invalid`(hasWorked: Bool)
    async throws
  {
    @Sendable func routes(_ object: FRRConfiguration?) -> [String: Set<String>] {
      let neighbors = object?.spec?.bgp?.routers?.first?.neighbors ?? []
      return neighbors.reduce(into: [:]) {
        $0[$1.address ?? ""] = Set($1.toAdvertise?.allowed?.prefixes ?? [])
      }
    }
    // Without gossip, the only speaker of a cluster would not wait for the invalid peer.
    try await withFixture(nodes: 2) { fixture in
      let (client, namespace) = (fixture.client, fixture.namespace)
      let old = "\(fixture.address)/32"
      let address = try #require(
        IPAddress(old == "203.0.113.200/32" ? "203.0.113.201" : "203.0.113.200"))
      let new = "\(address)/32"
      var spec = BGPPeer.Spec(myASN: 64_500, peerASN: 64_501, peerAddress: "192.0.2.2")
      spec.bfdProfile = hasWorked ? nil : "missing"
      _ = try await client.create(
        BGPPeer(metadata: ObjectMeta(name: "other", namespace: namespace), spec: spec))
      try await withSpeaker(fixture) {
        _ = try await waitForConfiguration(in: fixture) { routes($0)["192.0.2.1"] == [old] }
      }
      _ = try await client.patch(
        BGPPeer.resource, "other", namespace: namespace, .merge(["spec": ["bfdProfile": "missing"]])
      )

      try await fixture.createService("new", at: address)
      try await withSpeaker(fixture) {
        let added = try await waitForConfiguration(in: fixture) {
          routes($0)["192.0.2.1"] == [old, new]
        }
        #expect(routes(added)["192.0.2.2"] == (hasWorked ? [old] : nil))
        try await client.delete(Service.self, "web", namespace: namespace)
        let withdrawn = try await waitForConfiguration(in: fixture) {
          routes($0)["192.0.2.1"] == [new]
        }
        #expect(routes(withdrawn)["192.0.2.2"] == (hasWorked ? [] : nil))
        try await client.delete(BGPPeer.self, "other", namespace: namespace)
        _ = try await waitForConfiguration(in: fixture) { routes($0) == ["192.0.2.1": [new]] }
      }
    }
  }

  /// Installs the FRRConfiguration CRD with a changed schema for neighbors.
  ///
  /// - Parameter isInEffect: Whether a neighbor that the API server would store shows the change. The neighbor is
  ///   submitted with a `localASN`.
  private func installNeighborSchema(
    _ fixture: SpeakerFixture, change: (inout JSONValue) -> Void = { _ in },
    until isInEffect: (FRRConfiguration.Neighbor?) -> Bool
  ) async throws {
    let text = CustomResourceDefinitions.yaml.first { $0.plural == "frrconfigurations" }?.text
    var definition = try JSONValue(yaml: try #require(text))
    var version = try #require(definition[path: ["spec", "versions"]]?.arrayValue?.first)
    let path = [
      "schema", "openAPIV3Schema", "properties", "spec", "properties", "bgp", "properties",
      "routers", "items", "properties", "neighbors", "items",
    ]
    var schema = try #require(version[path: path])
    change(&schema)
    version[path: path] = schema
    definition[path: ["spec", "versions"]] = .array([version])
    try await fixture.cluster.installCRDs(yaml: definition.yamlText())

    // The API server applies a changed schema asynchronously.
    var neighbor = FRRConfiguration.Neighbor()
    neighbor.localASN = 8
    var router = FRRConfiguration.Router(asn: 7)
    router.neighbors = [neighbor]
    let probe = FRRConfiguration(
      metadata: ObjectMeta(name: "probe", namespace: fixture.namespace),
      spec: FRRConfiguration.Spec(bgp: FRRConfiguration.BGP(routers: [router])))
    while true {
      let stored = try await fixture.client.create(probe, options: WriteOptions(dryRun: true))
      if isInEffect(stored.spec?.bgp?.routers?.first?.neighbors?.first) { return }
    }
  }

  /// Adds defaults to the FRRConfiguration schema, as the CRD that comes with frr-k8s does.
  private func installSchemaWithDefaults(_ fixture: SpeakerFixture) async throws {
    try await installNeighborSchema(fixture) { schema in
      schema[path: ["properties", "disableMP", "default"]] = .bool(false)
      schema[path: ["properties", "dualStackAddressFamily", "default"]] = .bool(false)
      let allowed = ["properties", "toAdvertise", "properties", "allowed"]
      schema[path: allowed + ["properties", "mode", "default"]] = .string("filtered")
    } until: {
      $0?.disableMP == false
    }
  }

  @Test(.needsExclusiveCluster)
  func `Fields that an older frr-k8s discards are reported, and written once it is upgraded`()
    async throws
  {
    try await withFixture(isExclusive: true) { fixture in
      try await installNeighborSchema(fixture) { schema in
        for parent in [[], ["properties", "toAdvertise"]] {
          schema[path: parent + ["x-kubernetes-preserve-unknown-fields"]] = .none
          // The speaker sets dualStackAddressFamily to false, so its loss changes nothing.
          for name in ["withAsPathPrepend", "localASN", "dualStackAddressFamily"] {
            schema[path: parent + ["properties", name]] = .none
          }
        }
      } until: {
        $0?.localASN == nil
      }
      func patch(_ kind: ResourceKind, _ name: String, _ spec: JSONValue) async throws {
        _ = try await fixture.client.patch(
          kind, name, namespace: fixture.namespace, .merge(["spec": spec]))
      }
      try await patch(BGPAdvertisement.resource, "gold", ["asPathPrepend": 3])
      try await patch(BGPPeer.resource, "router", ["localASN": 64_600])
      try await withSpeaker(fixture) {
        let state = try await fixture.waitForObject(ConfigurationState.self) {
          $0.status?.problems?.count == 2
        }
        let problems = try #require(state.status?.problems)
        #expect(problems.allSatisfy { $0.reason == "UnsupportedByBackend" })
        let fields = problems.compactMap { $0.message.firstMatch(of: /discards (\w+)/)?.1 }
        #expect(fields.sorted() == ["asPathPrepend", "localASN"])
        let event = try await fixture.waitForEvent("UnsupportedByBackend")
        #expect(event.involvedObject.name == "router")

        try await installNeighborSchema(fixture, until: { $0?.localASN != nil })
        // This change leaves the FRRConfiguration as it is, and only ends the wait for the next attempt.
        try await patch(BGPAdvertisement.resource, "gold", ["peers": ["router"]])
        _ = try await fixture.waitForObject(ConfigurationState.self) {
          $0.status?.problems?.isEmpty != false
        }
        let object = try #require(try await waitForConfiguration(in: fixture) { _ in true })
        #expect(try JSONValue(encoding: object.spec).jsonText.contains(#""asPathPrepend":3"#))
      }
    }
  }

  @Test(.needsExclusiveCluster)
  func `Defaults added by the frr-k8s schema cause no extra writes`() async throws {
    try await withFixture(isExclusive: true) { fixture in
      try await installSchemaWithDefaults(fixture)
      // Create the profile now, so that the speaker cannot see the peer's reference before it sees the profile.
      _ = try await fixture.client.create(
        BFDProfile(
          metadata: ObjectMeta(name: "new", namespace: fixture.namespace), spec: BFDProfile.Spec()))
      try await withSpeaker(fixture) {
        let first = try await waitForConfiguration(in: fixture) { $0?.spec?.bgp?.routers != nil }
        #expect(first?.spec?.bgp?.routers?.first?.neighbors?.first?.disableMP == false)
        try await setFRRNodeState(in: fixture) { $0.runningConfig = "router bgp 64500" }
        // The speaker rechecks its object after the status change, and must not write it again.
        var peer = try await fixture.client.get(
          BGPPeer.self, "router", namespace: fixture.namespace)
        peer.spec.bfdProfile = "new"
        _ = try await fixture.client.update(peer)
        let next = try await waitForConfiguration(in: fixture) {
          $0?.spec?.bgp?.routers?.first?.neighbors?.first?.bfdProfile == "new"
        }
        #expect(next?.metadata.generation == (first?.metadata.generation ?? 0) + 1)
      }
    }
  }

  @Test func `An frr-k8s error appears in ConfigurationState and an event`() async throws {
    try await withFixture { fixture in
      try await setFRRNodeState(in: fixture) {
        $0.lastConversionResult = "failed: different asns (1 != 2)"
      }
      try await withSpeaker(fixture) {
        let state = try await fixture.waitForObject(ConfigurationState.self) {
          $0.status?.result == "Invalid"
        }
        #expect(state.status?.errorSummary?.contains("different asns (1 != 2)") == true)
        // Change the address, because the first route may have been written before the speaker saw the error.
        let service = try await fixture.client.get(
          Service.self, "web", namespace: fixture.namespace)
        try await fixture.setAddresses([try #require(IPAddress("203.0.113.200"))], of: service)
        let event = try await fixture.waitForEvent("announceFailed")
        #expect(event.involvedObject.name == "web")
        #expect(event.message?.contains("different asns (1 != 2)") == true)
        #expect(event.metadata.annotations[EventAnnotation.protocolName] == "bgp")
        try await setFRRNodeState(in: fixture) { $0.lastReloadResult = "router bgp 64500\nexit" }
        _ = try await fixture.waitForObject(ConfigurationState.self) {
          $0.status?.errorSummary?.contains("the log of its reloader container") == true
        }
        try await setFRRNodeState(in: fixture) { _ in }
        _ = try await fixture.waitForObject(ConfigurationState.self) {
          $0.status?.result == "Valid"
        }
      }
    }
  }

  @Test func `Sessions reported by frr-k8s determine the peers of a Service`() async throws {
    try await withFixture { fixture in
      let node = fixture.nodes[0]
      var session = BGPSessionState(
        metadata: ObjectMeta(
          name: "\(node)-abc", namespace: fixture.namespace,
          labels: [
            "frrk8s.metallb.io/node": node, "frrk8s.metallb.io/peer": "192.0.2.1",
            "frrk8s.metallb.io/vrf": "",
          ]))
      session = try await fixture.client.create(session)
      var status = BGPSessionState.Status()
      (status.node, status.peer) = (node, "192.0.2.1")
      (status.bgpStatus, status.bfdStatus) = (.established, .notApplicable)
      session.status = status
      session = try await fixture.client.updateStatus(session)
      try await withSpeaker(fixture) {
        let reach = try await fixture.waitForObject(ServiceBGPStatus.self) { $0.status != nil }
        #expect(reach.status?.peers == ["router"])
        // The speaker does not modify the object that frr-k8s owns.
        let sessions = try await fixture.client.list(
          BGPSessionState.self, namespace: fixture.namespace)
        #expect(sessions.items == [session])
      }
    }
  }

  @Test(arguments: [false, true])
  func `In another namespace, passwords are inlined or Secrets are referenced`(
    passesSecretsThrough: Bool
  ) async throws {
    try await withFixture { fixture in
      let other = "\(fixture.namespace)-frr"
      _ = try await fixture.client.create(Namespace(metadata: ObjectMeta(name: other)))
      if !passesSecretsThrough {
        _ = try await fixture.client.create(
          Secret(
            metadata: ObjectMeta(name: "router", namespace: fixture.namespace),
            type: "kubernetes.io/basic-auth", stringData: ["password": "very-secret"]))
      }
      var peer = try await fixture.client.get(BGPPeer.self, "router", namespace: fixture.namespace)
      peer.spec.passwordSecret = SecretReference(name: "router")
      _ = try await fixture.client.update(peer)
      try await withSpeaker(
        fixture,
        change: {
          $0.frr.frrK8sNamespace = other
          $0.frr.passesSecretsThrough = passesSecretsThrough
        }
      ) {
        let object = try await waitForConfiguration(in: fixture, namespace: other) { $0 != nil }
        let neighbor = try #require(object?.spec?.bgp?.routers?.first?.neighbors?.first)
        #expect(neighbor.password == (passesSecretsThrough ? nil : "very-secret"))
        let reference = SecretReference(name: "router", namespace: other)
        #expect(neighbor.passwordSecret == (passesSecretsThrough ? reference : nil))
      }
      try await fixture.client.delete(Namespace.self, other)
    }
  }

  @Test func `A webhook denial counts as a rejection but an RBAC denial does not`() throws {
    func outcome(_ code: Int, _ message: String) throws -> FRRReloaderClient.Outcome {
      try FRRK8sInstance.outcome(
        of: KubernetesError(APIStatus(message: message, code: code), request: "PUT"),
        namespace: "frr-k8s-system")
    }
    let denial =
      "admission webhook \"frrconfigurationsvalidationwebhook.metallb.io\" denied the request: multiple hold times"
    #expect(try outcome(403, denial) == .rejected(denial))
    guard case .unavailable = try outcome(403, "cannot update resource \"frrconfigurations\"")
    else {
      Issue.record("an RBAC denial counts as a rejection")
      return
    }
    #expect(throws: KubernetesError.self) { try outcome(503, "") }
  }
}
