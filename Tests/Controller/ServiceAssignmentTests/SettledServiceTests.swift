import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ServiceAssignment

struct SettledServiceTests {
  @Test func `A pool change reaches only the Services that it may affect`() {
    let range = ["10.0.0.0-10.0.0.2"]
    let original = pool("a", range)
    let rows: [(pools: [IPAddressPool], affected: Int)] = [
      ([original], 0),
      ([pool("a", ["10.0.0.0-10.0.0.3"])], 0),
      ([original, pool("b", ["10.0.1.0/24"])], 0),
      ([pool("a", range, autoAssign: false)], 0),
      ([pool("a", ["10.0.0.0/31"])], 1),
      ([pool("a", range, avoidBuggyIPs: true)], 1),
      ([pool("a", range, allocation: .init(namespaces: ["other"]))], 3),
      ([pool("renamed", range)], 3),
      ([], 3),
    ]
    for row in rows {
      var convergence = ClockedConvergence(original)
      // The fourth Service is pending, so every change reaches it.
      let services = (0..<4).map { convergence.settle(service("s\($0)")).service }
      convergence.configure(row.pools)
      let unsettled = services.filter { !convergence.base.isSettled(ServiceKey($0.namespacedName)) }
      #expect(unsettled.count == row.affected + 1, "\(row.pools)")

      var assembler = ConfigurationAssembler()
      let before = assembler.assemble(ConfigurationSources(ipAddressPools: [original]))
      let after = assembler.assemble(ConfigurationSources(ipAddressPools: row.pools))
      let mayDisrupt = AssignmentPlan.mayDisrupt(services, before: before, after: after)
      #expect(mayDisrupt == (row.affected > 0), "\(row.pools)")
      #expect(
        mayDisrupt || !AssignmentPlan(services: services, before: before, after: after).isDisruptive
      )
    }
  }
}
