import KubernetesAPI
import MetalLBAPI

/// The objects through which the API server reaches a webhook server: its Service, its certificate Secret, and its
/// webhook configuration. Conversion webhooks are configured in the CRDs.
enum WebhookRegistrations {
  static let configurationResource = ResourceKind(
    group: "admissionregistration.k8s.io", version: "v1", kind: "ValidatingWebhookConfiguration",
    plural: "validatingwebhookconfigurations", isNamespaced: false)

  static func render(_ installation: Installation) throws -> [RenderedObject] {
    let namespace = installation.namespace
    return try [
      (WebhookServerNames.operator, OperatorDeployment.podLabels),
      (.controller, WebhookServerDeployment.labels),
    ].flatMap { names, pods in
      [
        // The Secret is empty. The server populates it, and reapplying the manifest does not remove that data.
        try RenderedObject(
          Secret(metadata: ObjectMeta(name: names.secret, namespace: namespace))),
        try RenderedObject(service(names, pods: pods, namespace)),
        configuration(names, installation),
      ]
    }
  }

  private static func service(
    _ names: WebhookServerNames, pods: [String: String], _ namespace: String
  ) -> Service {
    var spec = Service.Spec()
    spec.selector = pods
    spec.ports = [
      .init(protocol: .tcp, port: 443, targetPort: .int(WebhookServerNames.port))
    ]
    return Service(
      metadata: ObjectMeta(name: names.service, namespace: namespace), spec: spec)
  }

  /// Returns the webhook configuration. The server injects its CA certificate as `caBundle`.
  private static func configuration(
    _ names: WebhookServerNames, _ installation: Installation
  ) -> RenderedObject {
    RenderedObject(
      configurationResource,
      [
        "metadata": ["name": .string(names.configuration)],
        "webhooks": .array(names.webhooks.map { webhook($0, of: names, installation) }),
      ])
  }

  private static func webhook(
    _ webhook: ValidatingWebhookDescriptor, of names: WebhookServerNames,
    _ installation: Installation
  ) -> JSONValue {
    var registered: JSONValue = [
      "name": .string(webhook.name),
      "admissionReviewVersions": ["v1"],
      "clientConfig": [
        "service": [
          "name": .string(names.service), "namespace": .string(installation.namespace),
          "path": .string(webhook.path),
        ]
      ],
      "failurePolicy": .string(installation.failurePolicy(of: webhook).rawValue),
      "rules": [rule(webhook)],
      "sideEffects": "None",
    ]
    registered["timeoutSeconds"] = webhook.timeoutSeconds.map { .integer(Int64($0)) }
    return registered
  }

  /// Returns a webhook's admission rule. The API server converts other versions of the kind before it calls the
  /// webhook. The default scope is set explicitly, because server-side apply treats the rule list as atomic, so
  /// omitting the scope would cause a field manager conflict.
  static func rule(_ webhook: ValidatingWebhookDescriptor) -> JSONValue {
    [
      "apiGroups": [.string(webhook.resource.group)],
      "apiVersions": [.string(webhook.resource.version)],
      "operations": .strings(webhook.operations),
      "resources": [.string(webhook.resource.plural)],
      "scope": "*",
    ]
  }
}
