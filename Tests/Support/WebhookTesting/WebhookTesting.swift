internal import TestEnvironment
internal import HTTPServing
internal import KubernetesAPI
internal import KubernetesClient
package import KubernetesTesting
internal import Logging
package import MetalLBAPI
internal import ServiceLifecycle
internal import Timekeeping
package import WebhookServer

/// Serves webhooks on loopback while `body` runs, and registers them with a test's cluster for the test's namespace and
/// any additional namespaces. `body` starts once the server is ready.
///
/// - Parameter converts: Whether the CRDs in `names` use this server for conversion. Not supported in external
///   clusters.
package func withRegisteredWebhooks<Result: Sendable>(
  _ names: WebhookServerNames, _ handlers: [String: WebhookHandler], in cluster: TestCluster,
  namespaces: [String] = [], converts: Bool = false,
  activating singleObjectWebhook: SingleObjectWebhook? = nil, _ body: () async throws -> Result
) async throws -> Result {
  let registration = InjectionTarget.validatingWebhooks(
    cluster.uniqueName("webhooks"), activating: singleObjectWebhook)
  let definitions = converts ? names.convertedCRDs : []
  let (ports, port) = AsyncStream<Int>.makeStream()
  let readiness = Readiness(WebhookService.Check.all)
  let logger = Logger(label: "webhooks") { _ in SwiftLogNoOpLogHandler() }
  let service = WebhookService(
    options: WebhookOptions(
      certificates: .issued(
        secret: NamespacedName(namespace: cluster.namespace, name: names.secret),
        targets: [registration] + definitions.map { .conversion(ofCRD: $0) }),
      dnsName: "localhost", address: .loopback(port: 0)),
    handlers: handlers, client: cluster.client, readiness: readiness, logger: logger,
    onListening: { port.yield($0) })
  let group = ServiceGroup(services: [service], logger: logger)
  return try await withThrowingTaskGroup(of: Void.self) { tasks in
    tasks.addTask { try await group.run() }
    defer { tasks.cancelAll() }
    var number = 0
    for await port in ports {
      number = port
      break
    }
    let url = "https://localhost:\(number)"
    _ = try await cluster.client.create(
      names.registration(registration.name, url: url, namespaces: [cluster.namespace] + namespaces),
      registration.resource)
    for definition in definitions {
      _ = try await cluster.client.patch(
        InjectionTarget.conversion(ofCRD: definition).resource, definition,
        .merge([
          "spec": [
            "conversion": [
              "strategy": "Webhook",
              "webhook": [
                "conversionReviewVersions": ["v1"],
                "clientConfig": [
                  "service": .null, "url": .string(url + WebhookServerNames.conversionPath),
                ],
              ],
            ]
          ]
        ]))
    }
    try await cluster.eventually(
      registration.resource, registration.name, "the authority is injected"
    ) {
      let last = $0?["webhooks"]?.arrayValue?.last
      return last?[path: ["clientConfig", "caBundle"]] != nil
        && (singleObjectWebhook == nil || last?["rules"] != nil)
    }
    for definition in definitions {
      try await cluster.eventually(
        InjectionTarget.conversion(ofCRD: definition).resource, definition,
        "the authority is injected"
      ) {
        $0?[path: ["spec", "conversion", "webhook", "clientConfig", "caBundle"]] != nil
      }
    }
    try await cluster.waitForRegistrations()
    do {
      let result = try await body()
      try await cluster.client.delete(registration.resource, registration.name)
      return result
    } catch {
      try? await cluster.client.delete(registration.resource, registration.name)
      throw error
    }
  }
}

extension TestCluster {
  /// Waits until the API server uses the current registrations. It processes them in order, shortly after they are
  /// stored, so once it calls a webhook that was registered last, all earlier registrations are in effect.
  fileprivate func waitForRegistrations() async throws {
    let last = InjectionTarget.validatingWebhooks(uniqueName("last"))
    _ = try await client.create(
      [
        "apiVersion": .string(last.resource.apiVersion), "kind": .string(last.resource.kind),
        "metadata": ["name": .string(last.name)],
        "webhooks": [
          [
            "name": "last.metallb.io", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "failurePolicy": "Fail", "timeoutSeconds": 1,
            // Nothing listens at this address.
            "clientConfig": ["url": "https://localhost:1/"],
            "objectSelector": ["matchLabels": ["registration": .string(last.name)]],
            "rules": [
              [
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                "resources": ["configmaps"],
              ]
            ],
          ]
        ],
      ], last.resource)
    let probe = ConfigMap(
      metadata: ObjectMeta(
        name: "registration", namespace: namespace, labels: ["registration": last.name]))
    try await pollUntil("the API server calls the last webhook") {
      (try? await client.create(probe, options: WriteOptions(dryRun: true))) == nil
    }
    try await client.delete(last.resource, last.name)
  }
}

extension WebhookServerNames {
  fileprivate func registration(_ name: String, url: String, namespaces: [String]) -> JSONValue {
    let resource = InjectionTarget.validatingWebhooks(name).resource
    let inactive = [singleObjectWebhook].compactMap(\.self).map { webhook -> JSONValue in
      [
        "name": .string(webhook.name), "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "failurePolicy": .string(webhook.failurePolicy.rawValue),
        "clientConfig": ["url": .string(url + webhook.path)],
      ]
    }
    return [
      "apiVersion": .string(resource.apiVersion), "kind": .string(resource.kind),
      "metadata": ["name": .string(name)],
      "webhooks": .array(
        webhooks.map { webhook -> JSONValue in
          [
            "name": .string(webhook.name), "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
            "failurePolicy": .string(webhook.failurePolicy.rawValue),
            "clientConfig": ["url": .string(url + webhook.path)],
            "namespaceSelector": [
              "matchExpressions": [
                [
                  "key": "kubernetes.io/metadata.name", "operator": "In",
                  "values": .strings(namespaces),
                ]
              ]
            ],
            "rules": [
              [
                "apiGroups": [.string(webhook.resource.group)],
                "apiVersions": [.string(webhook.resource.version)],
                "operations": .strings(webhook.operations),
                "resources": [.string(webhook.resource.plural)],
              ]
            ],
          ]
        } + inactive),
    ]
  }
}
