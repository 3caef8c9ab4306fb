import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering
import WebhookServer

/// The cluster properties that are needed to render the workloads. They are read once at startup. The cluster's version
/// and TLS settings can change at runtime and are watched elsewhere.
struct ClusterInfo: Sendable, Hashable {
  var platform: Platform
  /// The Kubernetes version, or `nil` if it is unknown.
  var version: KubernetesVersion?
  var apiServerPorts: [Int]
  /// The owner for cluster-scoped objects, as determined when the operator started.
  var clusterOwner: OwnerReference?
  /// A reference to the operator's Deployment, which owns the objects that exist independently of a MetalLB resource.
  /// This is `nil` if the operator does not run as a Deployment.
  var operatorDeployment: OwnerReference?
  /// OpenShift's cluster-wide TLS settings, or `nil` if there are none or the platform is not OpenShift.
  var tls: OperatorEnvironment.TLSOptions?

  /// Reads the properties from the API server. If access to an optional property is forbidden, its default is used.
  /// - Throws: `KubernetesError` if the platform cannot be determined.
  static func read(
    _ client: APIClient, environment: OperatorEnvironment
  ) async throws -> ClusterInfo {
    let groups = try await client.getJSON("/apis")["groups"]?.arrayValue ?? []
    let platform = Platform(apiGroups: groups.compactMap { $0["name"]?.stringValue })
    return ClusterInfo(
      platform: platform, version: KubernetesVersion(try await client.getJSON("/version")),
      apiServerPorts: try await readAPIServerPorts(client, environment),
      clusterOwner: try await readClusterOwner(client, environment),
      operatorDeployment: try await readOperatorDeployment(client, environment),
      tls: platform == .openshift ? try await readTLSOptions(client) : nil)
  }

  private static func readTLSOptions(_ client: APIClient) async throws -> OperatorEnvironment
    .TLSOptions?
  {
    let profile: JSONValue? = try await readIfAccessible {
      try await client.get(TLSProfile.resource, TLSProfile.objectName)
    }
    return profile.map(TLSProfile.options)
  }

  /// Returns the API server's endpoint ports, which the controller's network policy must allow.
  private static func readAPIServerPorts(
    _ client: APIClient, _ environment: OperatorEnvironment
  ) async throws -> [Int] {
    let slice: EndpointSlice? = try await readIfAccessible {
      try await client.get(EndpointSlice.self, "kubernetes", namespace: "default")
    }
    return environment.apiServerPorts(discovered: (slice?.ports ?? []).compactMap(\.port))
  }

  /// Returns the owner of cluster-scoped objects.
  ///
  /// If the manifest includes the Namespace, the Namespace is the owner, because uninstalling deletes it.
  /// Uninstalling a Helm release or a manifest without a Namespace leaves the namespace in place. In that case, the
  /// owner is the operator's webhook configuration, which is also cluster-scoped.
  static func readClusterOwner(
    _ client: APIClient, _ environment: OperatorEnvironment
  ) async throws -> OwnerReference? {
    let target = InjectionTarget.validatingWebhooks(
      environment.nameAffixes(WebhookServerNames.operator.configuration))
    let registration: JSONValue? = try await readIfAccessible {
      try await client.get(target.resource, target.name)
    }
    let namespace: Namespace? = try await readIfAccessible {
      try await client.get(Namespace.self, environment.namespace)
    }
    let marker = Installation.namespaceMarkerLabel
    if let metadata = try registration?["metadata"]?.decode(ObjectMeta.self),
      metadata.labels["app.kubernetes.io/managed-by"] == "Helm"
        || namespace?.metadata.labels[marker.key] != marker.value
    {
      return OwnerReference(
        apiVersion: target.resource.apiVersion, kind: target.resource.kind, name: target.name,
        uid: metadata.uid ?? "")
    }
    return namespace?.ownerReference(controller: false, blockOwnerDeletion: false)
  }

  private static func readOperatorDeployment(
    _ client: APIClient, _ environment: OperatorEnvironment
  ) async throws -> OwnerReference? {
    // Both Deployments exist during an OLM upgrade. Prefer the bundle's Deployment, because OLM deletes the other one
    // afterward.
    for name in [
      OperatorDeployment.bundleDeploymentName, environment.nameAffixes(OperatorDeployment.name),
    ] {
      let deployment: Deployment? = try await readIfAccessible {
        try await client.get(Deployment.self, name, namespace: environment.namespace)
      }
      if let deployment {
        return deployment.ownerReference(controller: false, blockOwnerDeletion: false)
      }
    }
    return nil
  }

  /// Runs a request, and returns `nil` if the object is missing or access is forbidden.
  private static func readIfAccessible<Value>(
    _ body: () async throws -> Value
  ) async throws -> Value? {
    do {
      return try await body()
    } catch let error as KubernetesError where error.isNotFound || error.isForbidden {
      return nil
    }
  }
}
