import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LegacyConfiguration
import MetalLBAPI
import Testing
import WebhookServer
import WebhookTesting

@testable import MetalLBController

/// Sends ConfigMaps through a real API server, whose registration the webhook server has activated.
@Suite(.timeLimit(.minutes(2))) struct ConfigMapWebhookTests {
  private static let valid = "address-pools: [{name: gold, protocol: layer2, cidr: [192.0.2.0/24]}]"
  private static let rendered = [LegacyDocument.renderedByLabel: LegacyDocument.renderedByOperator]

  private func withWebhook(
    replacingHandler handler: WebhookHandler? = nil,
    _ body: (ControllerHarness) async throws -> Void
  ) async throws {
    try await withHarness { harness in
      let webhooks = harness.webhooks()
      var handlers = webhooks.handlers
      if let handler { handlers[ValidatingWebhookDescriptor.configMap.path] = handler }
      try await withRegisteredWebhooks(
        .controller, handlers, in: harness.cluster, activating: webhooks.configMapWebhook
      ) {
        try await body(harness)
      }
    }
  }

  /// Applies a ConfigMap, and returns the webhook's denial, if any.
  private func denial(
    of data: [String: String], name: String = "config", namespace: String? = nil,
    labels: [String: String] = [:],
    manager: String = "user", in harness: ControllerHarness
  ) async throws -> String? {
    let metadata = ObjectMeta(
      name: name, namespace: namespace ?? harness.cluster.namespace, labels: labels)
    do {
      _ = try await harness.client.patch(
        ConfigMap.resource, name, namespace: metadata.namespace,
        .apply(ConfigMap(metadata: metadata, data: data).jsonValue(), force: true),
        options: WriteOptions(fieldManager: manager, dryRun: namespace != nil))
      return nil
    } catch let error as KubernetesError where error.serverMessage.isWebhookDenial {
      return error.message
    }
  }

  @Test func `Every kind of mistake is denied`() async throws {
    try await withWebhook { harness in
      try await harness.createPool("silver", ["198.51.100.0/24"])
      #expect(
        try await denial(
          of: ["config": Self.valid.replacing("protocol", with: "protocl")], in: harness) != nil)
      #expect(try await denial(of: ["config": Self.valid], in: harness) == nil)
      let mistakes: [(data: [String: String], mention: String)] = [
        (["config": Self.valid.replacing("address-pools", with: "adress-pools")], "adress-pools"),
        (["config": Self.valid.replacing("protocol", with: "protocl")], "gold"),
        (["config": Self.valid.replacing("/24", with: "/33")], "/33"),
        (["config": Self.valid.replacing("192.0.2", with: "198.51.100")], "silver"),
        (["config": Self.valid + "\npeers: [{peer-adress: 192.0.2.1}]"], "peers[0]"),
        (["config": Self.valid + "\nbfd-profiles: [{name: fast, receive-interval: 1}]"], "fast"),
        (["config": String(Self.valid.dropLast())], "line"),
        (["confg": Self.valid], "data key"),
      ]
      for (data, mention) in mistakes {
        let message = try await denial(of: data, in: harness)
        #expect(message?.contains(mention) == true, "\(data): \(message ?? "allowed")")
      }
    }
  }

  @Test func `Another application can use the name`() async throws {
    try await withWebhook { harness in
      for theme in ["dark", "light"] {
        let message = try await denial(of: ["config": "theme: \(theme)"], in: harness)
        #expect(message == nil)
      }
    }
  }

  @Test func `A user's document is validated when it replaces the operator's`() async throws {
    try await withWebhook { harness in
      let generated = try await denial(
        of: ["config": "address-pools: []"], labels: Self.rendered, manager: "metallb-operator",
        in: harness)
      #expect(generated == nil)
      #expect(try await denial(of: ["config": "adress-pools: []"], in: harness) != nil)
      #expect(try await denial(of: ["config": Self.valid], in: harness) == nil)
    }
  }

  @Test func `The API server calls the webhook for no other ConfigMap, and not for the operator`()
    async throws
  {
    try await withWebhook(replacingHandler: .admission { _ in .denied("called") }) { harness in
      let data = ["config": Self.valid]
      #expect(try await denial(of: data, in: harness) != nil)
      #expect(try await denial(of: data, name: "other", in: harness) == nil)
      #expect(try await denial(of: data, namespace: "default", in: harness) == nil)
      for text in [Self.valid, "address-pools: []"] {
        let message = try await denial(
          of: ["config": text], labels: Self.rendered, manager: "metallb-operator", in: harness)
        #expect(message == nil)
      }
    }
  }
}
