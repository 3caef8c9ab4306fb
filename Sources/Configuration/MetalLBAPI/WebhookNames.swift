package import KubernetesAPI

/// The action that the API server takes on a request if it cannot reach a webhook.
package enum WebhookFailurePolicy: String, Sendable, Hashable {
  case fail = "Fail"
  case ignore = "Ignore"
}

/// The registration of one admission webhook. The names and paths match upstream, so either implementation can
/// serve webhooks that the other registered.
package struct ValidatingWebhookDescriptor: Sendable, Hashable {
  /// The name of the webhook, such as `ipaddresspoolvalidationwebhook.metallb.io`.
  package var name: String
  package var resource: ResourceKind
  /// The operations that the webhook handles: `CREATE`, `UPDATE` or `DELETE`.
  package var operations: [String]
  /// Whether the webhook only warns about a change and never denies it. Changes still succeed if
  /// its server is unavailable.
  package var isAdvisory: Bool

  /// The URL path, such as `/validate-metallb-io-v1beta1-ipaddresspool`. Advisory webhooks use `/plan-…`.
  package var path: String {
    let group = resource.group.split(separator: ".").joined(separator: "-")
    let verb = isAdvisory ? "plan" : "validate"
    return "/\(verb)-\(group)-\(resource.version)-\(resource.kind.lowercased())"
  }

  /// The failure policy, unless the installation overrides it.
  ///
  /// Edits fail while the webhook server is unreachable, because an invalid edit removes a working object from the
  /// configuration at the next restart. Most creations succeed, because a new invalid object ranks last and affects no
  /// other object. A new Community or BFDProfile is the exception: it can make an older object valid, which then
  /// displaces a working object.
  ///
  /// Deletions succeed, because deleting the namespace stops the server first. Changes to the MetalLB resource also
  /// succeed, because the operator validates the resource again before acting on it.
  package var failurePolicy: WebhookFailurePolicy

  /// Whether the chart value `crds.validationFailurePolicy` overrides ``failurePolicy``.
  package var isFailurePolicyConfigurable: Bool {
    !operations.contains("DELETE") && ![MetalLB.resource, ConfigMap.resource].contains(resource)
  }

  /// The timeout, or nil for the API server's default. It is short for a webhook that can be skipped, because every
  /// request waits this long if a firewall drops the connection.
  package var timeoutSeconds: Int? { failurePolicy == .ignore ? 3 : nil }

  private init(
    _ name: String, _ resource: ResourceKind, _ operations: [String] = ["UPDATE"],
    _ failurePolicy: WebhookFailurePolicy = .fail, isAdvisory: Bool = false
  ) {
    self.name = "\(name).\(metalLBGroup)"
    self.resource = resource
    self.operations = operations
    self.failurePolicy = failurePolicy
    self.isAdvisory = isAdvisory
  }

  /// The webhook for creations of the same kind. It has the same path but a different failure policy.
  fileprivate var creation: Self {
    Self("\(resource.kind.lowercased())creationwebhook", resource, ["CREATE"], .ignore)
  }

  package static let bgpPeer = Self("bgppeersvalidationwebhook", BGPPeer.resource)
  package static let bfdProfile = Self(
    "bfdprofilevalidationwebhook", BFDProfile.resource, ["CREATE"])
  /// The webhook for BFDProfile deletions. It has the same path as ``bfdProfile`` but a different failure policy.
  package static let bfdProfileDeletion = Self(
    "bfdprofiledeletionwebhook", BFDProfile.resource, ["DELETE"], .ignore)
  package static let bgpAdvertisement = Self(
    "bgpadvertisementvalidationwebhook", BGPAdvertisement.resource)
  package static let community = Self(
    "communityvalidationwebhook", Community.resource, ["CREATE", "UPDATE"])
  package static let communityDeletion = Self(
    "communitydeletionwebhook", Community.resource, ["DELETE"], .ignore)
  package static let ipAddressPool = Self("ipaddresspoolvalidationwebhook", IPAddressPool.resource)
  package static let l2Advertisement = Self(
    "l2advertisementvalidationwebhook", L2Advertisement.resource)
  package static let metalLB = Self(
    "metallbvalidationwebhook", MetalLB.resource, ["CREATE", "UPDATE"], .ignore)
  package static let addressPool = Self("addresspoolvalidationwebhook", AddressPool.resource)
  /// The webhook for the legacy ConfigMap. See ``WebhookServerNames/singleObjectWebhook``.
  package static let configMap = Self(
    "configmapvalidationwebhook", ConfigMap.resource, ["CREATE", "UPDATE"], .ignore)

  package static let ipAddressPoolPlan = Self(
    "ipaddresspoolplanwebhook", IPAddressPool.resource, ["DELETE"], .ignore, isAdvisory: true)
  package static let l2AdvertisementPlan = Self(
    "l2advertisementplanwebhook", L2Advertisement.resource, ["DELETE"], .ignore, isAdvisory: true)
  package static let bgpAdvertisementPlan = Self(
    "bgpadvertisementplanwebhook", BGPAdvertisement.resource, ["DELETE"], .ignore, isAdvisory: true)
  package static let addressPoolPlan = Self(
    "addresspoolplanwebhook", AddressPool.resource, ["CREATE", "UPDATE", "DELETE"], .ignore,
    isAdvisory: true)
}

