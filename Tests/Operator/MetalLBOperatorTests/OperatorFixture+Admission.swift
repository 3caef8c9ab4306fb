import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import OperatorRendering
import OperatorTesting
import TestEnvironment

extension OperatorFixture {
  /// Returns a client with the operator's RBAC permissions, as defined in the manifest for the cluster's platform.
  /// Unlike an administrator, this client is subject to Pod Security and OwnerReferencesPermissionEnforcement.
  func operatorClient() async throws -> APIClient {
    let groups = try await client.getJSON("/apis")["groups"]?.arrayValue ?? []
    let objects = try OperatorManifest(
      platform: Platform(apiGroups: groups.compactMap { $0["name"]?.stringValue }),
      namespace: namespace, image: ImageReference(TestImages.own)
    ).objects()
    func rules(_ roles: ResourceKind, _ bindings: ResourceKind) throws -> [PolicyRule] {
      let names = objects.filter { binding in
        let subjects = binding.value["subjects"]?.arrayValue ?? []
        return binding.resource == bindings
          && subjects.contains { $0["name"]?.stringValue == ServiceAccountName.operator }
      }.compactMap { $0.value[path: ["roleRef", "name"]]?.stringValue }
      return try objects.filter { $0.resource == roles && names.contains($0.name.name) }
        .flatMap { try $0.value["rules"]?.decode([PolicyRule].self) ?? [] }
    }
    let name = cluster.uniqueName("operator")
    let metadata = ObjectMeta(name: name, namespace: namespace)
    _ = try await client.create(
      Role(metadata: metadata, rules: rules(Role.resource, RoleBinding.resource)))
    _ = try await client.create(
      RoleBinding(
        metadata: metadata, roleRef: RoleReference(kind: "Role", name: name),
        subjects: [Subject(kind: "ServiceAccount", name: name, namespace: namespace)]))
    let account = try await cluster.createAccount(
      name, rules(ClusterRole.resource, ClusterRoleBinding.resource))
    try await pollUntil("the operator has its permissions") { [namespace] in
      do {
        _ = try await account.get(Namespace.self, namespace)
        _ = try await account.list(Node.self)
        return true
      } catch let error as KubernetesError where error.isForbidden {
        return false
      }
    }
    return account
  }

  /// Sets the namespace's Pod Security level. With `nil`, the API server's default applies, which is `restricted`.
  func enforcePodSecurity(_ level: String?) async throws {
    let value = level.map(JSONValue.string) ?? .null
    _ = try await client.patch(
      Namespace.resource, namespace,
      .merge(["metadata": ["labels": ["pod-security.kubernetes.io/enforce": value]]]))
    var pod = Self.minimalPod
    pod.hostNetwork = true
    try await waitForAdmission(admits: level == "privileged", pod)
  }

  /// Creates a container LimitRange with the given limits, and waits until it rejects a CPU request of 100m.
  func createCPULimitRange(_ limits: JSONValue) async throws {
    var item = limits
    item["type"] = "Container"
    _ = try await client.create(
      [
        "apiVersion": "v1", "kind": "LimitRange",
        "metadata": ["name": "cpu", "namespace": .string(namespace)],
        "spec": ["limits": .array([item])],
      ], ResourceKind(version: "v1", kind: "LimitRange", plural: "limitranges"))
    var pod = Self.minimalPod
    pod.containers?[0].resources = ["requests": ["cpu": "100m"]]
    try await waitForAdmission(admits: false, pod)
  }

  /// Creates the admission policy `no-net-admin` for `pods` or `daemonsets`, and waits until it rejects the speakers.
  func denyNetAdmin(in resource: String, of speakers: DaemonSet) async throws {
    let pod = resource == "pods" ? "object.spec" : "object.spec.template.spec"
    let specs: [(ResourceKind, String)] = [
      (
        NodeFailure.policy,
        """
        matchConstraints:
          resourceRules:
          - {apiGroups: ["*"], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [\(resource)]}
        matchConditions:
        - {name: creation, expression: "request.operation == 'CREATE' || request.kind.kind != 'Pod'"}
        validations:
        - expression: "\(pod).containers.all(c, !('NET_ADMIN' in c.?securityContext.?capabilities.?add.orValue([])))"
        """
      ),
      (NodeFailure.policyBinding, "{policyName: no-net-admin, validationActions: [Deny]}"),
    ]
    for (kind, spec) in specs {
      let object: JSONValue = [
        "apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind),
        "metadata": ["name": "no-net-admin"], "spec": try JSONValue(yaml: spec),
      ]
      _ = try await client.create(object, kind)
    }
    let template = speakers.spec?.template.spec ?? PodSpec()
    let metadata = ObjectMeta(name: "dry-run", namespace: namespace)
    try await pollUntil("admission has the new policy") {
      do {
        let options = WriteOptions(dryRun: true)
        _ = try await client.create(Pod(metadata: metadata, spec: template), options: options)
        _ = try await client.create(
          DaemonSet(metadata: metadata, spec: speakers.spec), options: options)
        return false
      } catch let error as KubernetesError where error.serverMessage.isPolicyDenial {
        return true
      }
    }
  }

  /// Creates a Pod as a dry run, using `account` as the client. Returns the API server's error, or `nil` if the Pod is
  /// admitted.
  func admissionError(_ pod: PodSpec, as account: APIClient) async throws -> KubernetesError? {
    do {
      _ = try await account.create(
        Pod(metadata: ObjectMeta(name: "dry-run", namespace: namespace), spec: pod),
        options: WriteOptions(dryRun: true))
      return nil
    } catch let error as KubernetesError {
      return error
    }
  }

  /// Writes the status of a two-node DaemonSet that has `created` ready Pods, of which `updated` use the current
  /// template.
  func reportPods(of name: String, created: Int, updated: Int) async throws {
    let daemonSet = try await eventuallyExists(DaemonSet.self, name)
    try await patchStatus(
      DaemonSet.self, name,
      [
        "observedGeneration": .integer(daemonSet.metadata.generation ?? 0),
        "desiredNumberScheduled": 2, "currentNumberScheduled": .integer(Int64(created)),
        "numberReady": .integer(Int64(created)), "updatedNumberScheduled": .integer(Int64(updated)),
        "numberMisscheduled": 0,
      ])
  }

  private static var minimalPod: PodSpec {
    var pod = PodSpec()
    pod.containers = [Container(name: "main", image: TestImages.own)]
    return pod
  }

  private func waitForAdmission(admits: Bool, _ pod: PodSpec) async throws {
    let account = try await operatorClient()
    try await pollUntil("admission has the new settings") {
      try await (admissionError(pod, as: account) == nil) == admits
    }
  }
}
