package import KubernetesAPI
package import KubernetesClient
internal import KubernetesYAML
internal import TestEnvironment

/// The error thrown when a test's service account has no token.
package struct MissingTokenError: Error {}

extension TestCluster {
  /// Returns a client for a new service account, once its RBAC permissions are in effect.
  ///
  /// - Parameter roleNamespace: The namespace in which the RBAC rules apply, or nil for the whole cluster.
  package func createAccount(
    _ name: String, _ rules: [PolicyRule], in roleNamespace: String? = nil
  ) async throws -> APIClient {
    var limited = configuration
    limited.credentials = .token(
      .init(try await createAccountToken(name, rules, in: roleNamespace)))
    return APIClient(configuration: limited, userAgent: "metallb-\(name)")
  }

  /// Returns a kubeconfig for a new service account, for processes that need a file.
  ///
  /// - Parameter roleNamespace: The namespace in which the RBAC rules apply.
  package func kubeconfig(
    of name: String, _ rules: [PolicyRule], in roleNamespace: String
  ) async throws -> String {
    var config = try JSONValue(yaml: kubeconfig)
    let token = try await createAccountToken(name, rules, in: roleNamespace)
    config["users"] = .array(
      (config["users"]?.arrayValue ?? []).map { user in
        ["name": user["name"] ?? "", "user": ["token": .string(token)]]
      })
    return try config.yamlText()
  }

  func createAccountToken(
    _ name: String, _ rules: [PolicyRule], in roleNamespace: String?
  ) async throws -> String {
    _ = try await client.create(
      ServiceAccount(metadata: ObjectMeta(name: name, namespace: namespace)))
    let role = uniqueName(name)
    let subjects = [Subject(kind: "ServiceAccount", name: name, namespace: namespace)]
    if let roleNamespace {
      let metadata = ObjectMeta(name: role, namespace: roleNamespace)
      _ = try await client.create(Role(metadata: metadata, rules: rules))
      _ = try await client.create(
        RoleBinding(
          metadata: metadata, roleRef: RoleReference(kind: "Role", name: role), subjects: subjects))
    } else {
      _ = try await client.create(ClusterRole(metadata: ObjectMeta(name: role), rules: rules))
      _ = try await client.create(
        ClusterRoleBinding(
          metadata: ObjectMeta(name: role), roleRef: RoleReference(kind: "ClusterRole", name: role),
          subjects: subjects))
    }
    let path = ServiceAccount.resource.path(
      namespace: namespace, name: name, subresource: "token")
    let response = try await client.send(
      APIRequest(
        .post, path,
        json: [
          "apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": .object([:]),
        ]))
    guard let token = response[path: ["status", "token"]]?.stringValue else {
      throw MissingTokenError()
    }
    try await waitForRBAC()
    return token
  }

  /// Waits until the API server's authorizer uses all roles and bindings that have been stored so far.
  ///
  /// The authorizer has one cache for each RBAC kind, and each cache receives changes in order. Once a new role and a
  /// new binding of each scope are in effect, all earlier roles and bindings are in effect too.
  package func waitForRBAC() async throws {
    let (clusterUser, namespaceUser) = (uniqueName("rbac-probe"), uniqueName("rbac-probe"))
    let rules = [PolicyRule(apiGroups: [""], resources: ["configmaps"], verbs: ["get"])]
    try await waitUntilEffective(ClusterRole(metadata: ObjectMeta(name: clusterUser), rules: rules))
    try await waitUntilEffective(
      Role(metadata: ObjectMeta(name: namespaceUser, namespace: namespace), rules: rules))
  }

  /// Temporarily grants a role to the user of the same name, and waits until that user may read ConfigMaps.
  private func waitUntilEffective<R: KubernetesResource>(_ role: R) async throws {
    let name = role.metadata.name
    let storedRole = try await client.create(role)
    let binding = try await client.create(
      Binding<R>(
        metadata: role.metadata, roleRef: RoleReference(kind: R.resource.kind, name: name),
        subjects: [Subject(kind: "User", name: name)]))
    let review: JSONValue = [
      "apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview",
      "spec": [
        "user": .string(name),
        "resourceAttributes": [
          "namespace": .string(namespace), "resource": "configmaps", "verb": "get",
        ],
      ],
    ]
    let request = APIRequest(
      .post, "/apis/authorization.k8s.io/v1/subjectaccessreviews", json: review)
    try await pollUntil("\(R.resource.kind) \(name) takes effect") {
      try await client.send(request)[path: ["status", "allowed"]] == .bool(true)
    }
    try await client.delete(binding)
    try await client.delete(storedRole)
  }
}

extension [PolicyRule] {
  /// The Service-related rules of Kubernetes' built-in `view` role.
  package static let viewServices = [
    PolicyRule(
      apiGroups: [""], resources: ["services", "pods", "events"], verbs: ["get", "list", "watch"]),
    PolicyRule(
      apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"],
      verbs: ["get", "list", "watch"]),
  ]
}
