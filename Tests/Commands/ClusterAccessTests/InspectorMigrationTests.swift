import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import Testing

@testable import ChangePlanning
@testable import ClusterAccess
@testable import Reports

struct InspectorMigrationTests {
  @Test(.needsExclusiveCluster, .timeLimit(.minutes(2)))
  func `Stored fields that the CRDs would prune are reported`() async throws {
    let kind = L2Advertisement.resource
    let crds = try CustomResourceDefinitions.yaml.map { plural, text -> String in
      guard plural == kind.plural else { return text }
      var definition = try JSONValue(yaml: text)
      let schema: JSONValue = ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
      let version: JSONValue = [
        "name": "v1beta1", "served": true, "storage": true, "schema": ["openAPIV3Schema": schema],
      ]
      definition[path: ["spec", "versions"]] = .array([version])
      return try definition.yamlText()
    }
    try await withTestCluster(isExclusive: true, crds: crds) { cluster in
      let inspector = Inspector(client: cluster.client, metalLBNamespace: cluster.namespace)
      #expect(try await !inspector.migrationReport().hasDifferences)
      let object = try JSONValue(
        yaml: """
          apiVersion: metallb.io/v1beta1
          kind: L2Advertisement
          metadata: {name: office, namespace: \(cluster.namespace)}
          spec:
            future: {enabled: true}
            nodeSelectors: [{matchLabels: {rack: a}, weight: 3}]
          """)
      _ = try await cluster.client.create(object, kind)
      let report = try await inspector.migrationReport()
      #expect(report.hasDifferences)
      #expect(report.prunedFields.map(\.path) == ["spec.future", "spec.nodeSelectors[].weight"])
      #expect(report.text(.plain).description.contains("spec.future of L2Advertisement office"))
    }
  }
}
