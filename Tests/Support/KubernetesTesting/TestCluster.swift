internal import FoundationEssentials
internal import KubernetesAPI
package import KubernetesClient
internal import LabCluster
internal import TestEnvironment

#if canImport(Testing)
  internal import Testing
#endif

/// A Kubernetes API to test against, with a dedicated namespace for the test.
package struct TestCluster: Sendable {
  /// The type of cluster that a test runs against.
  package enum Kind: Sendable, Hashable {
    /// The cluster that `METALLB_TEST_KUBECONFIG` specifies. It may contain unrelated objects.
    case external
    /// A ``ControlPlane`` that this process started. There are no nodes.
    case local
  }

  package let kind: Kind
  /// An administrator's client configuration.
  package let configuration: ClientConfiguration
  /// An administrator's client.
  package let client: APIClient
  /// The same administrator's kubeconfig, for processes that need a file.
  package let kubeconfig: String
  /// A fresh namespace, which is deleted when the test ends.
  package let namespace: String
  /// The fault-injecting proxy route to the API server, or nil if the test connects directly.
  let faultProxyRoute: FaultProxy.Route?
  private let controlPlane: ControlPlane?

  /// Whether a test can have an exclusive cluster, which is not the case with an external cluster.
  package static var supportsExclusiveAccess: Bool {
    processEnvironment()["METALLB_TEST_KUBECONFIG", default: ""].isEmpty
  }

  /// Returns the kubeconfig of a user with a client certificate. Not available for external clusters.
  package func kubeconfig(ofUser user: String, group: String) throws -> String {
    guard let controlPlane else { throw ControlPlaneError(description: "the cluster is not ours") }
    return try controlPlane.pki.addAccount(uniqueName(user), user: user, group: group)
  }

  /// Returns `prefix` with a unique suffix, for naming cluster-scoped objects.
  package func uniqueName(_ prefix: String) -> String { Self.uniqueName(prefix) }

  static func uniqueName(_ prefix: String) -> String {
    "\(prefix)-\(String(UInt32.random(in: .min ... .max), radix: 36))"
  }
}

/// Runs `body` with the cluster that `METALLB_TEST_KUBECONFIG` specifies, or otherwise with a cluster that this process
/// starts. The test's namespace is deleted afterwards.
///
/// - Parameters:
///   - isExclusive: Whether the test changes cluster-wide state and therefore needs an exclusive cluster. Such a test
///     should be skipped if ``TestCluster/supportsExclusiveAccess`` is false.
///   - crds: The YAML documents of the CRDs that the cluster must have. If an exclusive test lists CRDs, the
///     cluster has no others.
package func withTestCluster<Result: Sendable>(
  isExclusive: Bool = false, crds: [String] = [], _ body: (TestCluster) async throws -> Result
) async throws -> Result {
  func installAndRun(_ cluster: TestCluster) async throws -> Result {
    for crd in crds { try await cluster.installCRDs(yaml: crd) }
    return try await body(cluster)
  }
  let environment = processEnvironment()
  if let path = environment["METALLB_TEST_KUBECONFIG"], !path.isEmpty {
    let kubeconfig = try String(contentsOf: URL(filePath: path), encoding: .utf8)
    return try await TestCluster.with(nil, kubeconfig, installAndRun)
  }
  #if canImport(Testing)
    if Test.current != nil, !TestEnvironment.allowsServers {
      try Test.cancel("\(TestEnvironment.skipReason)")
    }
  #endif
  let server = try await ControlPlanePool.shared.acquire()
  do {
    try await server.setCRDs(crds, removesOthers: isExclusive && !crds.isEmpty)
    let result = try await TestCluster.with(server.plane, server.plane.kubeconfig, body)
    await ControlPlanePool.shared.release(server)
    return result
  } catch {
    await ControlPlanePool.shared.release(server)
    throw error
  }
}

extension TestCluster {
  fileprivate static func with<Result: Sendable>(
    _ plane: ControlPlane?, _ kubeconfig: String,
    _ body: (TestCluster) async throws -> Result
  ) async throws -> Result {
    let configuration = try ClientConfiguration.kubeconfig(text: kubeconfig)
    let client = APIClient(configuration: configuration, userAgent: "metallb-tests")
    let name = uniqueName("test")
    // MetalLB's own namespace has the same Pod Security level.
    let labels = ["pod-security.kubernetes.io/enforce": "privileged"]
    _ = try await client.create(Namespace(metadata: ObjectMeta(name: name, labels: labels)))
    // Create the default ServiceAccount now, because Pods are rejected without it and its controller may lag behind the
    // test.
    _ = try? await client.create(
      ServiceAccount(metadata: ObjectMeta(name: "default", namespace: name)))
    let direct = TestCluster(
      kind: plane == nil ? .external : .local, configuration: configuration, client: client,
      kubeconfig: kubeconfig, namespace: name, faultProxyRoute: nil,
      controlPlane: plane)
    do {
      let result = try await body(isBehindProxy ? direct.behindProxy() : direct)
      try await direct.cleanUp()
      return result
    } catch {
      // Report the test's own error, not a cleanup error. Clean up even if the test was canceled.
      await Task { try? await direct.cleanUp() }.value
      throw error
    }
  }

  private func cleanUp() async throws {
    // Delete Services explicitly. This releases their cluster IPs and node ports, and the next test's controller does not
    // consider their addresses in use.
    try await client.deleteAll(Service.self, namespace: namespace)
    if kind == .external { try await client.delete(Namespace.self, namespace) }
  }

  /// Returns the same cluster accessed through a ``FaultProxy``, with an administrator that authenticates by token.
  private func behindProxy() async throws -> TestCluster {
    let everything = [
      PolicyRule(apiGroups: ["*"], resources: ["*"], verbs: ["*"]),
      PolicyRule(nonResourceURLs: ["*"], verbs: ["*"]),
    ]
    let token = try await createAccountToken("administrator", everything, in: nil)
    let route = try await FaultProxy.openRoute(to: configuration.server)
    let kubeconfig = """
      apiVersion: v1
      kind: Config
      clusters: [{name: proxy, cluster: {server: "\(route.url)"}}]
      users: [{name: administrator, user: {token: "\(token)"}}]
      contexts: [{name: proxy, context: {cluster: proxy, user: administrator}}]
      current-context: proxy

      """
    let configuration = try ClientConfiguration.kubeconfig(text: kubeconfig)
    return TestCluster(
      kind: kind, configuration: configuration,
      client: APIClient(configuration: configuration, userAgent: "metallb-tests"),
      kubeconfig: kubeconfig, namespace: namespace, faultProxyRoute: route,
      controlPlane: controlPlane)
  }
}
