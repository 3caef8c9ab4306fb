import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@Suite struct ServicePresenceTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")

  private func presence(
    _ addresses: [String] = ["192.168.1.240"],
    endpoints: UsableEndpoints = UsableEndpoints(exist: true, nodes: ["node1"]),
    advertisements: [ConfiguredL2Advertisement] = [.everywhere],
    node: NodeFacts = NodeFacts(), isLoadBalancer: Bool = true
  ) -> ServicePresence? {
    let facts = ServiceFacts(
      key: Self.web, isLoadBalancer: isLoadBalancer,
      addresses: addresses.compactMap { IPAddress($0) })
    let pool = ConfiguredPool(
      name: "gold", source: .object, ranges: ["192.168.1.0/24"].compactMap { AddressRange($0) },
      l2Advertisements: advertisements)
    let situation = ServiceSituation(
      Self.web, facts, endpoints: endpoints, configuration: ValidatedConfiguration(pools: [pool]))
    let cluster = ClusterView(nodes: ["node1": node], members: ["node1"])
    var memory = ElectionMemory()
    return situation.presence(
      with: AnnouncementObstacle(situation, cluster: cluster, memory: &memory))
  }

  @Test func `Every handled Service has one state and other Services have none`() {
    #expect(presence() == .announced)
    #expect(presence([]) == .waiting)
    #expect(presence(endpoints: .none) == .idle)
    #expect(presence(advertisements: []) == .unannounced)
    #expect(presence(node: NodeFacts(labels: [NodeFacts.exclusionLabel: ""])) == .unannounced)
    #expect(presence(["10.9.9.9"]) == .unannounced)
    #expect(presence(isLoadBalancer: false) == nil)
  }
}
