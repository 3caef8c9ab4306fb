package import KubernetesAPI

/// The `admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration` of frr-k8s. It is deleted before the webhook
/// server, because the API server would otherwise reject every `FRRConfiguration`.
package enum FRRK8sWebhook {
  package static let resource = WebhookRegistrations.configurationResource

  static func render(_ input: RenderingInput) -> RenderedObject {
    var metadata: JSONValue = ["name": .string(ObjectName.frrK8sWebhookConfiguration)]
    if input.platform == .openshift {
      metadata["annotations"] = [OpenShiftAnnotation.injectCABundle: "true"]
    }
    return RenderedObject(
      resource,
      [
        "metadata": metadata,
        "webhooks": [
          [
            "name": "frrconfigurationsvalidationwebhook.metallb.io",
            "admissionReviewVersions": ["v1"],
            // The certificate's issuer injects the CA bundle.
            "clientConfig": [
              "service": [
                "name": .string(ObjectName.frrK8sWebhookService),
                "namespace": .string(input.namespace),
                "path": "/validate-frrk8s-metallb-io-v1beta1-frrconfiguration",
              ]
            ],
            "failurePolicy": "Fail",
            "rules": [
              [
                "apiGroups": ["frrk8s.metallb.io"],
                "apiVersions": ["v1beta1"],
                "operations": ["CREATE", "UPDATE"],
                "resources": ["frrconfigurations"],
                "scope": "*",
              ]
            ],
            "sideEffects": "None",
          ]
        ],
      ])
  }
}
