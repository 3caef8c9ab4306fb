import ClusterConfiguration
import KubernetesAPI
import Testing

@testable import MetalLBAPI

@Suite struct PoolReplacementTests {
  private func pool(
    _ name: String, created: Int64, replaces: String? = nil, range: String = "192.0.2.0/28"
  )
    -> IPAddressPool
  {
    var pool = IPAddressPool(
      metadata: ObjectMeta(
        name: name, namespace: "metallb-system", creationTimestamp: Timestamp(seconds: created)),
      spec: IPAddressPool.Spec(addresses: [range]))
    pool.spec.extensions = replaces.map { IPAddressPool.Extensions(replaces: $0) }
    return pool
  }

  private func assess(_ pools: IPAddressPool..., advertising names: [String]? = nil)
    -> ConfigurationAssessment
  {
    var sources = ConfigurationSources(ipAddressPools: pools)
    var advertisement = L2Advertisement(
      metadata: ObjectMeta(name: "l2", namespace: "metallb-system"), spec: .init())
    advertisement.spec?.ipAddressPools = names
    sources.l2Advertisements = [advertisement]
    var assembler = ConfigurationAssembler()
    return assembler.assemble(sources)
  }

  @Test(arguments: [["old"], ["new"], ["old", "new"]])
  func `The new pool is advertised under either name while both exist`(names: [String]) {
    let assessment = assess(
      pool("old", created: 1), pool("new", created: 2, replaces: "old"), advertising: names)
    #expect(assessment.isValid && assessment.configuration.pools.map(\.name) == ["new"])
    #expect(assessment.configuration.pools.first?.l2Advertisements.count == 1)
    #expect(
      assessment.warnings.filter { $0.reason == .poolReplaced }.map(\.object.reference.name) == [
        "old"
      ])
  }

  @Test func `An overlapping pool is denied with a hint unless it sets replaces`() {
    let before = ConfigurationSources(ipAddressPools: [pool("old", created: 1)])
    for replaces in ["old", nil] {
      let new = pool("new", created: 2, replaces: replaces)
      var after = before
      after.upsert(new, in: \.ipAddressPools)
      let denial = ConfigurationAdmission(
        before: before, after: after, object: .init(new), isNew: true
      ).denial
      #expect(denial?.contains("spec.extensions.replaces") == (replaces == nil ? true : nil))
    }
  }

  @Test func `An invalid pool replaces nothing`() {
    let assessment = assess(
      pool("old", created: 1), pool("new", created: 2, replaces: "old", range: "typo"))
    #expect(assessment.configuration.pools.map(\.name) == ["old"])
  }

  @Test func `The newest pool wins in a chain or a cycle of replacements`() {
    let assessment = assess(
      pool("a", created: 1, replaces: "c"), pool("b", created: 2, replaces: "a"),
      pool("c", created: 3, replaces: "b"))
    #expect(
      assessment.isValid && assessment.configuration.pools.map(\.formerNames) == [["a", "b"]])
  }
}
