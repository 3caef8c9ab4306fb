import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LegacyConfiguration
import MetalLBAPI
import Testing
import WebhookServer
import WebhookTesting

@testable import MetalLBController

/// Tests migration from the legacy ConfigMap to custom resources while the controller and webhooks are running. No
/// Service may change its address at any step.
@Suite(.timeLimit(.minutes(3))) struct LegacyRoundTripTests {
  private static let legacyYAML = """
    peers:
    - {my-asn: 64512, peer-asn: 64513, peer-address: 192.0.2.1, bfd-profile: fast}
    bgp-communities: {vpn: "1:1"}
    address-pools:
    - name: Gold_Pool
      protocol: bgp
      addresses: [203.0.113.0/29]
      avoid-buggy-ips: true
      bgp-advertisements: [{communities: [vpn]}]
    - {name: silver, protocol: layer2, addresses: [198.51.100.1-198.51.100.6], auto-assign: false}
    bfd-profiles: [{name: fast, receive-interval: 50}]
    """

  private static let expectedAddresses = [
    "any": "203.0.113.1", "wish": "203.0.113.5", "from-gold": "203.0.113.2",
    "from-silver": "198.51.100.1",
  ]

  private func expectAssignments(in harness: ControllerHarness, goldPoolName gold: String)
    async throws
  {
    for (name, address) in Self.expectedAddresses {
      let pool = name == "from-silver" ? "silver" : gold
      let service = try await harness.cluster.eventually(
        KubernetesAPI.Service.self, name, "\(name) is marked with \(pool)"
      ) { $0?.allocatedFromPool == pool }
      #expect(service?.ingressIPs == [address])
    }
  }

  private func waitForValidationResult(
    _ result: ConfigurationState.ValidationResult, in harness: ControllerHarness
  ) async throws {
    try await harness.cluster.eventually(ConfigurationState.self, "controller", "\(result)") {
      $0?.status?.result == result
    }
  }

  private func createConfigMap(_ harness: ControllerHarness) async throws {
    _ = try await harness.client.create(
      ConfigMap(
        metadata: ObjectMeta(name: "config", namespace: harness.cluster.namespace),
        data: ["config": Self.legacyYAML]))
  }

  /// Creates the Services and returns the resource version after which their addresses must not change.
  private func createServices(_ harness: ControllerHarness) async throws -> String? {
    try await harness.createService("any")
    try await harness.waitForService("any", toHave: ["203.0.113.1"])
    try await harness.createService("wish") { $0.spec?.loadBalancerIP = "203.0.113.5" }
    try await harness.createService("from-gold") {
      $0.metadata.annotations["metallb.io/address-pool"] = "Gold_Pool"
    }
    try await harness.createService("from-silver") {
      $0.metadata.annotations["metallb.universe.tf/address-pool"] = "silver"
    }
    try await expectAssignments(in: harness, goldPoolName: "Gold_Pool")
    return try await harness.client.list(
      KubernetesAPI.Service.self, namespace: harness.cluster.namespace
    ).metadata.resourceVersion
  }

  /// Checks that every version of each Service since `version` had the expected address.
  private func expectUnchangedAddresses(in harness: ControllerHarness, since version: String?)
    async throws
  {
    try await harness.createService("late")
    let changes = try await harness.client.watch(
      KubernetesAPI.Service.resource, namespace: harness.cluster.namespace,
      options: WatchOptions(resourceVersion: version))
    for try await change in changes {
      if case .added(let object) = change, object.identity.key.name == "late" {
        break
      }
      guard case .modified(let object) = change else { continue }
      let service = try object.decode(KubernetesAPI.Service.self)
      guard let address = Self.expectedAddresses[service.metadata.name] else { continue }
      #expect(service.ingressIPs == [address], "\(service.metadata.name)")
    }
    for name in Self.expectedAddresses.keys {
      let reasons = Set(try await harness.events(on: name).compactMap(\.reason))
      #expect(reasons.subtracting(["IPAllocated", "deprecatedAnnotation"]) == [])
    }
  }

  private func makeConversion(for harness: ControllerHarness) throws -> LegacyConversion {
    var options = LegacyConversion.Options()
    options.namespace = harness.cluster.namespace
    let conversion = try LegacyConversion(
      LegacyDocument.read(Self.legacyYAML).document, options: options)
    #expect(conversion.renamedPools == ["Gold_Pool": "gold-pool"])
    return conversion
  }

  /// Does the equivalent of `metallb convert | kubectl apply`.
  private func apply(_ conversion: LegacyConversion, _ harness: ControllerHarness) async throws {
    for object in try conversion.objects() {
      let kind = try #require(
        WebhookServerNames.controller.webhooks.first {
          $0.resource.kind == object["kind"]?.stringValue
        })
      _ = try await harness.client.create(object, kind.resource)
    }
  }

  private func withWebhooks(
    _ body: (ControllerHarness) async throws -> Void
  ) async throws {
    try await withHarness { harness in
      let webhooks = harness.webhooks()
      try await withRegisteredWebhooks(.controller, webhooks.handlers, in: harness.cluster) {
        try await body(harness)
      }
    }
  }

  @Test func `Addresses survive converting, applying, deleting the ConfigMap and restarting`()
    async throws
  {
    try await withWebhooks { harness in
      let conversion = try makeConversion(for: harness)
      try await createConfigMap(harness)
      let start = try await harness.withController {
        let start = try await createServices(harness)
        try await apply(conversion, harness)
        // The ConfigMap and the converted objects form one valid configuration.
        try await expectAssignments(in: harness, goldPoolName: "gold-pool")
        try await waitForValidationResult("Valid", in: harness)
        try await harness.client.delete(
          ConfigMap.self, "config", namespace: harness.cluster.namespace)
        // Wait for a new Service to be assigned, which shows that the controller has seen the deletion.
        try await harness.createService("after")
        try await harness.waitForService("after", toHave: ["203.0.113.3"])
        try await waitForValidationResult("Valid", in: harness)
        try await expectAssignments(in: harness, goldPoolName: "gold-pool")
        return start
      }
      try await harness.client.delete(
        KubernetesAPI.Service.self, "after", namespace: harness.cluster.namespace)
      try await harness.withController {
        try await harness.createService("again")
        try await harness.waitForService("again", toHave: ["203.0.113.4"])
        try await expectAssignments(in: harness, goldPoolName: "gold-pool")
        try await harness.client.delete(
          KubernetesAPI.Service.self, "again", namespace: harness.cluster.namespace)
      }
      try await expectUnchangedAddresses(in: harness, since: start)
    }
  }

  @Test func `Addresses survive deleting the ConfigMap before the converted objects are applied`()
    async throws
  {
    try await withWebhooks { harness in
      let conversion = try makeConversion(for: harness)
      try await createConfigMap(harness)
      let start = try await harness.withController {
        let start = try await createServices(harness)
        try await harness.client.delete(
          ConfigMap.self, "config", namespace: harness.cluster.namespace)
        let state = try await harness.cluster.eventually(
          ConfigurationState.self, "controller", "the deletion is named"
        ) { $0?.status?.errorSummary?.contains("metallb convert") == true }
        #expect(state?.status?.errorSummary?.contains("pool \"Gold_Pool\"") == true)
        try await expectAssignments(in: harness, goldPoolName: "Gold_Pool")
        try await apply(conversion, harness)
        try await expectAssignments(in: harness, goldPoolName: "gold-pool")
        try await waitForValidationResult("Valid", in: harness)
        return start
      }
      try await expectUnchangedAddresses(in: harness, since: start)
    }
  }

  @Test func `An object that contradicts the ConfigMap is rejected, and the field is named`()
    async throws
  {
    try await withWebhooks { harness in
      try await createConfigMap(harness)
      func rejection(_ kind: ValidatingWebhookDescriptor, _ name: String, _ spec: JSONValue)
        async throws
        -> String
      {
        let error = try await ConfigurationWebhooksTests.rejectionOfCreate(
          kind, name, spec, in: harness)
        return error?.message ?? "admitted"
      }
      let pool = try await rejection(
        .ipAddressPool, "silver", ["addresses": ["198.51.100.0/30"], "autoAssign": false])
      #expect(
        pool.contains(
          "spec.addresses: ConfigMap \(harness.cluster.namespace)/config, pool \"silver\" already exists"
        ), "\(pool)")
      #expect(pool.contains("198.51.100.1-198.51.100.6"), "\(pool)")
      let profile = try await rejection(.bfdProfile, "fast", ["receiveInterval": 60])
      #expect(profile.contains("spec.receiveInterval"), "\(profile)")
      let community = try await rejection(
        .community, "c", ["communities": [["name": "vpn", "value": "1:2"]]])
      #expect(community.contains("1:1"), "\(community)")
      let peer = try await rejection(
        .bgpPeer, "peer1", ["myASN": 64512, "peerASN": 64514, "peerAddress": "192.0.2.1"])
      #expect(peer.contains("spec.peerASN"), "\(peer)")
    }
  }

  @Test func `An object that duplicates a ConfigMap entry gets a warning`() async throws {
    try await withHarness { harness in
      try await createConfigMap(harness)
      let kind = ValidatingWebhookDescriptor.ipAddressPool
      let namespace = harness.cluster.namespace
      let webhooks = harness.webhooks()
      guard case .admission(let validate)? = webhooks.handlers[kind.path] else { return }
      let response = await validate(
        AdmissionRequest(
          uid: "u", operation: .create, apiVersion: kind.resource.apiVersion,
          kind: kind.resource.kind, name: "silver", namespace: namespace,
          object: ConfigurationWebhooksTests.makeObject(
            kind, "silver", namespace,
            ["addresses": ["198.51.100.1-198.51.100.6"], "autoAssign": false])))
      let entry = "ConfigMap \(namespace)/config, pool \"silver\""
      let object = "IPAddressPool \(namespace)/silver"
      #expect(response.rejection == nil)
      #expect(response.warnings.count == 1)
      #expect(response.warnings.first?.hasPrefix("\(object): \(entry) ") == true)
    }
  }
}
