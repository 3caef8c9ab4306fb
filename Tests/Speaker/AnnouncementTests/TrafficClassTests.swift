import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct TrafficClassTests {
  private func trafficClass(_ text: String, isLocal: Bool = false, interfaces: [String] = []) throws
    -> TrafficClass
  {
    let metadata = SpeakerMetadata(interfaces: [.ethernet("10.0.0.1"), .ethernet("10.0.1.1")])
    let cluster = ClusterView(nodes: ["a": NodeState()], metadata: ["a": metadata])
    var advertisement = ConfiguredL2Advertisement.everywhere
    advertisement.interfaces = .init(interfaces)
    let pool = ConfiguredPool(
      name: "pool", source: .testObject,
      ranges: ["10.0.0.0/8", "2001:db8::/64"].compactMap { AddressRange($0) },
      l2Advertisements: [advertisement])
    let address = try #require(IPAddress(text))
    let service = try EligibleService(
      ServiceInfo(key: ServiceInfo.web.key, addresses: [address], hasLocalTrafficPolicy: isLocal),
      loadBalancerClass: nil, configuration: ValidatedConfiguration(pools: [pool]))
    return TrafficClass(of: address, service, cluster)
  }

  @Test func `Each traffic policy, family and network has its own class`() throws {
    let classes = try [
      trafficClass("10.0.0.200"), trafficClass("10.0.0.200", isLocal: true),
      trafficClass("10.0.1.200"), trafficClass("10.9.0.1"), trafficClass("2001:db8::1"),
      trafficClass("10.9.0.1", interfaces: ["vlan9"]),
    ]
    #expect(Set(classes).count == classes.count)
    #expect(try trafficClass("10.0.0.201") == classes[0])
  }
}