/// The names of a webhook server's objects: its registration, its Service and the Secret with its certificates.
package struct WebhookServerNames: Sendable, Hashable {
  /// The name of the `ValidatingWebhookConfiguration`.
  package var configuration: String
  /// The name of the Service. Its port 443 targets ``port`` on the Pods. The certificate is issued for
  /// `SERVICE.NAMESPACE.svc`.
  package var service: String
  /// The name of the certificate Secret. It is installed empty, and the server fills in `ca.crt`, `ca.key`, `tls.crt`
  /// and `tls.key`.
  package var secret: String
  package var webhooks: [ValidatingWebhookDescriptor]
  /// CRDs whose `spec.conversion.webhook` calls this server at ``conversionPath``.
  package var convertedCRDs: [String]
  /// A webhook that must be called for only one object of its kind. Neither a manifest for Kubernetes 1.26 nor an OLM
  /// bundle can express that. Manifests therefore register the webhook without rules, which the server adds if it can.
  package var singleObjectWebhook: ValidatingWebhookDescriptor?

  package static let port = 9443
  package static let conversionPath = "/convert"

  /// The object names for the controller's webhook server. The server runs in the controller process, except in
  /// operator-managed installations, where it runs separately.
  package static let controller = WebhookServerNames(
    configuration: "metallb-webhook-configuration", service: "metallb-webhook-service",
    secret: "metallb-webhook-cert",
    webhooks: [
      .bgpPeer, .bfdProfile, .bgpAdvertisement, .community, .ipAddressPool, .l2Advertisement,
      .bfdProfileDeletion, .ipAddressPoolPlan, .l2AdvertisementPlan, .bgpAdvertisementPlan,
      .addressPoolPlan, .bgpPeer.creation, .bgpAdvertisement.creation, .ipAddressPool.creation,
      .l2Advertisement.creation, .communityDeletion,
    ],
    convertedCRDs: ["bgppeers.metallb.io"], singleObjectWebhook: .configMap)

  package static let `operator` = WebhookServerNames(
    configuration: "metallb-operator-webhook-configuration",
    service: "metallb-operator-webhook-service", secret: "metallb-operator-webhook-server-cert",
    webhooks: [.metalLB, .addressPool, .addressPool.creation], convertedCRDs: [])

  /// The name of the operator-managed Deployment that runs the controller binary in webhook-only mode.
  package static let controllerDeployment = "metallb-operator-webhook-server"
}

extension ResourceKind {
  /// Returns the rule that calls a webhook for this kind. The API server converts other versions of the kind before it calls the
  /// webhook.
  ///
  /// The rule sets the default scope explicitly. Server-side apply treats the rule list as atomic, so omitting the
  /// scope would cause a field manager conflict.
  package func admissionRule(operations: [String]) -> JSONValue {
    [
      "apiGroups": [.string(group)],
      "apiVersions": [.string(version)],
      "operations": .strings(operations),
      "resources": [.string(plural)],
      "scope": "*",
    ]
  }
}
