import KubernetesAPI
import MetalLBAPI

/// The objects that the API server needs to call a webhook server: the Service, the certificate Secret, and the
/// webhook configuration. Conversion webhooks are configured in the CRDs.
enum WebhookRegistrations {
  static let configurationResource = ResourceKind.validatingWebhooks

  static func render(_ installation: OperatorManifest) throws -> [RenderedObject] {
    let namespace = installation.namespace
    return try [
      (WebhookServerNames.operator, OperatorDeployment.podLabels),
      (.controller, WebhookServerDeployment.labels),
    ].flatMap { names, pods in
      [
        // The Secret is empty. The server populates it, and reapplying the manifest does not remove that data.
        try RenderedObject(
          Secret(metadata: ObjectMeta(name: names.secret, namespace: namespace))),
        try RenderedObject(
          service(
            ObjectMeta(name: names.service, namespace: namespace), selector: pods,
            targetPort: .int(WebhookServerNames.port))),
        configuration(names, installation),
      ]
    }
  }

  static func service(_ metadata: ObjectMeta, selector: [String: String], targetPort: IntOrString)
    -> Service
  {
    var spec = Service.Spec()
    spec.selector = selector
    spec.ports = [.init(protocol: .tcp, port: 443, targetPort: targetPort)]
    return Service(metadata: metadata, spec: spec)
  }

  /// Returns the webhook configuration. The server injects its CA certificate as `caBundle`.
  private static func configuration(
    _ names: WebhookServerNames, _ installation: OperatorManifest
  ) -> RenderedObject {
    let service = NamespacedName(namespace: installation.namespace, name: names.service)
    let descriptors = names.webhooks + [names.singleObjectWebhook].compactMap(\.self)
    let webhooks = descriptors.map { descriptor in
      var entry = webhook(
        name: descriptor.name, service: service, path: descriptor.path,
        failurePolicy: descriptor.failurePolicy,
        rule: descriptor.resource.admissionRule(operations: descriptor.operations))
      entry["timeoutSeconds"] = descriptor.timeoutSeconds.map { .integer(Int64($0)) }
      if descriptor == names.singleObjectWebhook { entry["rules"] = nil }
      return entry
    }
    return RenderedObject(
      configurationResource,
      ["metadata": ["name": .string(names.configuration)], "webhooks": .array(webhooks)])
  }

  /// Returns an entry for the `webhooks` list of a webhook configuration.
  static func webhook(
    name: String, service: NamespacedName, path: String, failurePolicy: WebhookFailurePolicy,
    rule: JSONValue
  ) -> JSONValue {
    [
      "name": .string(name),
      "admissionReviewVersions": ["v1"],
      "clientConfig": [
        "service": [
          "name": .string(service.name), "namespace": .string(service.namespace),
          "path": .string(path),
        ]
      ],
      "failurePolicy": .string(failurePolicy.rawValue),
      "rules": [rule],
      "sideEffects": "None",
    ]
  }
}
