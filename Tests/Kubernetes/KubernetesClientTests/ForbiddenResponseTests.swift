import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import TestEnvironment
import Testing

/// Tests which 403 responses of a real API server count as a missing permission.
@Suite(.timeLimit(.minutes(3))) struct ForbiddenResponseTests {
  /// The raw value is part of the API server's message.
  enum Cause: String, CaseIterable {
    case missingRule = "cannot create resource"
    case escalation = "attempting to grant"
    case limitRange = "maximum cpu usage"
    case quota = "quota: test"
    case podSecurity = "violates PodSecurity"
    case priorityClass = "no PriorityClass"
  }

  @Test(arguments: Cause.allCases)
  func `only a missing permission is an RBAC denial`(cause: Cause) async throws {
    try await withTestCluster { cluster in
      let namespace = "/api/v1/namespaces/\(cluster.namespace)"
      func creation(in path: String, _ field: String, _ value: JSONValue) -> APIRequest {
        var object: JSONValue = ["metadata": ["name": "test"]]
        object[field] = value
        return APIRequest(.post, path, json: object)
      }
      let rule = PolicyRule(apiGroups: ["*"], resources: ["pods", "roles"], verbs: ["create"])
      let account = try await cluster.createAccount("tenant", [rule], in: cluster.namespace)
      let container: JSONValue = [
        "name": "web", "image": "web", "resources": ["limits": ["cpu": "2"]],
      ]
      var pod: JSONValue = ["serviceAccountName": "tenant", "containers": [container]]
      var request = creation(in: "\(namespace)/pods", "spec", pod)
      switch cause {
      case .missingRule: request = creation(in: "\(namespace)/configmaps", "data", ["a": "b"])
      case .escalation:
        request = creation(
          in: Role.resource.path(namespace: cluster.namespace), "rules",
          [["apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]]])
      case .limitRange:
        let limit: JSONValue = ["type": "Container", "max": ["cpu": "1"]]
        try await cluster.client.send(
          creation(in: "\(namespace)/limitranges", "spec", ["limits": [limit]]))
      case .quota:
        let spec: JSONValue = ["hard": ["limits.memory": "1Gi"]]
        try await cluster.client.send(creation(in: "\(namespace)/resourcequotas", "spec", spec))
        try await cluster.client.send(
          APIRequest(
            .patch, "\(namespace)/resourcequotas/test/status", json: ["status": spec],
            contentType: "application/merge-patch+json"))
      case .podSecurity:
        let labels: JSONValue = ["pod-security.kubernetes.io/enforce": "restricted"]
        try await cluster.client.send(
          APIRequest(
            .patch, namespace, json: ["metadata": ["labels": labels]],
            contentType: "application/merge-patch+json"))
      case .priorityClass:
        pod["priorityClassName"] = "missing"
        request = creation(in: "\(namespace)/pods", "spec", pod)
      }
      request.addQueryItem("dryRun", "All")
      try await pollUntil("the API server forbids the request") { [request] in
        do {
          try await account.send(request)
          return false
        } catch let error as KubernetesError where error.isForbidden {
          #expect(error.message.contains(cause.rawValue))
          #expect(error.serverMessage.isPodSecurityDenial == (cause == .podSecurity))
          #expect(!error.serverMessage.isPolicyDenial)
          #expect(error.isRBACDenied == [.missingRule, .escalation].contains(cause))
          return true
        }
      }
    }
  }
}
