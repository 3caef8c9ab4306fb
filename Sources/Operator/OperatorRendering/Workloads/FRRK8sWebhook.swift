package import KubernetesAPI
import MetalLBAPI

/// The `admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration` of frr-k8s. It is deleted before the webhook
/// server, because the API server would otherwise reject every `FRRConfiguration`.
package enum FRRK8sWebhook {
  package static let resource = WebhookRegistrations.configurationResource

  static func render(_ input: RenderingInput) -> RenderedObject {
    var metadata: JSONValue = ["name": .string(ObjectName.frrK8sWebhookConfiguration)]
    if input.platform == .openshift {
      metadata["annotations"] = [OpenShiftAnnotation.injectCABundle: "true"]
    }
    // The certificate's issuer injects the CA bundle.
    let webhook = WebhookRegistrations.webhook(
      name: "frrconfigurationsvalidationwebhook.metallb.io",
      service: NamespacedName(namespace: input.namespace, name: ObjectName.frrK8sWebhookService),
      path: "/validate-frrk8s-metallb-io-v1beta1-frrconfiguration", failurePolicy: .fail,
      rule: FRRConfiguration.resource.admissionRule(operations: ["CREATE", "UPDATE"]))
    return RenderedObject(resource, ["metadata": metadata, "webhooks": [webhook]])
  }
}
