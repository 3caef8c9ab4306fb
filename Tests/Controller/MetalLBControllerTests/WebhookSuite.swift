import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import WebhookServer
import WebhookTesting

@testable import MetalLBController

/// A suite that sends configuration resources through a real API server to the webhooks.
protocol WebhookSuite {}

extension WebhookSuite {
  /// Runs `body` in a cluster that has the CRDs installed and calls the controller's admission and conversion webhooks.
  func withWebhooks(
    namespaces: [String] = [], bgpType: String = "", registersConversion: Bool = false,
    _ body: (ControllerHarness) async throws -> Void
  ) async throws {
    try await withHarness(isExclusive: registersConversion) { harness in
      let options = harness.options { $0.bgpType = bgpType }
      let webhooks = harness.webhooks(options)
      try await withRegisteredWebhooks(
        .controller, webhooks.handlers, in: harness.cluster, namespaces: namespaces,
        converts: registersConversion
      ) { try await body(harness) }
    }
  }

  static func makeObject(
    _ kind: ValidatingWebhookDescriptor, _ name: String, _ namespace: String, _ spec: JSONValue
  ) -> JSONValue {
    [
      "apiVersion": .string(kind.resource.apiVersion), "kind": .string(kind.resource.kind),
      "metadata": ["name": .string(name), "namespace": .string(namespace)], "spec": spec,
    ]
  }

  static func create(
    _ kind: ValidatingWebhookDescriptor, _ name: String, _ spec: JSONValue,
    in harness: ControllerHarness,
    namespace: String? = nil
  ) async throws {
    _ = try await harness.client.create(
      makeObject(kind, name, namespace ?? harness.cluster.namespace, spec), kind.resource)
  }

  static func rejectionOfCreate(
    _ kind: ValidatingWebhookDescriptor, _ name: String, _ spec: JSONValue,
    in harness: ControllerHarness,
    namespace: String? = nil
  ) async throws -> KubernetesError? {
    do {
      try await create(kind, name, spec, in: harness, namespace: namespace)
      return nil
    } catch let error as KubernetesError {
      return error
    }
  }

  static func rejectionOfUpdate(
    _ kind: ValidatingWebhookDescriptor, _ name: String, _ spec: JSONValue,
    in harness: ControllerHarness
  ) async throws -> KubernetesError? {
    do {
      _ = try await harness.client.patch(
        kind.resource, name, namespace: harness.cluster.namespace, .merge(["spec": spec]))
      return nil
    } catch let error as KubernetesError {
      return error
    }
  }
}
