import Announcement
package import KubernetesAPI
import KubernetesClient
import MetalLBAPI

/// A webhook Service for MetalLB's objects that has no ready Pod.
package struct UnavailableWebhook: Sendable, Hashable {
  package var service: NamespacedName
  /// The kinds that cannot be modified while the webhook is down, as sorted plural names.
  package var rejectedKinds: [String] = []
  /// The kinds that need the webhook for conversion. Their older API versions cannot be read or written.
  package var unconvertibleKinds: [String] = []
  /// The name of the Deployment that should run the webhook's Pods, or nil if none was found.
  package var deployment: String?
  /// The Deployment's desired number of replicas.
  package var replicas: Int?
}

extension ClusterReader {
  private static let webhookConfigurationKind = ResourceKind(
    group: "admissionregistration.k8s.io", version: "v1", kind: "ValidatingWebhookConfiguration",
    plural: "validatingwebhookconfigurations", isNamespaced: false)

  /// Returns the MetalLB and frr-k8s webhooks that have no ready endpoints.
  func unavailableWebhooks() async throws -> [UnavailableWebhook] {
    var found: [NamespacedName: UnavailableWebhook] = [:]
    let registrations = try await read(Self.webhookConfigurationKind, in: nil) {
      try await client.list(Self.webhookConfigurationKind).items
    }
    for registration in registrations.value ?? [] {
      for webhook in registration["webhooks"]?.arrayValue ?? [] {
        // If the field is absent, the policy is Fail.
        guard webhook["failurePolicy"] != "Ignore",
          let service = webhook["clientConfig"]?.webhookService
        else { continue }
        let kinds = (webhook["rules"]?.arrayValue ?? []).filter(\.matchesMetalLBGroup).flatMap {
          rule in
          (rule["resources"]?.arrayValue ?? []).compactMap(\.stringValue)
        }
        guard !kinds.isEmpty else { continue }
        found[service, default: UnavailableWebhook(service: service)].rejectedKinds += kinds
      }
    }
    let crdKind = CustomResourceDefinitions.resource
    for name in WebhookServerNames.controller.convertedCRDs {
      let definition = try await read(crdKind, in: nil, reportsFailure: false) {
        try await client.get(crdKind, name)
      }
      let conversion = definition.value?[path: ["spec", "conversion"]]
      guard conversion?["strategy"] == "Webhook",
        let service = conversion?[path: ["webhook", "clientConfig"]]?.webhookService
      else { continue }
      found[service, default: UnavailableWebhook(service: service)].unconvertibleKinds.append(
        String(name.prefix { $0 != "." }))
    }
    var unavailable: [UnavailableWebhook] = []
    for webhook in found.values.sorted(by: { $0.service < $1.service }) {
      guard let slices = try await endpointSlices(of: webhook.service),
        !UsableEndpoints(slices).hasAny
      else { continue }
      unavailable.append(try await addingDeploymentDetails(to: webhook))
    }
    return unavailable
  }

  private func addingDeploymentDetails(to webhook: UnavailableWebhook) async throws
    -> UnavailableWebhook
  {
    var webhook = webhook
    webhook.rejectedKinds = Set(webhook.rejectedKinds).sorted()
    let namespace = webhook.service.namespace
    let service =
      try await find(
        Service.self, webhook.service.name, in: namespace, reportsFailure: false
      ).value ?? nil
    guard let selector = service?.spec?.selector, !selector.isEmpty else { return webhook }
    let deployments = try await list(Deployment.self, in: namespace, reportsFailure: false).items
    let deployment = deployments.first { deployment in
      let labels = deployment.spec?.template.metadata.labels ?? [:]
      return selector.allSatisfy { labels[$0.key] == $0.value }
    }
    webhook.deployment = deployment?.metadata.name
    webhook.replicas = deployment.map { $0.spec?.replicas ?? 1 }
    return webhook
  }
}

extension JSONValue {
  /// The Service in a webhook's `clientConfig`, or nil if it specifies a URL instead.
  fileprivate var webhookService: NamespacedName? {
    guard let name = self[path: ["service", "name"]]?.stringValue else { return nil }
    return NamespacedName(
      namespace: self[path: ["service", "namespace"]]?.stringValue ?? "", name: name)
  }

  /// Whether a webhook rule lists a MetalLB or frr-k8s API group.
  fileprivate var matchesMetalLBGroup: Bool {
    (self["apiGroups"]?.arrayValue ?? []).contains { group in
      group.stringValue.map { $0 == metalLBGroup || $0.hasSuffix(".\(metalLBGroup)") } ?? false
    }
  }
}
