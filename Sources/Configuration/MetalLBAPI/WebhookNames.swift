package import KubernetesAPI

/// What the API server does with a request if it cannot reach a webhook.
package enum WebhookFailurePolicy: String, Sendable, Hashable {
  case fail = "Fail"
  case ignore = "Ignore"
}

/// The registration of one admission webhook. Names and paths are upstream's, so that either implementation can serve
/// the registrations of the other.
package struct ValidatingWebhookDescriptor: Sendable, Hashable {
  /// The name of the webhook, such as `ipaddresspoolvalidationwebhook.metallb.io`.
  package var name: String
  package var resource: ResourceKind
  /// The operations that the webhook handles: `CREATE`, `UPDATE` or `DELETE`.
  package var operations: [String]
  /// Whether the webhook only warns about a change's effects on Services and never denies it. Changes still succeed if
  /// its server is unavailable.
  package var isAdvisory: Bool

  /// The URL path, such as `/validate-metallb-io-v1beta1-ipaddresspool`. Advisory webhooks use `/plan-…`.
  package var path: String {
    let group = resource.group.split(separator: ".").joined(separator: "-")
    let verb = isAdvisory ? "plan" : "validate"
    return "/\(verb)-\(group)-\(resource.version)-\(resource.kind.lowercased())"
  }

  /// The default failure policy.
  ///
  /// Deletions succeed while the server is down, because deleting the namespace stops the server first. The operator
  /// validates a MetalLB resource again before acting on it, so that resource can also be changed while the server is
  /// down, and a chart can install both together.
  package var failurePolicy: WebhookFailurePolicy {
    operations.contains("DELETE") || self == .metalLB ? .ignore : .fail
  }

  /// The timeout, or nil for the API server's default. Advisory webhooks use a short timeout, because they only warn.
  package var timeoutSeconds: Int? { isAdvisory ? 3 : nil }

  private init(
    _ name: String, _ kind: String, _ plural: String, version: String = "v1beta1",
    _ operations: [String], isAdvisory: Bool = false
  ) {
    self.name = "\(name).\(metalLBGroup)"
    resource = ResourceKind(group: metalLBGroup, version: version, kind: kind, plural: plural)
    self.operations = operations
    self.isAdvisory = isAdvisory
  }

  package static let bgpPeer = ValidatingWebhookDescriptor(
    "bgppeersvalidationwebhook", "BGPPeer", "bgppeers", version: "v1beta2", ["CREATE", "UPDATE"])
  package static let bfdProfile = ValidatingWebhookDescriptor(
    "bfdprofilevalidationwebhook", "BFDProfile", "bfdprofiles", ["CREATE"])
  /// The webhook for BFDProfile deletions. It has the same path as ``bfdProfile`` but a different failure policy.
  package static let bfdProfileDeletion = ValidatingWebhookDescriptor(
    "bfdprofiledeletionwebhook", "BFDProfile", "bfdprofiles", ["DELETE"])
  package static let bgpAdvertisement = ValidatingWebhookDescriptor(
    "bgpadvertisementvalidationwebhook", "BGPAdvertisement", "bgpadvertisements",
    ["CREATE", "UPDATE"])
  package static let community = ValidatingWebhookDescriptor(
    "communityvalidationwebhook", "Community", "communities", ["CREATE", "UPDATE"])
  package static let ipAddressPool = ValidatingWebhookDescriptor(
    "ipaddresspoolvalidationwebhook", "IPAddressPool", "ipaddresspools", ["CREATE", "UPDATE"])
  package static let l2Advertisement = ValidatingWebhookDescriptor(
    "l2advertisementvalidationwebhook", "L2Advertisement", "l2advertisements",
    ["CREATE", "UPDATE"])
  package static let metalLB = ValidatingWebhookDescriptor(
    "metallbvalidationwebhook", "MetalLB", "metallbs", ["CREATE", "UPDATE"])
  package static let addressPool = ValidatingWebhookDescriptor(
    "addresspoolvalidationwebhook", "AddressPool", "addresspools", ["CREATE", "UPDATE"])

  package static let ipAddressPoolPlan = ValidatingWebhookDescriptor(
    "ipaddresspoolplanwebhook", "IPAddressPool", "ipaddresspools", ["DELETE"], isAdvisory: true)
  package static let l2AdvertisementPlan = ValidatingWebhookDescriptor(
    "l2advertisementplanwebhook", "L2Advertisement", "l2advertisements", ["DELETE"],
    isAdvisory: true)
  package static let bgpAdvertisementPlan = ValidatingWebhookDescriptor(
    "bgpadvertisementplanwebhook", "BGPAdvertisement", "bgpadvertisements", ["DELETE"],
    isAdvisory: true)
  package static let addressPoolPlan = ValidatingWebhookDescriptor(
    "addresspoolplanwebhook", "AddressPool", "addresspools", ["UPDATE", "DELETE"], isAdvisory: true)
}

/// The names of a webhook server's objects: its registration, its Service and the Secret with its certificates.
package struct WebhookServerNames: Sendable, Hashable {
  /// The name of the `ValidatingWebhookConfiguration`.
  package var configuration: String
  /// The Service, whose port 443 targets ``port`` on the Pods. The certificate is issued for `SERVICE.NAMESPACE.svc`.
  package var service: String
  /// The name of the certificate Secret. It is installed empty, and the server fills in `ca.crt`, `ca.key`, `tls.crt`
  /// and `tls.key`.
  package var secret: String
  package var webhooks: [ValidatingWebhookDescriptor]
  /// CRDs whose `spec.conversion.webhook` calls this server at ``conversionPath``.
  package var convertedCRDs: [String]

  package static let port = 9443
  package static let conversionPath = "/convert"

  /// The names for the controller's webhook server, which runs either in the controller's process or, when installed by
  /// the operator, in a separate process.
  package static let controller = WebhookServerNames(
    configuration: "metallb-webhook-configuration", service: "metallb-webhook-service",
    secret: "metallb-webhook-cert",
    webhooks: [
      .bgpPeer, .bfdProfile, .bgpAdvertisement, .community, .ipAddressPool, .l2Advertisement,
      .bfdProfileDeletion, .ipAddressPoolPlan, .l2AdvertisementPlan, .bgpAdvertisementPlan,
      .addressPoolPlan,
    ],
    convertedCRDs: ["bgppeers.metallb.io"])

  package static let `operator` = WebhookServerNames(
    configuration: "metallb-operator-webhook-configuration",
    service: "metallb-operator-webhook-service", secret: "metallb-operator-webhook-server-cert",
    webhooks: [.metalLB, .addressPool], convertedCRDs: [])

  /// The Deployment in which the operator runs the controller binary only to serve webhooks.
  package static let controllerDeployment = "metallb-operator-webhook-server"
}
