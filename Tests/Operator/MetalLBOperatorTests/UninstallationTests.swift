import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import OperatorRendering
import Testing

/// Checks that the operator's Lease and TLS settings are garbage-collected with its Deployment. The operator cannot
/// delete them itself, because uninstalling removes its permissions first.
@Suite(.serialized, .timeLimit(.minutes(3))) struct UninstallationTests {
  @Test func `The Lease and the TLS settings are deleted with the operator`() async throws {
    try await withOperatorFixture { fixture in
      let template: JSONValue = [
        "metadata": ["labels": ["a": "b"]],
        "spec": ["containers": [["name": "manager", "image": "example.org/metallb:1"]]],
      ]
      let deployment = try await fixture.client.create(
        [
          "apiVersion": "apps/v1", "kind": "Deployment",
          "metadata": [
            "name": .string(OperatorDeployment.name), "namespace": .string(fixture.namespace),
          ],
          "spec": [
            "replicas": 0, "selector": ["matchLabels": ["a": "b"]], "template": template,
          ],
        ], Deployment.resource)
      let uid = deployment[path: ["metadata", "uid"]]?.stringValue
      // Simulate a Lease that an older operator version created without an owner reference.
      _ = try await fixture.client.create(
        Lease(
          metadata: ObjectMeta(
            name: "metallb.io.metallboperator", namespace: fixture.namespace), spec: .init()))
      try await fixture.withOperator(usesLeaderElection: true) {
        let settings = try await fixture.eventuallyExists(ConfigMap.self, "metallb-tls-config")
        #expect(settings.metadata.ownerReferences.map(\.uid) == [uid])
        let lease = try await fixture.eventuallyExists(Lease.self, "metallb.io.metallboperator")
        #expect(lease.metadata.ownerReferences.map(\.uid) == [uid])
      }
      try await fixture.client.delete(
        Deployment.self, OperatorDeployment.name, namespace: fixture.namespace)
      try await fixture.cluster.eventually(Lease.self, "metallb.io.metallboperator") { $0 == nil }
      try await fixture.cluster.eventually(ConfigMap.self, "metallb-tls-config") { $0 == nil }
    }
  }
}
