import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// The main object of the bundle, which describes the operator, its requirements and how to install it
/// (`operators.coreos.com/v1alpha1 ClusterServiceVersion`).
struct ClusterServiceVersion {
  let installation: OperatorManifest

  static let packageName = "metallb-operator"

  static var name: String { "\(packageName).v\(ProductVersion.current)" }

  /// The versions that can upgrade directly to this version. The range covers earlier versions of both this operator
  /// and upstream's operator. It also covers upstream builds with OpenShift version numbers, such as
  /// `4.18.0-202502260503`.
  static let skipRange = "<\(ProductVersion.current) || >=4.8.0 <6.0.0"

  func render() throws -> JSONValue {
    [
      "apiVersion": "operators.coreos.com/v1alpha1",
      "kind": "ClusterServiceVersion",
      "metadata": [
        "name": .string(Self.name),
        // Operator Lifecycle Manager (OLM) replaces this placeholder with the installation's namespace.
        "namespace": "placeholder",
        "labels": .strings(architectureLabels),
        "annotations": .strings(try annotations()),
      ],
      "spec": [
        "displayName": "MetalLB Operator",
        "description": .string(Self.description),
        "version": .string(ProductVersion.current),
        "minKubeVersion": "1.26.0",
        "maturity": "stable",
        "provider": ["name": .string(Project.name), "url": .string(Project.url)],
        "keywords": ["metallb", "loadbalancer", "bgp", "arp", "bare-metal"],
        "links": [["name": "Source code and documentation", "url": .string(Project.url)]],
        "icon": [["base64data": .string(Self.icon), "mediatype": "image/svg+xml"]],
        // OLM supports conversion webhooks only in the AllNamespaces mode.
        "installModes": [
          ["type": "OwnNamespace", "supported": false],
          ["type": "SingleNamespace", "supported": false],
          ["type": "MultiNamespace", "supported": false],
          ["type": "AllNamespaces", "supported": true],
        ],
        "customresourcedefinitions": [
          "owned": .array(try ownedCRDs().flatMap(\.versionEntries))
        ],
        "install": ["strategy": "deployment", "spec": try installStrategy()],
        "webhookdefinitions": .array(webhookDefinitions()),
        "relatedImages": .array(relatedImages),
      ],
    ]
  }

  private func ownedCRDs() throws -> [OwnedCRD] {
    try OwnedCRD.all(namespace: installation.namespace)
  }

  private func annotations() throws -> [String: String] {
    let internalKinds = try ownedCRDs().filter { !$0.isUserFacing }.map(\.name)
    let namespace = installation.namespace
    return [
      "alm-examples": BundleExamples.all.prettyPrinted(),
      "capabilities": "Full Lifecycle",
      "categories": "Networking",
      "certified": "false",
      "containerImage": installation.image.description,
      "description": "A load balancer for bare-metal Kubernetes clusters.",
      "support": "Community",
      "olm.skipRange": Self.skipRange,
      "features.operators.openshift.io/cnf": "false",
      "features.operators.openshift.io/cni": "false",
      "features.operators.openshift.io/csi": "false",
      // OpenShift defines this feature as all related images by digest. The FRR images have only tags.
      "features.operators.openshift.io/disconnected": "false",
      "features.operators.openshift.io/fips-compliant": "false",
      "features.operators.openshift.io/proxy-aware": "false",
      "features.operators.openshift.io/tls-profiles": "true",
      "features.operators.openshift.io/token-auth-aws": "false",
      "features.operators.openshift.io/token-auth-azure": "false",
      "features.operators.openshift.io/token-auth-gcp": "false",
      "operatorframework.io/suggested-namespace": namespace,
      "operatorframework.io/suggested-namespace-template": try installation.namespaceObject
        .jsonValue().jsonText,
      "operators.operatorframework.io/internal-objects": JSONValue.strings(internalKinds).jsonText,
    ]
  }

  private var architectureLabels: [String: String] {
    installation.architectures.reduce(into: ["operatorframework.io/os.linux": "supported"]) {
      $0["operatorframework.io/arch.\($1.rawValue)"] = "supported"
    }
  }

  private func installStrategy() throws -> JSONValue {
    let objects = try installation.objects()
    let permissions = BundlePermissions(objects, namespace: installation.namespace)
    return [
      "clusterPermissions": .array(permissions.clusterPermissions),
      "deployments": .array(
        objects.filter { $0.resource == Deployment.resource }.map { deployment in
          [
            "name": .string(deployment.name.name),
            "label": deployment.value[path: ["metadata", "labels"]] ?? [:],
            "spec": deployment.value["spec"] ?? [:],
          ]
        }),
    ]
  }

