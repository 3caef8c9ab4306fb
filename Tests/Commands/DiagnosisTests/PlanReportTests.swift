import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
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
