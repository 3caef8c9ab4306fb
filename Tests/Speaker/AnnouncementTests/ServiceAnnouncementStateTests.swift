import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@Suite struct ServiceAnnouncementStateTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")

  private func announcementState(
    _ addresses: [String] = ["192.168.1.240"],
    endpoints: UsableEndpoints = UsableEndpoints(hasAny: true, nodes: ["node1"]),
    advertisements: [ConfiguredL2Advertisement] = [.everywhere],
    node: NodeState = NodeState(), isLoadBalancer: Bool = true
  ) -> ServiceAnnouncementState? {
    let info = ServiceInfo(
      key: Self.web, isLoadBalancer: isLoadBalancer,
      addresses: addresses.compactMap { IPAddress($0) })
    let pool = ConfiguredPool(
      name: "gold", source: .testObject, ranges: ["192.168.1.0/24"].compactMap { AddressRange($0) },
      l2Advertisements: advertisements)
    let snapshot = ServiceSnapshot(
      Self.web, info, endpoints: endpoints, configuration: ValidatedConfiguration(pools: [pool]))
    let cluster = ClusterView(nodes: ["node1": node], members: ["node1"])
    var cache = ElectionCache()
    return snapshot.announcementState(
      reason: UnannouncedReason(snapshot, cluster: cluster, cache: &cache))
  }

  @Test func `Only Services that the speaker handles have an announcement state`() {
    #expect(announcementState() == .announced)
    #expect(announcementState([]) == .waiting)
    #expect(announcementState(endpoints: .none) == .idle)
    #expect(announcementState(advertisements: []) == .unannounced)
    #expect(
      announcementState(node: NodeState(labels: [NodeState.exclusionLabel: ""])) == .unannounced)
    #expect(announcementState(["10.9.9.9"]) == .unannounced)
    #expect(announcementState(isLoadBalancer: false) == nil)
  }
}
