import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import Testing

/// Checks the CRDs against a real API server.
@Suite struct CustomResourceDefinitionsTests {
  @Test func `The API server accepts every CRD`() async throws {
    try await withTestCluster(crds: CustomResourceDefinitions.yaml.map(\.text)) { cluster in
      let served = try await cluster.client.list(CustomResourceDefinitions.resource).items
        .compactMap { $0[path: ["status", "acceptedNames", "plural"]]?.stringValue }
      #expect(Set(served).isSuperset(of: CustomResourceDefinitions.yaml.map(\.plural)))
    }
  }

  @Test func `The field manager that applied a spec can apply an empty one`() async throws {
    try await withTestCluster(crds: CustomResourceDefinitions.yaml.map(\.text)) { cluster in
      let specs: [(ResourceKind, JSONValue)] = [
        (MetalLB.resource, ["logLevel": "debug"]),
        (L2Advertisement.resource, ["ipAddressPools": ["a"]]),
      ]
      for (kind, spec) in specs {
        for spec in [spec, [:]] {
          let object: JSONValue = [
            "apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind),
            "metadata": ["name": "metallb", "namespace": .string(cluster.namespace)], "spec": spec,
          ]
          let stored = try await cluster.client.apply(object, kind, fieldManager: "test")
          #expect(stored["spec"] == spec)
        }
      }
    }
  }
}
