import ClusterConfiguration
import ConfigurationWatch
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LegacyConfiguration
import MetalLBAPI
import ServiceLifecycle
import Testing
import WebhookServer
import WebhookTesting

@testable import MetalLBController

/// Tests which configuration resources the validating webhooks admit.
@Suite(.timeLimit(.minutes(3))) struct ConfigurationWebhooksTests: WebhookSuite {
  @Test func `localSharing cannot be turned on while an upstream speaker is present`() async throws
  {
    try await withWebhooks { harness in
      let enabled: JSONValue = ["extensions": ["localSharing": "Enabled"]]
      try await Self.create(.ipAddressPool, "early", ["addresses": ["192.0.2.1/32"]], in: harness)
      try await Self.create(.ipAddressPool, "late", ["addresses": ["192.0.2.2/32"]], in: harness)
      func createSpeaker(on node: String, image: String) async throws {
        var spec = PodSpec()
        spec.nodeName = node
        spec.containers = [Container(name: "speaker", image: image)]
        let metadata = ObjectMeta(
          name: node, namespace: harness.cluster.namespace, labels: ["component": "speaker"])
        var pod = try await harness.client.create(Pod(metadata: metadata, spec: spec))
        pod.status = PodStatus()
        pod.status?.conditions = [PodCondition(type: "Ready", status: .true)]
        _ = try await harness.client.updateStatus(pod)
      }
      try await createSpeaker(on: "new", image: "example.com/mirror/speaker:v1.0.0")
      var state = try await harness.client.create(
        ConfigurationState(
          metadata: ObjectMeta(name: "speaker-new", namespace: harness.cluster.namespace)))
      state.status = .init(conditions: [
        Condition(
          type: ConfigurationState.acceptsQueriesCondition, status: .true,
          lastTransitionTime: Timestamp(seconds: 1), reason: "Supported", message: "supported")
      ])
      _ = try await harness.client.updateStatus(state)
      #expect(
        try await Self.rejectionOfUpdate(.ipAddressPool, "early", enabled, in: harness) == nil)

      try await createSpeaker(on: "old", image: "example.com/origin-metallb:4.20")
      let rejection = try await Self.rejectionOfUpdate(.ipAddressPool, "late", enabled, in: harness)
      #expect(rejection.map { "\($0)" }?.contains("node old runs an upstream") == true)
      // A pool that already has the setting can still be changed.
      #expect(
        try await Self.rejectionOfUpdate(
          .ipAddressPool, "early", ["autoAssign": false], in: harness) == nil)
    }
  }

  struct InvalidCase: CustomTestStringConvertible, Sendable {
    var kind: ValidatingWebhookDescriptor
    var spec: JSONValue
    var expectedMessage: String
    var testDescription: String { "\(kind.resource.kind) \(spec.jsonText)" }

    init(_ kind: ValidatingWebhookDescriptor, _ spec: JSONValue, _ expectedMessage: String) {
      (self.kind, self.spec, self.expectedMessage) = (kind, spec, expectedMessage)
    }
  }

  static let invalidCases: [InvalidCase] = [
    InvalidCase(
      .ipAddressPool, ["addresses": ["192.0.2.128/25"]], "overlaps with already defined CIDR"),
    InvalidCase(.ipAddressPool, ["addresses": ["ten"]], "invalid CIDR"),
    InvalidCase(.ipAddressPool, ["addresses": []], "spec.addresses: "),
    InvalidCase(
      .ipAddressPool,
      ["addresses": ["10.9.0.0/24"], "serviceAllocation": ["namespaces": ["a", "a"]]],
      "duplicate definition of namespace"),
    InvalidCase(
      .l2Advertisement, ["ipAddressPools": ["first", "first"]], "duplicate definition of pool"),
    InvalidCase(
      .l2Advertisement,
      ["nodeSelectors": [["matchExpressions": [["key": "a", "operator": "Near"]]]]],
      "\"Near\""),
    InvalidCase(
      .bgpAdvertisement, ["ipAddressPools": ["small"], "aggregationLength": 26],
      "invalid aggregation length 26: prefix 28 in this pool is more specific than the aggregation length for addresses 198.51.100.0/28"
    ),
    InvalidCase(
      .bgpAdvertisement, ["communities": ["large:1:2:x"]],
      "invalid community value: invalid section"),
    InvalidCase(
      .bgpAdvertisement, ["communities": ["small:1:2:3"]],
      "expected community to be of format large"),
    InvalidCase(.bgpAdvertisement, ["communities": ["1:2", "1:2"]], "duplicate"),
    InvalidCase(
      .community, ["communities": [["name": "no-export", "value": "1:2"]]],
      "duplicate definition of community"),
    InvalidCase(
      .community, ["communities": [["name": "other", "value": "99999:1"]]],
      "invalid community value: invalid section"),
    InvalidCase(
      .bgpPeer, ["myASN": 64512, "peerASN": 64513, "peerAddress": "router.example.com"],
      "invalid BGPPeer address"),
    InvalidCase(
      .bgpPeer, ["myASN": 64512, "peerASN": 64513, "peerAddress": "10.0.0.2"],
      "peer 10.0.0.2 already exists"),
    InvalidCase(.bgpPeer, ["myASN": 0, "peerASN": 64513, "peerAddress": "10.0.0.1"], "ASN"),
    InvalidCase(
      .bgpPeer,
      [
        "myASN": 64512, "peerASN": 64513, "peerAddress": "10.0.0.1", "holdTime": "30s",
        "keepaliveTime": "31s",
      ], "spec.keepaliveTime"),
  ]

  @Test func `Invalid objects of every kind are rejected with upstream's messages`() async throws {
    try await withWebhooks { harness in
      try await Self.create(.ipAddressPool, "first", ["addresses": ["192.0.2.0/24"]], in: harness)
      try await Self.create(
        .ipAddressPool, "small", ["addresses": ["198.51.100.0/28"]], in: harness)
      try await Self.create(
        .community, "first", ["communities": [["name": "no-export", "value": "65535:65281"]]],
        in: harness)
      try await Self.create(
        .bgpPeer, "first", ["myASN": 64512, "peerASN": 64513, "peerAddress": "10.0.0.2"],
        in: harness)
      for invalidCase in Self.invalidCases {
        let error = try await Self.rejectionOfCreate(
          invalidCase.kind, "bad", invalidCase.spec, in: harness)
        #expect(error?.code == 403, "\(invalidCase.testDescription): \(error?.message ?? "taken")")
        let webhook = try #require(
          WebhookServerNames.controller.webhooks.first {
            $0.resource == invalidCase.kind.resource && $0.operations.contains("CREATE")
          })
        #expect(
          error?.message.hasPrefix("admission webhook \"\(webhook.name)\" denied the request: ")
            == true)
        #expect(
          error?.message.contains(invalidCase.expectedMessage) == true,
          "\(invalidCase.testDescription): \(error?.message ?? "")")
      }
      // The webhook also rejects objects that our CRD schema would already reject.
      let handlers = harness.webhooks().handlers
      guard
        case .admission(let validate) = handlers[ValidatingWebhookDescriptor.bgpAdvertisement.path]
      else { return }
      let response = await validate(
        AdmissionRequest(
          uid: "u", operation: .create, apiVersion: "metallb.io/v1beta1", kind: "BGPAdvertisement",
          name: "bad", namespace: harness.cluster.namespace,
          object: Self.makeObject(
            .bgpAdvertisement, "bad", harness.cluster.namespace,
            [
              "aggregationLength": 24,
              "serviceSelectors": [["matchLabels": ["a": "b"]]],
            ])))
      #expect(
        response.rejection?.message.contains(
          "serviceSelectors and aggregationLength are mutually exclusive") == true)
    }
  }

  static let validCases: [(ValidatingWebhookDescriptor, JSONValue)] = [
    (.ipAddressPool, ["addresses": ["192.0.2.0/24"]]),
    (.l2Advertisement, .object([:])),
    (.bgpAdvertisement, .object([:])),
    (.community, ["communities": [["name": "a", "value": "1:2"]]]),
    (.bfdProfile, ["receiveInterval": 300]),
    (.bgpPeer, ["myASN": 64512, "peerASN": 64513, "peerAddress": "10.0.0.1"]),
  ]

  @Test func `Every kind is accepted only in the MetalLB namespace`() async throws {
    try await withHarness { harness in
      let elsewhere = harness.cluster.uniqueName("elsewhere")
      _ = try await harness.client.create(Namespace(metadata: ObjectMeta(name: elsewhere)))
      let webhooks = harness.webhooks()
      try await withRegisteredWebhooks(
        .controller, webhooks.handlers, in: harness.cluster, namespaces: [elsewhere]
      ) {
        for (kind, spec) in Self.validCases {
          let error = try await Self.rejectionOfCreate(
            kind, "x", spec, in: harness, namespace: elsewhere)
          #expect(
            error?.message.contains(
              "resource must be created in \(harness.cluster.namespace) namespace") == true,
            "\(kind.resource.kind)")
          try await Self.create(kind, "x", spec, in: harness)
        }
      }
      try await harness.client.delete(Namespace.self, elsewhere)
    }
  }

  @Test func `An update is validated against the rest of the configuration`() async throws {
    try await withWebhooks { harness in
      try await Self.create(.ipAddressPool, "a", ["addresses": ["192.0.2.0/24"]], in: harness)
      try await Self.create(.ipAddressPool, "b", ["addresses": ["198.51.100.0/24"]], in: harness)
      try await Self.create(
        .bgpAdvertisement, "all-of-a", ["ipAddressPools": ["a"], "aggregationLength": 24],
        in: harness)
      // An older pool may not overlap a newer one either.
      let overlap = try await Self.rejectionOfUpdate(
        .ipAddressPool, "a", ["addresses": ["192.0.2.0/24", "198.51.100.7/32"]], in: harness)
      #expect(overlap?.message.contains("overlaps with already defined CIDR") == true)
      // A pool update may not invalidate a valid advertisement.
      let shrunk = try await Self.rejectionOfUpdate(
        .ipAddressPool, "a", ["addresses": ["192.0.2.0/28"]], in: harness)
      #expect(shrunk?.message.contains("invalid aggregation length 24: prefix 28") == true)
      #expect(shrunk?.message.contains("BGPAdvertisement") == true)
      #expect(
        try await Self.rejectionOfUpdate(
          .ipAddressPool, "a", ["addresses": ["192.0.2.0/24"], "autoAssign": false], in: harness)
          == nil)
    }
  }

  @Test func `Validation includes AddressPools and a user's ConfigMap, but not the rendered one`()
    async throws
  {
    try await withWebhooks { harness in
      _ = try await harness.client.create(
        AddressPool(
          metadata: ObjectMeta(name: "classic", namespace: harness.cluster.namespace),
          spec: .init(protocol: "layer2", addresses: ["192.0.2.0/24"])))
      let classic = try await Self.rejectionOfCreate(
        .ipAddressPool, "a", ["addresses": ["192.0.2.9/32"]], in: harness)
      #expect(classic?.message.contains("overlaps with already defined CIDR") == true)
      let text = """
        address-pools:
        - name: old
          protocol: layer2
          addresses: [198.51.100.0/24]
        """
      var configMap = ConfigMap(
        metadata: ObjectMeta(name: "config", namespace: harness.cluster.namespace),
        data: ["config": text])
      configMap.metadata.labels = [LegacyDocument.renderedByLabel: "metallb-operator"]
      _ = try await harness.client.create(configMap)
      try await Self.create(.ipAddressPool, "b", ["addresses": ["198.51.100.9/32"]], in: harness)
      _ = try await harness.client.patch(
        ConfigMap.self, "config", namespace: harness.cluster.namespace,
        .merge(["metadata": ["labels": .null]]))
      let users = try await Self.rejectionOfCreate(
        .ipAddressPool, "c", ["addresses": ["198.51.100.10/32"]], in: harness)
      #expect(users?.message.contains("overlaps with already defined CIDR") == true)
    }
  }

  @Test(arguments: [ValidatingWebhookDescriptor.bfdProfile, .community])
  func `A resource that is in use can be deleted only with its namespace`(
    kind: ValidatingWebhookDescriptor
  ) async throws {
    try await withWebhooks { harness in
      let namespace = harness.cluster.namespace
      try await Self.create(.bfdProfile, "used", ["receiveInterval": 50], in: harness)
      try await Self.create(
        .bgpPeer, "user",
        ["myASN": 64512, "peerASN": 64513, "peerAddress": "10.0.0.1", "bfdProfile": "used"],
        in: harness)
      try await Self.create(
        .community, "used", ["communities": [["name": "edge", "value": "64512:1"]]], in: harness)
      try await Self.create(.bgpAdvertisement, "user", ["communities": ["edge"]], in: harness)
      try await Self.create(kind, "unused", [:], in: harness)
      try await harness.client.delete(kind.resource, "unused", namespace: namespace)

      let collection = APIRequest(.delete, kind.resource.path(namespace: namespace))
      let single = APIRequest(.delete, kind.resource.path(namespace: namespace, name: "used"))
      for request in [single, collection] {
        let rejection = await #expect(throws: KubernetesError.self) {
          _ = try await harness.client.send(request)
        }
        #expect(rejection?.message.contains("failed to delete \(kind.resource.kind) used") == true)
        #expect(rejection?.message.contains("\(namespace)/user") == true)
      }
      try await harness.client.delete(Namespace.self, namespace)
      _ = try await harness.client.send(collection)
    }
  }

  @Test func `A BFD profile can be deleted after the webhook loses its permissions`() async throws {
    try await withHarness { harness in
      let account = try await harness.cluster.createAccount("uninstalled", [])
      let handlers = harness.webhooks(as: account).handlers
      guard
        case .admission(let validate)? = handlers[
          ValidatingWebhookDescriptor.bfdProfileDeletion.path]
      else {
        Issue.record("the webhook has no handler")
        return
      }
      let response = await validate(
        AdmissionRequest(
          uid: "u", operation: .delete, apiVersion: "metallb.io/v1beta1", kind: "BFDProfile",
          name: "fast", namespace: harness.cluster.namespace, object: .null))
      #expect(response.rejection == nil)
      #expect(response.warnings.count == 1)
    }
  }

  @Test func `The backend of the running speakers is used if none is configured`() async throws {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      _ = try await harness.client.create(
        MetalLB(metadata: ObjectMeta(name: "metallb", namespace: namespace), spec: MetalLB.Spec()))
      func backend(_ change: (inout ControllerOptions) -> Void = { _ in }) async throws
        -> ConfigurationSources.Backend
      {
        let options = harness.options(change)
        return try await harness.webhooks(options)
          .reader.sources(beforeChangeTo: BGPPeer.resource)
          .backend
      }
      #expect(try await backend() == .native)
      var container = Container(name: "speaker", image: "example.org/speaker:v1")
      container.env = [EnvVar(name: "METALLB_BGP_TYPE", value: "frr")]
      var pod = PodSpec()
      pod.containers = [container]
      let labels = ["component": "speaker"]
      _ = try await harness.client.create(
        DaemonSet(
          metadata: ObjectMeta(name: "speaker", namespace: namespace),
          spec: DaemonSet.Spec(
            selector: LabelSelector(matchLabels: labels),
            template: PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: pod))))
      #expect(try await backend() == .frr)
      let named = try await backend { $0.bgpType = "native" }
      #expect(named == .native)
      _ = try await harness.client.patch(
        MetalLB.resource, "metallb", namespace: namespace,
        .merge(["spec": ["bgpBackend": "native"]]))
      #expect(try await backend() == .native)
    }
  }

  @Test func `Settings that FRR does not support are rejected when the backend is FRR`()
    async throws
  {
    try await withWebhooks { harness in
      let namespace = harness.cluster.namespace
      func peer(_ asn: Int64) -> JSONValue {
        ["myASN": .integer(asn), "peerASN": 64513, "peerAddress": "10.0.0.\(asn % 250)".json]
      }
      try await Self.create(.bgpPeer, "one", peer(64512), in: harness)
      #expect(try await Self.rejectionOfCreate(.bgpPeer, "two", peer(64520), in: harness) == nil)
      try await harness.client.delete(BGPPeer.self, "two", namespace: namespace)
      var spec = MetalLB.Spec()
      spec.bgpBackend = "frr"
      _ = try await harness.client.create(
        MetalLB(metadata: ObjectMeta(name: "metallb", namespace: namespace), spec: spec))
      let rejection = try await Self.rejectionOfCreate(.bgpPeer, "two", peer(64520), in: harness)
      #expect(rejection?.code == 403)
    }
    #expect(ConfigurationSources.Backend(nil, bgpType: "") == .native)
    #expect(ConfigurationSources.Backend(nil, bgpType: "native") == .native)
    #expect(ConfigurationSources.Backend(nil, bgpType: "frr-k8s") == .frrK8s)
  }
}

extension String {
  fileprivate var json: JSONValue { .string(self) }
}
