import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterModel
@testable import Reports

struct PlanReportTests {
  @Test func `The output for a changed pool and a deleted pool matches the golden files`() throws {
    let shop = ShopCluster()
    let state = ClusterState(shop.snapshot, services: [shop.service])
    func text(_ change: ConfigurationChange) throws -> String {
      try PlanReport([change], to: state).text(.plain).description
    }
    let pool: JSONValue = [
      "kind": "IPAddressPool", "metadata": ["name": "gold"],
      "spec": ["addresses": ["198.51.100.0/28"]],
    ]
    try expectGolden(text(.put(pool)), "plan.txt")
    try expectGolden(text(.delete(kind: "ipaddresspool", name: "gold")), "plan-delete.txt")
  }

  /// `kustomize build` prints a whole installation, with the empty status that controller-gen writes.
  @Test func `A manifest may contain unrelated objects`() throws {
    let objects = try JSONValue.objects(
      manifest: """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: controller}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: metallb-excludel2}
        data: {excludel2.yaml: "announcedInterfacesToExclude: []"}
        ---
        apiVersion: metallb.io/v1beta1
        kind: IPAddressPool
        metadata: {name: gold}
        spec: {addresses: [10.0.0.0/24]}
        status: {}
        ---
        apiVersion: v1
        kind: List
        items:
        - {apiVersion: metallb.io/v1beta1, kind: L2Advertisement, metadata: {name: all}, status: {}}
        - {apiVersion: v1, kind: Service, metadata: {name: web}, status: {loadBalancer: {}}}
        - {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: x}}
        """)
    let changes = try ConfigurationChange.changes(objects: objects)
    var sources = ConfigurationSources()
    for change in changes { try sources.apply(change, namespace: "m") }
    #expect(changes.count == 2)
    #expect(sources.ipAddressPools.map(\.spec.addresses) == [["10.0.0.0/24"]])
    #expect(sources.l2Advertisements.count == 1)
  }

  @Test(arguments: [
    (
      "{apiVersion: metallb.io/v1beta1, kind: IPAdressPool, metadata: {name: a}}",
      ConfigurationChangeError.unknownKind("IPAdressPool").description
    ),
    (
      "{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: a}, spec: {addresses: x}}",
      "IPAddressPool a: spec.addresses: "
    ),
    ("{metadata: {name: a}}", ConfigurationChangeError.missingKind.description),
  ])
  func `An error in a manifest names the field`(manifest: String, message: String) throws {
    var sources = ConfigurationSources()
    let error = #expect(throws: ConfigurationChangeError.self) {
      for change in try ConfigurationChange.changes(objects: JSONValue.objects(manifest: manifest))
      {
        try sources.apply(change, namespace: "m")
      }
    }
    #expect(error?.description.hasPrefix(message) == true)
  }

  @Test func `Changes that cannot be planned are rejected`() throws {
    var sources = ConfigurationSources()
    func error(_ change: ConfigurationChange) -> ConfigurationChangeError? {
      do {
        try sources.apply(change, namespace: "m")
        return nil
      } catch {
        return error
      }
    }
    #expect(error(.put(["kind": "Pod"])) == .unknownKind("Pod"))
    #expect(error(.put([:])) == .missingKind)
    #expect(error(.delete(kind: "pod", name: "a")) == .unknownKind("pod"))
    #expect(
      error(.delete(kind: "community", name: "a")) == .notFound(kind: "community", name: "a"))
    #expect(
      error(
        .put([
          "kind": "Community", "metadata": ["name": "a", "namespace": "n"],
        ])) == .wrongNamespace(kind: "Community", name: "a", namespace: "n"))
    #expect(
      error(.put(["kind": "Community", "metadata": ["name": "a"]])) == nil)
    #expect(sources.communities.map(\.metadata.namespace) == ["m"])
  }

  @Test func `Columns are aligned and rows have no trailing spaces`() {
    var table = TextTable(header: ["A", "LONG", "C"])
    table.add(["value", "x", ""])
    #expect(table.text(.plain).description == "A      LONG  C\nvalue  x\n")
  }
}
