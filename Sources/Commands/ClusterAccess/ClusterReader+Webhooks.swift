import Announcement
import ChangePlanning
import ClusterModel
import KubernetesAPI
import KubernetesClient
import MetalLBAPI

extension ClusterReader {

  /// Returns the MetalLB and frr-k8s webhooks that have no ready endpoints or that the API server cannot reach.
  ///
  /// - Parameter namespace: The namespace for the dry runs that test reachability, or nil to skip them.
  func unavailableWebhooks(probingIn namespace: String?) async throws
    -> [UnavailableWebhook]
  {
    var found: [NamespacedName: UnavailableWebhook] = [:]
    // The kind of pool whose creation each Service validates.
    var probes: [NamespacedName: ResourceKind] = [:]
    let registrations = try await list(.validatingWebhooks)
    for registration in registrations.value ?? [] {
      for webhook in registration.elements("webhooks") {
        guard let service = webhook["clientConfig"]?.webhookService else { continue }
        if let kind = [IPAddressPool.resource, AddressPool.resource].first(
          where: webhook.validatesCreation)
        {
          probes[service] = kind
          if found[service] == nil { found[service] = UnavailableWebhook(service: service) }
        }
        // If the field is absent, the policy is Fail.
        guard webhook["failurePolicy"] != "Ignore" else { continue }
        let rules = webhook.elements("rules").filter(\.matchesMetalLBGroup)
        let kinds = rules.flatMap { $0.elements("resources") }.compactMap(\.stringValue)
        guard !kinds.isEmpty else { continue }
        found[service, default: UnavailableWebhook(service: service)].rejectedKinds += kinds
      }
    }
    for name in WebhookServerNames.controller.convertedCRDs {
      let definition = try await read(.customResourceDefinition, in: nil, reportsFailure: false) {
        try await client.get(.customResourceDefinition, name)
      }
      let conversion = definition.value?[path: ["spec", "conversion"]]
      guard conversion?["strategy"] == "Webhook",
        let service = conversion?[path: ["webhook", "clientConfig"]]?.webhookService
      else { continue }
      found[service, default: UnavailableWebhook(service: service)].unconvertibleKinds.append(
        String(name.prefix { $0 != "." }))
    }
    return try await withThrowingTaskGroup(of: UnavailableWebhook?.self) { group in
      for webhook in found.values {
        let kind = webhook.service.namespace == namespace ? probes[webhook.service] : nil
        group.addTask { try await self.check(webhook, probing: kind) }
      }
      var unavailable: [UnavailableWebhook] = []
      for try await case let webhook? in group { unavailable.append(webhook) }
      return unavailable.sorted { $0.service < $1.service }
    }
  }

  /// Returns the webhook with details about its failure, or nil if no failure was found.
  private func check(_ webhook: UnavailableWebhook, probing kind: ResourceKind?) async throws
    -> UnavailableWebhook?
  {
    var webhook = webhook
    let endpoints = try await endpointSlices(of: webhook.service).map { UsableEndpoints($0) }
    if endpoints?.hasAny != false {
      guard let kind, try await isWebhookUnreachable(for: kind, in: webhook.service.namespace)
      else { return nil }
      webhook.isUnreachable = true
      webhook.nodes = endpoints?.nodes.sorted() ?? []
    }
    webhook.rejectedKinds = Set(webhook.rejectedKinds).sorted()
    let deployment = try await self.deployment(behind: webhook.service)
    webhook.deployment = deployment?.metadata.name
    webhook.replicas = deployment.map { $0.spec?.replicas ?? 1 }
    return webhook
  }

  /// Creates an invalid pool as a dry run. The API server gives no sign when it skips a webhook that it cannot reach,
  /// except that it accepts such a pool.
  private func isWebhookUnreachable(for kind: ResourceKind, in namespace: String) async throws
    -> Bool
  {
    var pool = kind.object(
      "metallb-webhook-probe", in: namespace, spec: ["addresses": ["not-an-address"]])
    if kind == AddressPool.resource { pool[path: ["spec", "protocol"]] = "layer2" }
    do {
      _ = try await client.create(pool, kind, options: WriteOptions(dryRun: true))
      return true
    } catch let error as KubernetesError where !error.affectsAllRequests {
      if error.serverMessage.reportsUnreachableWebhook { return true }
      if !error.serverMessage.isWebhookDenial(from: metalLBGroup) {
        updateReadIssues {
          $0.webhookProbeFailure = error.isRBACDenied ? .forbidden : .failed(reason: error.summary)
        }
      }
      return false
    }
  }

  private func deployment(behind name: NamespacedName) async throws -> Deployment? {
    let service = try await find(Service.self, name.name, in: name.namespace, reportsFailure: false)
    guard let selector = (service.value ?? nil)?.spec?.selector, !selector.isEmpty else {
      return nil
    }
    let deployments = try await list(Deployment.self, in: name.namespace, reportsFailure: false)
    return deployments.items.first { deployment in
      let labels = deployment.spec?.template.metadata.labels ?? [:]
      return selector.allSatisfy { labels[$0.key] == $0.value }
    }
  }
}

extension JSONValue {
  /// The Service in a webhook's `clientConfig`, or nil if it specifies a URL instead.
  var webhookService: NamespacedName? {
    guard let name = self[path: ["service", "name"]]?.stringValue else { return nil }
    return NamespacedName(
      namespace: self[path: ["service", "namespace"]]?.stringValue ?? "", name: name)
  }

  /// Returns whether a webhook is called when an object of a MetalLB kind is created.
  fileprivate func validatesCreation(of kind: ResourceKind) -> Bool {
    elements("rules").contains { rule in
      rule.matchesMetalLBGroup && rule.elements("operations").contains("CREATE")
        && rule.elements("resources").contains(.string(kind.plural))
    }
  }

  /// Whether a webhook rule lists a MetalLB or frr-k8s API group.
  fileprivate var matchesMetalLBGroup: Bool {
    elements("apiGroups").compactMap(\.stringValue).contains {
      $0 == metalLBGroup || $0.hasSuffix(".\(metalLBGroup)")
    }
  }
}
