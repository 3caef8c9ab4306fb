import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@Suite struct FormerConfigurationsTests {
  private static let (ipv4, ipv6) = ("203.0.113.0/29", "2001:db8::/125")

  /// Returns a configuration in which an advertisement selects the pools `a` and `b`.
  private func configuration(_ pools: [String: [String]]) -> ValidatedConfiguration {
    var sources = ConfigurationSources(
      ipAddressPools: pools.map {
        IPAddressPool(
          metadata: ObjectMeta(name: $0.key, namespace: "ns"), spec: .init(addresses: $0.value))
      })
    var spec = L2Advertisement.Spec()
    spec.ipAddressPools = ["a", "b"]
    sources.l2Advertisements = [
      L2Advertisement(metadata: ObjectMeta(name: "l2", namespace: "ns"), spec: spec)
    ]
    var assembler = ConfigurationAssembler()
    return assembler.assemble(sources).configuration
  }

  @Test(
    arguments: [
      ([:], true), (["a": [ipv4]], true), (["a": [ipv4], "b": [ipv6]], true),
      (["unadvertised": [ipv4, ipv6]], true), (["b": [ipv4, ipv6]], false),
      (["a": ["203.0.113.0/30", ipv6]], false),
    ] as [([String: [String]], Bool)])
  func `An address that a change leaves unannounced keeps its configuration for a while`(
    pools: [String: [String]], keepsOld: Bool
  ) throws {
    let (old, new) = (configuration(["a": [Self.ipv4, Self.ipv6]]), configuration(pools))
    let addresses = ["203.0.113.1", "2001:db8::1"].compactMap { IPAddress($0) }
    var former = FormerConfigurations()
    let now = ContinuousClock.now
    let scheduled = former.update(from: old, to: new, now: now)
    let expiry = try #require(scheduled)
    #expect(expiry - now > ValidatedConfiguration.gracePeriod)
    #expect(former.configuration(for: addresses, current: new) == (keepsOld ? old : new))
    let next = former.update(from: new, to: new, now: expiry)
    #expect(next == nil && former.configuration(for: addresses, current: new) == new)
  }
}
