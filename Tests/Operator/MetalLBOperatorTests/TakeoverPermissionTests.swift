import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
import Subprocess
import Testing

/// Tests that the Pods of a previous installation keep their permissions until the operator has replaced them.
@Suite(.serialized, .timeLimit(.minutes(10)), .needsExclusiveCluster) struct TakeoverPermissionTests
{
  /// The manifests of earlier releases, and upstream's manifests in `METALLB_UPSTREAM_MANIFESTS`.
  private static var manifests: [String] {
    let releases = URL(filePath: #filePath).appending(path: "../../../Cluster/install/releases")
      .standardized.path
    let directories = [releases, ProcessInfo.processInfo.environment["METALLB_UPSTREAM_MANIFESTS"]]
      .compactMap(\.self)
    return directories.flatMap { directory in
      ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).sorted()
        .filter { $0.contains(".yaml") && !$0.hasPrefix("crd-") }.map { "\(directory)/\($0)" }
    }
  }

  /// Returns a SubjectAccessReview spec for each permission that the documents grant to the workloads' accounts.
  private static func permissions(in documents: [JSONValue], namespace: String) throws -> Set<
    JSONValue
  > {
    var found: Set<JSONValue> = []
    for binding in documents where binding["roleRef"] != nil {
      let role = documents.first {
        $0["kind"] == binding["roleRef"]?["kind"]
          && $0["metadata"]?["name"] == binding["roleRef"]?["name"]
      }
      let accounts = (binding["subjects"]?.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
        .filter(
          [ComponentName.controller, ComponentName.speaker, ServiceAccountName.frrK8s].contains)
      for rule in try role?["rules"]?.decode([PolicyRule].self) ?? [] {
        for resource in rule.resources ?? [] {
          let parts = resource.split(separator: "/").map(String.init) + [""]
          for verb in rule.verbs {
            let attributes: JSONValue = [
              "namespace": .string(binding["kind"] == "RoleBinding" ? namespace : ""),
              "group": .string(rule.apiGroups?.first ?? ""), "resource": .string(parts[0]),
              "subresource": .string(parts[1]), "name": .string(rule.resourceNames?.first ?? ""),
              "verb": .string(verb),
            ]
            for account in accounts {
              found.insert([
                "user": .string("system:serviceaccount:\(namespace):\(account)"),
                "resourceAttributes": attributes,
              ])
            }
          }
        }
      }
    }
    return found
  }

  private func allowed(_ permissions: Set<JSONValue>, _ fixture: OperatorFixture) async throws
    -> Set<JSONValue>
  {
    try await fixture.cluster.waitForRBAC()
    var allowed: Set<JSONValue> = []
    for spec in permissions {
      let review: JSONValue = [
        "apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec,
      ]
      let response = try await fixture.client.send(
        APIRequest(.post, "/apis/authorization.k8s.io/v1/subjectaccessreviews", json: review))
      if response[path: ["status", "allowed"]] == true { allowed.insert(spec) }
    }
    return allowed
  }

  @Test(arguments: manifests)
  func `Old Pods keep their permissions until the takeover ends, and no longer`(path: String)
    async throws
  {
    let text = try await Subprocess.run(
      .name("gzip"), arguments: ["-dcf", path], output: .string(limit: 1 << 23)
    ).standardOutput
    try await withOperatorFixture(isExclusive: true) { fixture in
      let (client, namespace) = (fixture.client, fixture.namespace)
      let documents = try JSONValue.documents(
        yaml: text.replacing("namespace: metallb-system", with: "namespace: \(namespace)"))
      let permissions = try Self.permissions(in: documents, namespace: namespace)
      try #require(!permissions.isEmpty)
      let shipped = ShippedInstallationTests()
      try await shipped.install(.kubernetes, fixture)
      let own = try await allowed(permissions, fixture)

      let kinds = [
        Role.resource, RoleBinding.resource, ClusterRole.resource, ClusterRoleBinding.resource,
        ConfigMap.resource, Secret.resource, Service.resource, Deployment.resource,
        DaemonSet.resource,
        FRRK8sWebhook.resource,
      ]
      for var document in documents {
        let name = document.namespacedName.name
        guard let kind = kinds.first(where: { .string($0.kind) == document["kind"] }),
          // Skip the webhooks that no server handles in this test, and the operator, which ours replaces immediately.
          kind != FRRK8sWebhook.resource || name == ObjectName.frrK8sWebhookConfiguration,
          kind != Deployment.resource || !name.hasPrefix("metallb-operator")
        else { continue }
        if !kind.isNamespaced { document[path: ["metadata", "namespace"]] = nil }
        document[path: ["metadata", "creationTimestamp"]] = nil
        _ = try await client.apply(document, kind, fieldManager: "kubectl", force: true)
      }
      try await shipped.install(.kubernetes, fixture)

      let account = try await shipped.client(forAccount: ServiceAccountName.operator, fixture)
      try await fixture.withOperator(as: account) {
        try await fixture.forceTakeover()
        try await fixture.eventuallyCondition("Progressing", "True")
        try await fixture.eventuallyCondition("Degraded", "False")
        #expect(permissions.subtracting(try await allowed(permissions, fixture)) == [])

        let speaker = try await fixture.eventuallyExists(DaemonSet.self, ComponentName.speaker)
        if BGPBackend(speaker: speaker) == .frrK8s { try await fixture.reportFRRK8sReady() }
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        // Upstream's frr-k8s Pods run until the user deletes them together with their roles.
        var remaining = permissions.subtracting(own).filter {
          $0["user"]?.stringValue?.hasSuffix(ServiceAccountName.frrK8s) == false
        }
        // Poll, because there is no event when the authorizer notices that a binding was deleted.
        for _ in 0..<30 where !remaining.isEmpty {
          try await Task.sleep(for: .milliseconds(200))
          remaining = try await allowed(remaining, fixture)
        }
        #expect(remaining == [])
      }
    }
  }
}
