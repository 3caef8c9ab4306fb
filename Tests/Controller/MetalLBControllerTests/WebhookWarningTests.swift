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

/// Tests the warnings about changes that the webhooks admit.
@Suite(.timeLimit(.minutes(3))) struct WebhookWarningTests: WebhookSuite {
  @Test(arguments: [FeatureState.enabled, .disabled])
  func `Gateways cause a warning while return paths are disabled`(mode: FeatureState) async throws {
    try await withHarness { harness in
      let (namespace, kind) = (
        harness.cluster.namespace, ValidatingWebhookDescriptor.l2Advertisement
      )
      var spec = MetalLB.Spec()
      spec.extensions = .init(returnPaths: .init(mode: mode))
      _ = try await harness.client.create(
        MetalLB(metadata: ObjectMeta(name: "metallb", namespace: namespace), spec: spec))
      try await Self.create(.ipAddressPool, "dmz", ["addresses": ["10.50.0.200/32"]], in: harness)
      let webhooks = harness.webhooks()
      guard case .admission(let validate) = try #require(webhooks.handlers[kind.path]) else {
        Issue.record("no admission handler")
        return
      }
      let response = await validate(
        AdmissionRequest(
          uid: "u", operation: .create, apiVersion: kind.resource.apiVersion,
          kind: kind.resource.kind, name: "dmz", namespace: namespace,
          object: Self.makeObject(
            kind, "dmz", namespace, ["extensions": ["returnPath": ["gateways": ["10.50.0.1/24"]]]]))
      )
      #expect(response.rejection == nil)
      #expect(
        response.warnings.map { $0.contains("set spec.extensions.returnPaths.mode to Enabled") }
          == (mode == .enabled ? [] : [true]))
    }
  }

  @Test func `A dangling reference causes a warning on an update but not on creation`() async throws
  {
    try await withHarness { harness in
      let handlers = harness.webhooks().handlers
      func review(
        _ kind: ValidatingWebhookDescriptor, _ spec: JSONValue
      ) async throws -> AdmissionResponse {
        guard case .admission(let validate) = try #require(handlers[kind.path]) else {
          return .failed("no admission")
        }
        let namespace = harness.cluster.namespace
        var request = AdmissionRequest(
          uid: "u", operation: .create, apiVersion: kind.resource.apiVersion,
          kind: kind.resource.kind, name: "x", namespace: namespace,
          object: Self.makeObject(kind, "x", namespace, spec))
        #expect(await validate(request) == .allowed())
        request.operation = .update
        request.oldObject = Self.makeObject(kind, "x", namespace, .object([:]))
        return await validate(request)
      }
      let typo = try await review(.l2Advertisement, ["ipAddressPools": ["gilt"]])
      #expect(typo.rejection == nil)
      #expect(typo.warnings.contains { $0.contains("pool \"gilt\"") })
      let early = try await review(
        .bgpPeer,
        ["myASN": 64512, "peerASN": 64513, "peerAddress": "10.0.0.1", "bfdProfile": "later"])
      #expect(early.rejection == nil)
      #expect(early.warnings.contains { $0.contains("later") })
    }
  }

  @Test func `An update warns about the Services that would lose their addresses`() async throws {
    try await withHarness { harness in
      try await harness.createPool("gold", ["203.0.113.0/28"])
      _ = try await harness.client.create(
        Self.makeObject(.l2Advertisement, "all", harness.cluster.namespace, .object([:])),
        L2Advertisement.resource)
      var service = try await harness.createService("web")
      service.status = .init(loadBalancer: .init(ingress: [.init(ip: "203.0.113.9")]))
      _ = try await harness.client.updateStatus(service)
      let handlers = harness.webhooks().handlers
      guard
        case .admission(let validate) = try #require(
          handlers[ValidatingWebhookDescriptor.ipAddressPool.path])
      else { return }
      func response(_ addresses: String) async throws -> AdmissionResponse {
        let old = try await harness.client.get(
          IPAddressPool.resource, "gold", namespace: harness.cluster.namespace)
        var new = old
        new[path: ["spec", "addresses"]] = [.string(addresses)]
        return await validate(
          AdmissionRequest(
            uid: "u", operation: .update, apiVersion: "metallb.io/v1beta1", kind: "IPAddressPool",
            name: "gold", namespace: harness.cluster.namespace, object: new, oldObject: old))
      }
      let shrunk = try await response("203.0.113.0/29")
      #expect(shrunk.rejection == nil)
      #expect(shrunk.warnings.contains { $0.contains("203.0.113.9") }, "\(shrunk.warnings)")
      #expect(!shrunk.warnings.contains { $0.contains("web") }, "\(shrunk.warnings)")
      #expect(try await response("203.0.113.0/27") == .allowed())
    }
  }

  /// Returns the response of a kind's advisory webhook to an update, or to a deletion if `new` is `nil`.
  private static func advisoryResponse(
    _ kind: ValidatingWebhookDescriptor, _ name: String, to new: JSONValue?,
    in harness: ControllerHarness
  ) async throws -> AdmissionResponse {
    let namespace = harness.cluster.namespace
    let handlers = harness.webhooks().handlers
    guard case .admission(let validate)? = handlers[kind.path] else { return .denied("no handler") }
    let old = try await harness.client.get(kind.resource, name, namespace: namespace)
    // For a collection delete, the API server sends each request without a name.
    return await validate(
      AdmissionRequest(
        uid: "u", operation: new == nil ? .delete : .update, apiVersion: "metallb.io/v1beta1",
        kind: kind.resource.kind, name: "", namespace: namespace, object: new, oldObject: old))
  }

  @Test func `A deletion returns warnings about the Services it would disrupt`() async throws {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      try await harness.createPool("gold", ["203.0.113.0/28"])
      _ = try await harness.client.create(
        Self.makeObject(.l2Advertisement, "all", namespace, .object([:])), L2Advertisement.resource)
      _ = try await harness.client.create(
        Self.makeObject(
          .addressPool, "old", namespace,
          ["protocol": "layer2", "addresses": ["198.51.100.0/28"]]), AddressPool.resource)
      for (name, address) in [("web", "203.0.113.9"), ("legacy", "198.51.100.9")] {
        var service = try await harness.createService(name)
        service.status = .init(loadBalancer: .init(ingress: [.init(ip: address)]))
        _ = try await harness.client.updateStatus(service)
      }
      let pool = try await Self.advisoryResponse(.ipAddressPoolPlan, "gold", to: nil, in: harness)
      #expect(pool.rejection == nil)
      #expect(
        pool.warnings.contains {
          $0.hasPrefix("a Service would change its address from 203.0.113.9")
        },
        "\(pool.warnings)")
      let deletionResponse = try await Self.advisoryResponse(
        .l2AdvertisementPlan, "all", to: nil, in: harness)
      #expect(
        deletionResponse.warnings.contains {
          $0.hasPrefix("a Service would keep its address 203.0.113.9")
        },
        "\(deletionResponse.warnings)")
      let legacy = try await Self.advisoryResponse(.addressPoolPlan, "old", to: nil, in: harness)
      #expect(
        legacy.warnings.contains {
          $0.hasPrefix("a Service would change its address from 198.51.100.9")
        },
        "\(legacy.warnings)")
      var narrow = try await harness.client.get(AddressPool.resource, "old", namespace: namespace)
      narrow[path: ["spec", "addresses"]] = ["198.51.100.0/29"]
      let shrunk = try await Self.advisoryResponse(.addressPoolPlan, "old", to: narrow, in: harness)
      #expect(shrunk.warnings.contains { $0.contains("198.51.100.9") }, "\(shrunk.warnings)")
    }
  }

  @Test func `A new AddressPool gets the same warnings as an IPAddressPool`() async throws {
    try await withHarness { harness in
      let namespace = harness.cluster.namespace
      let handlers = harness.webhooks().handlers
      for kind in [ValidatingWebhookDescriptor.ipAddressPool, .addressPoolPlan] {
        guard case .admission(let validate)? = handlers[kind.path] else {
          Issue.record("no handler for \(kind.path)")
          continue
        }
        for (addresses, count) in [("203.0.113.0/28", 0), ("203.0.113.9/28", 1)] {
          let spec: JSONValue = ["protocol": "layer2", "addresses": [.string(addresses)]]
          let response = await validate(
            AdmissionRequest(
              uid: "u", operation: .create, apiVersion: "metallb.io/v1beta1",
              kind: kind.resource.kind,
              name: "new", namespace: namespace,
              object: Self.makeObject(kind, "new", namespace, spec)))
          #expect(
            response.warnings.count { $0.contains("spec.addresses[0]") } == count, "\(response)")
        }
      }
    }
  }

  @Test func `Advisory webhooks allow deletions and fail open`()
    async throws
  {
    try await withWebhooks { harness in
      try await harness.createPool("gold", ["203.0.113.0/28"])
      try await harness.client.delete(
        IPAddressPool.self, "gold", namespace: harness.cluster.namespace)
      let pool = try await harness.client.find(
        IPAddressPool.self, "gold", namespace: harness.cluster.namespace)
      #expect(pool == nil)
    }
    for webhook in WebhookServerNames.controller.webhooks {
      // Deletions must fail open, so that a namespace with these objects can be deleted after the webhook server is
      // gone.
      if webhook.operations.contains("DELETE") {
        #expect(webhook.failurePolicy == .ignore)
      } else if webhook.operations.contains("UPDATE") {
        #expect(webhook.failurePolicy == .fail)
      }
      #expect(!webhook.isAdvisory || webhook.failurePolicy == .ignore)
    }
  }
}
