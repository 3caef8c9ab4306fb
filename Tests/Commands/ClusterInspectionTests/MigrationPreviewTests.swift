import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
import Testing

@testable import ChangePlanning
@testable import ClusterAccess
@testable import Reports

struct MigrationPreviewTests {
  private func takeover(deployments: [JSONValue] = [], daemonSets: [JSONValue] = []) throws
    -> WorkloadTakeover
  {
    var spec = MetalLB.Spec()
    spec.bgpBackend = "frr-k8s"
    return try MigrationPreview(
      metalLB: MetalLB(
        metadata: ObjectMeta(name: "metallb", namespace: ShopCluster.namespace), spec: spec),
      platform: .kubernetes, deployments: deployments, daemonSets: daemonSets,
      excludedInterfaces: nil
    ).takeover
  }

  @Test(arguments: [
    ("frr:10.6.2", 0), ("frr-k8s:v0.0.27", 0), ("frr:9.1.0", 0), ("frr:99.0.0", 1),
    ("frr-k8s:v9.0.0", 1),
  ])
  func `An image that is newer than the default is reported`(image: String, count: Int) throws {
    var daemonSet = ShopCluster.speakerDaemonSet(
      Container(name: "main", image: "example.org/\(image)"), ready: 1, of: 1)
    daemonSet.metadata.name = "frr-k8s-daemon"
    #expect(try takeover(daemonSets: [daemonSet.jsonValue()]).lostSettings.count == count)
  }

  @Test func `The suggested resource adds no speakers to an installation without speakers`() throws
  {
    var controller = ShopCluster.deployment("controller", Container(name: "controller", image: "a"))
    controller.spec?.template.metadata.labels = ["app": "metallb", "component": "controller"]
    let spec = try takeover(deployments: [controller.jsonValue()]).suggestedSpec
    #expect(spec.extensions?.speakers == .disabled)
  }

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
