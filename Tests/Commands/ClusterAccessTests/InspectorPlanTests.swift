import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import LabCluster
import MetalLBAPI
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterAccess
@testable import ClusterModel
@testable import Reports

struct InspectorPlanTests {
  /// Runs `body` with a cluster that has one advertised pool, and one Service with an address from it.
  private func withCluster(_ body: (TestCluster) async throws -> Void) async throws {
    try await withTestCluster(crds: CustomResourceDefinitions.yaml.map(\.text)) { cluster in
      let pool = IPAddressPool(
        metadata: ObjectMeta(name: "gold", namespace: cluster.namespace),
        spec: .init(addresses: ["10.0.0.0/24"]))
      _ = try await cluster.client.create(pool)
      _ = try await cluster.client.create(
        L2Advertisement(metadata: ObjectMeta(name: "all", namespace: cluster.namespace)))
      // A unique class excludes the Services of other tests.
      var settings = MetalLB.Spec()
      settings.loadBalancerClass = "test.metallb.io/\(cluster.namespace)"
      _ = try await cluster.client.create(
        MetalLB(
          metadata: ObjectMeta(name: MetalLB.singletonName, namespace: cluster.namespace),
          spec: settings))
      var spec = Service.Spec(type: "LoadBalancer")
      spec.ports = [Service.Port(port: 80)]
      spec.loadBalancerClass = settings.loadBalancerClass
      var service = try await cluster.client.create(
        Service(metadata: ObjectMeta(name: "web", namespace: cluster.namespace), spec: spec))
      service.status = Service.Status(
        loadBalancer: .init(ingress: [Service.LoadBalancerIngress(ip: "10.0.0.7")]))
      _ = try await cluster.client.updateStatus(service)
      try await body(cluster)
    }
  }

  private func report(
    _ changes: [ConfigurationChange], _ cluster: TestCluster
  ) async throws -> PlanReport {
    var objects: [JSONValue] = []
    var deletions: [DeletionArgument] = []
    for change in changes {
      if case .put(let object) = change { objects.append(object) }
      if case .delete(let kind, let name) = change {
        deletions.append(try #require(DeletionArgument("\(kind)/\(name)")))
      }
    }
    return try await Inspector(client: cluster.client, metalLBNamespace: cluster.namespace)
      .plan(applying: objects, deleting: deletions)
  }

  private func poolChange(addresses: String) throws -> ConfigurationChange {
    .put(
      try JSONValue(
        yaml: """
          apiVersion: metallb.io/v1beta1
          kind: IPAddressPool
          metadata: {name: gold}
          spec: {addresses: [\(addresses)]}
          """))
  }

  private func metalLBChange(spec: String, name: String = "metallb") throws -> ConfigurationChange {
    .put(
      try JSONValue(
        yaml: """
          apiVersion: metallb.io/v1beta1
          kind: MetalLB
          metadata: {name: \(name)}
          spec: {\(spec)}
          """))
  }

  @Test func `The ConfigMap can be deleted once all of its entries are migrated`() async throws {
    try await withCluster { cluster in
      var configMap = ConfigMap(
        metadata: ObjectMeta(name: "config", namespace: cluster.namespace),
        data: [
          "config": """
          address-pools:
          - {name: gold, protocol: layer2, addresses: [10.0.0.0-10.0.0.255]}
          - {name: silver, protocol: layer2, addresses: [10.0.1.0/24]}
          """
        ])
      configMap = try await cluster.client.create(configMap)
      let deletion = ConfigurationChange.delete(kind: "configmap", name: "config")
      let early = try await report([deletion], cluster)
      #expect(early.isDisruptive)
      #expect(early.plan.changes.isEmpty)
      #expect(early.problems.count == 1)
      #expect(early.problems.first?.contains("pool \"silver\"") == true)
      #expect(early.problems.first?.contains("gold") == false)
      let silver = try JSONValue(
        yaml: """
          apiVersion: metallb.io/v1beta1
          kind: IPAddressPool
          metadata: {name: silver}
          spec: {addresses: [10.0.1.0/24]}
          """)
      let late = try await report([.put(silver), deletion], cluster)
      #expect(!late.isDisruptive)
      #expect(late.plan.changes.isEmpty && late.warnings.isEmpty)
    }
  }

  @Test(.faultInjection) func `Only changed objects need a dry run`() async throws {
    try await withCluster { cluster in
      try cluster.inject(.status(500), ["ipaddresspools"], verbs: ["create", "patch"])
      let unchanged = try await report([try poolChange(addresses: "10.0.0.0/24")], cluster)
      #expect(unchanged.isVerified && unchanged.workCounts == (0, 0, 0))
      let changed = try await report([try poolChange(addresses: "10.0.0.0/23")], cluster)
      #expect(!changed.isDisruptive && changed.unverified.count == 1)
    }
  }

  @Test func `Manifests and deletions are planned against a live cluster`() async throws {
    try await withCluster { cluster in
      let moved = try await report([try poolChange(addresses: "10.1.0.0/24")], cluster)
      #expect(moved.isDisruptive)
      #expect(moved.text(.plain).description.contains("web"))
      #expect(moved.text(.plain).description.contains("10.0.0.7"))
      let change = moved.json["changes"]?[0]
      #expect(change?["change"] == "Changes")
      #expect(change?["after"] == ["10.1.0.0"])

      let grown = try await report([try poolChange(addresses: "10.0.0.0/23")], cluster)
      #expect(!grown.isDisruptive)
      #expect(grown.plan.changes.isEmpty && grown.warnings.isEmpty)
      try expectGolden(grown.text(.plain).description, "plan-no-change.txt")

      let error = await #expect(throws: ConfigurationChangeError.self) {
        try await report([try metalLBChange(spec: "", name: "other")], cluster)
      }
      #expect(error == .wrongName("other"))

      let deleted = try await report([.delete(kind: "ipaddresspool", name: "gold")], cluster)
      #expect(deleted.json["changes"]?[0]?["change"] == "NotAnnounced")
      #expect(deleted.json["changes"]?[0]?["poolsAfter"] == [])

      let silent = try await report([.delete(kind: "l2advertisements", name: "all")], cluster)
      #expect(silent.json["changes"]?[0]?["change"] == "NotAnnounced")
      #expect(silent.warnings.count == 1)

      // The class in the MetalLB object determines which Services are served. The same class changes nothing.
      let other = try await report(
        [try metalLBChange(spec: "loadBalancerClass: example.org/other")], cluster)
      #expect(other.json["changes"]?[0]?["change"] == "NotAnnounced")
      #expect(other.text(.plain, isWide: true).description.contains("NEW POOL"))
      #expect(other.text(.plain, isWide: true).description.contains("gold"))
      #expect(!other.text(.plain).description.contains("gold"))
      let same = "loadBalancerClass: test.metallb.io/\(cluster.namespace)"
      let nonDisruptive = try await report(
        [try metalLBChange(spec: "\(same), logLevel: debug")], cluster)
      #expect(!nonDisruptive.isDisruptive)
      #expect(nonDisruptive.text(.plain).description == grown.text(.plain).description)

      let bad = try await report([try poolChange(addresses: "nonsense")], cluster)
      #expect(bad.problems.count == 1)
      #expect(bad.isDisruptive)
      #expect(bad.plan.changes == [])
    }
  }
}