  private func webhookDefinitions() -> [JSONValue] {
    let servers = [
      (WebhookServerNames.operator, OperatorDeployment.bundleDeploymentName),
      (.controller, WebhookServerNames.controllerDeployment),
    ]
    return servers.flatMap { names, deployment in
      names.webhooks.map { webhook in
        var definition = Self.webhookDefinition(
          name: webhook.name, path: webhook.path, deployment: deployment)
        definition["type"] = "ValidatingAdmissionWebhook"
        definition["failurePolicy"] = .string(webhook.failurePolicy.rawValue)
        definition["timeoutSeconds"] = webhook.timeoutSeconds.map { .integer(Int64($0)) }
        definition["rules"] = [
          webhook.resource.admissionRule(operations: webhook.operations)
        ]
        return definition
      }
        + names.convertedCRDs.map { converted in
          let path = WebhookServerNames.conversionPath
          var definition = Self.webhookDefinition(
            name: "c\(converted)", path: path, deployment: deployment)
          definition["type"] = "ConversionWebhook"
          definition["conversionCRDs"] = [.string(converted)]
          return definition
        }
    }
  }

  private static func webhookDefinition(
    name: String, path: String, deployment: String
  ) -> JSONValue {
    [
      "generateName": .string(name),
      "deploymentName": .string(deployment),
      "containerPort": 443,
      "targetPort": .integer(Int64(WebhookServerNames.port)),
      "webhookPath": .string(path),
      "admissionReviewVersions": ["v1"],
      "sideEffects": "None",
    ]
  }

  /// All images that the operator may run, so that a disconnected cluster can mirror them.
  private var relatedImages: [JSONValue] {
    var seen: Set<String> = []
    return installation.namedImages.filter { seen.insert($0.image).inserted }
      .map { ["name": .string($0.name), "image": .string($0.image)] }
  }

  private static let description = """
    MetalLB implements Services of type LoadBalancer on bare-metal clusters. It assigns each \
    Service an IP address from the pools that you configure, and announces the address with ARP \
    and NDP (layer 2) or with BGP.

    To deploy MetalLB, create a `MetalLB` resource named `metallb` in the operator's namespace. \
    Then create an `IPAddressPool`, and an `L2Advertisement` or a `BGPAdvertisement` that \
    announces it. The older `AddressPool` resource is also supported.

    The `PlatformSupported` condition of the `MetalLB` resource reports whether MetalLB can \
    work on this cluster. MetalLB is incompatible with IP failover (keepalived), so remove IP \
    failover before you install MetalLB.

    This operator requires Kubernetes 1.26 or later and, because it includes NetworkPolicies, \
    Operator Lifecycle Manager (OLM) v0.32 or later. On OpenShift 4.13 to 4.19, it requires a \
    patch release from September 2025 or later.

    This is an independent implementation of MetalLB. The upstream MetalLB project does not \
    maintain or support it.
    """

  /// The logo as a Base64-encoded SVG image, which shows nodes connected in a star.
  private static let icon = """
    PHN2ZyB4bWxucz0iaHR0cDovL3d3dy53My5vcmcvMjAwMC9zdmciIHZpZXdCb3g9IjAgMCA2NCA2NCI+PGcgc3Ryb2tlPSIjMzI2Y2U1IiBz\
    dHJva2Utd2lkdGg9IjQiIGZpbGw9IiMzMjZjZTUiPjxwYXRoIGQ9Ik0zMiAzMkwxMiAxNk0zMiAzMkw1MiAxNk0zMiAzMkwxMiA1Mk0zMiAz\
    Mkw1MiA1MiIvPjxjaXJjbGUgY3g9IjMyIiBjeT0iMzIiIHI9IjgiLz48Y2lyY2xlIGN4PSIxMiIgY3k9IjE2IiByPSI0Ii8+PGNpcmNsZSBj\
    eD0iNTIiIGN5PSIxNiIgcj0iNCIvPjxjaXJjbGUgY3g9IjEyIiBjeT0iNTIiIHI9IjQiLz48Y2lyY2xlIGN4PSI1MiIgY3k9IjUyIiByPSI0\
    Ii8+PC9nPjwvc3ZnPg==
    """
}
