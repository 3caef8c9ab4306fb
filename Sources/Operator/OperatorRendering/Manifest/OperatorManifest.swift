package import KubernetesAPI
import KubernetesYAML
package import MetalLBAPI

/// The objects that an administrator applies once: the operator, its CRDs, and the service accounts and roles of all
/// components. The generated output is in `bundle/`.
///
/// The operator creates none of these objects, so it does not need permission to grant arbitrary RBAC permissions.
package struct OperatorManifest: Sendable {
  /// The tool that applies the objects.
  package enum Packaging: Sendable, Hashable {
    /// `kubectl`, which applies a single file that contains all objects.
    case manifest
    /// The Operator Lifecycle Manager, which creates the webhooks' certificates and registrations.
    case lifecycleManager
  }

  package var platform: Platform
  package var namespace: String
  package var packaging = Packaging.manifest
  /// The image for the operator, the controller and the speakers.
  package var image: ImageReference
  /// The architectures for which the image was built.
  package var architectures = Architecture.allCases
  /// Image overrides for individual components.
  package var imageOverrides = ImageOverrides()
  /// The replica count for both the operator and the webhook server. Only one operator replica is the leader.
  package var replicas = 1
  /// Whether the manifest contains the Namespace. Deleting such a manifest deletes everything in the namespace.
  package var createsNamespace = true
  /// The spec of the MetalLB resource. Its scheduling settings and resource requirements for the controller also
  /// apply to the operator and the webhook server.
  package var metalLBSpec = MetalLB.Spec()
  /// Whether the operator and the webhook server have no default resource requests, so that those of a LimitRange apply.
  package var omitsDefaultRequests = false
  /// Whether the operator and the webhook server have no fixed user and group, even in the manifest for Kubernetes.
  package var omitsUserIDs = false
  /// The API server ports to allow in the network policies of the operator and the webhook server.
  ///
  /// If empty, all TCP ports are allowed. Allowing only the Service's port is not enough: a network plugin may match
  /// on the API server's endpoint port, which is unknown until the operator runs.
  package var apiServerPorts: [Int] = []

  package struct ImageOverrides: Sendable, Hashable {
    package var controller: ImageReference?
    package var speaker: ImageReference?
    package var frr: ImageReference?
    package var frrK8s: ImageReference?

    package init() {}
  }

  package init(
    platform: Platform, namespace: String = defaultNamespace, image: ImageReference
  ) {
    self.platform = platform
    self.namespace = namespace
    self.image = image
  }

  package static let defaultNamespace = "metallb-system"

  /// The name of a locally built image. Because its tag is not `latest`, kubelets use the copy on the node instead of
  /// pulling the image from a registry.
  package static let defaultImage = "localhost/metallb:v\(ProductVersion.current)"

  /// Returns all objects except the CRDs, in an order that works with `kubectl apply`.
  package func objects() throws -> [RenderedObject] {
    let accounts = try [
      ServiceAccountName.operator, ComponentName.controller, ComponentName.speaker,
      ServiceAccountName.frrK8s,
      ServiceAccountName.metricsReader, ServiceAccountName.webhookServer,
    ].map {
      try RenderedObject(ServiceAccount(metadata: ObjectMeta(name: $0, namespace: namespace)))
    }
    var policies = [
      ("metallb-operator", OperatorDeployment.podLabels),
      ("metallb-webhook-service", WebhookServerDeployment.labels),
    ].map { name, pods in
      NetworkPolicies.policy(
        name, namespace: namespace, podSelector: pods,
        egress: [.apiServer(apiServerPorts), .dns(platform)],
        ingressPorts: ["webhook", "metricshttps"])
    }
    policies.append(NetworkPolicies.toolsPolicy(namespace: namespace))
    var retained = namespaceObject
    retained.metadata.annotations = ChartConventions.retentionAnnotations
    let namespaces = createsNamespace ? [try RenderedObject(retained)] : []
    return try namespaces + accounts
      + Roles(platform: platform, namespace: namespace).objects()
      + policies.map { try RenderedObject($0) } + WebhookRegistrations.render(self)
      + [
        RenderedObject(WebhookServerDeployment.render(self)),
        RenderedObject(OperatorDeployment.render(self)),
      ]
  }

  /// The image of each component.
  package var images: OperatorEnvironment.Images {
    OperatorEnvironment.Images(
      controller: imageOverrides.controller ?? image, speaker: imageOverrides.speaker ?? image,
      frr: imageOverrides.frr, frrK8s: imageOverrides.frrK8s)
  }

  /// The operator's environment variables whose values are known at rendering time.
  package var operatorVariables: [String: String] {
    var variables = [
      "OPERATOR_NAMESPACE": namespace,
      "CONTROLLER_IMAGE": images.controller.description,
      "SPEAKER_IMAGE": images.speaker.description,
      "IMAGE_ARCHITECTURES": architectures.map(\.rawValue).joined(separator: ","),
    ]
    variables["FRR_IMAGE"] = images.frr?.description
    variables["FRRK8S_IMAGE"] = images.frrK8s?.description
    return variables.merging(platformVariables) { $1 }
  }

  /// The platform-specific environment variables. OpenShift needs different ports, because its nodes already use some
  /// of the defaults. Its ServiceMonitors are optional, because MicroShift has no Prometheus Operator.
  private var platformVariables: [String: String] {
    switch platform {
    case .kubernetes: return ["FRRK8S_EXTERNAL_NAMESPACE": "frr-k8s-system"]
    case .openshift:
      return [
        "FRRK8S_EXTERNAL_NAMESPACE": "openshift-frr-k8s", "METRICS_PORT": "29150",
        "FRR_METRICS_PORT": "29151", "MEMBER_LIST_BIND_PORT": "9122",
        "OPERAND_LIVENESS_PORT": "7472", "DEPLOY_SERVICEMONITORS": "auto",
      ]
    }
  }

  /// Every image that the installation may run, each with a descriptive name.
  package var namedImages: [(name: String, image: String)] {
    [
      ("metallb", image.description), ("controller", images.controller.description),
      ("speaker", images.speaker.description), ("frr", images.effectiveFRRImage),
      ("frr-k8s", images.effectiveFRRK8sImage),
    ]
  }

  /// The flags that disable certificate rotation under OLM, which mounts its own certificates at the webhook servers'
  /// default path.
  var certificateArguments: [String] {
    switch packaging {
    case .manifest: []
    case .lifecycleManager: ["--disable-cert-rotation"]
    }
  }

  /// Returns the complete manifest as YAML for `kubectl apply -f`. The Namespace comes first, followed by the CRDs and
  /// the remaining objects.
  package func manifest() throws -> String {
    var objects = try self.objects()
    objects.insert(contentsOf: try customResourceDefinitions(), at: createsNamespace ? 1 : 0)
    return try objects.map { "---\n\(try $0.value.yamlText())" }.joined()
  }

  /// Returns the CRDs of the manifest.
  package func customResourceDefinitions() throws -> [RenderedObject] {
    try CustomResourceDefinitions.packaged(namespace: namespace)
      .flatMap { try JSONValue.objects(manifest: $0.text) }
      .map(ChartConventions.retained)
      .map { RenderedObject(resource: CustomResourceDefinitions.resource, value: $0) }
  }

  /// The label that marks a Namespace as part of a manifest, as in upstream's operator manifest.
  package static let namespaceMarkerLabel = (key: "control-plane", value: "controller-manager")

  /// The Namespace. Speakers need host networking and raw sockets, which only the `privileged` Pod Security level
  /// allows.
  package var namespaceObject: Namespace {
    var labels = [Self.namespaceMarkerLabel.key: Self.namespaceMarkerLabel.value]
    for mode in ["enforce", "audit", "warn"] {
      labels["pod-security.kubernetes.io/\(mode)"] = "privileged"
    }
    if platform == .openshift {
      labels["security.openshift.io/scc.podSecurityLabelSync"] = "false"
    }
    return Namespace(
      metadata: ObjectMeta(name: namespace, labels: labels))
  }
}
