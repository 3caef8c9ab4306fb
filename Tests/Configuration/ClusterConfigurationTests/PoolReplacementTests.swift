import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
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
    pool.spec.extensions = replaces.map { IPAddressPool.Extensions(replaces: [$0]) }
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

  @Test(arguments: [Int64(1), 3])
  func `A pool takes only the shared addresses over, whatever its age`(created: Int64) {
    let assessment = assess(
      pool("old", created: 2),
      pool("part", created: created, replaces: "old", range: "192.0.2.4/30"),
      advertising: ["old"])
    let pools = assessment.configuration.pools
    #expect(assessment.isValid && pools.map(\.l2Advertisements.count) == [1, 1])
    #expect(
      pools.map { $0.ranges.map(\.description) } == [
        ["192.0.2.0-192.0.2.3", "192.0.2.8-192.0.2.15"], ["192.0.2.4-192.0.2.7"],
      ])
  }

  @Test func `The larger pool wins if two pools name each other`() {
    let assessment = assess(
      pool("main", created: 1, replaces: "high"),
      pool("high", created: 2, replaces: "main", range: "192.0.2.8/29"))
    #expect(assessment.isValid && assessment.configuration.pools.map(\.name) == ["main"])
  }

  @Test func `Two pools that replace the same pool must not overlap each other`() {
    let assessment = assess(
      pool("old", created: 1), pool("b", created: 2, replaces: "old"),
      pool("a", created: 3, replaces: "old"))
    #expect(assessment.configuration.pools.map(\.name) == ["b"])
    #expect(assessment.problems.map(\.object.reference.name) == ["a"])
  }

  @Test func `One pool wins in a cycle of replacements, and gets all names`() {
    let assessment = assess(
      pool("a", created: 1, replaces: "c"), pool("b", created: 2, replaces: "a"),
      pool("c", created: 3, replaces: "b"))
    #expect(
      assessment.isValid && assessment.configuration.pools.map(\.formerNames) == [["b", "c"]])
  }

  @Test(arguments: [Int64(1), 3], ["old", "older"])
  func `Nothing is inherited from or through a pool that shares no address`(
    created: Int64, name: String
  ) {
    let assessment = assess(
      pool("new", created: 2, replaces: "old"),
      pool("old", created: created, replaces: "older", range: "198.51.100.0/28"),
      advertising: [name])
    #expect(assessment.configuration.pools.map(\.l2Advertisements.count) == [0, 1])
  }

  @Test(arguments: [["old"], ["new"], ["old", "new"], []])
  func `An advertisement that applies only through replaces has a warning`(names: [String]) {
    let warnings = assess(pool("new", created: 2, replaces: "old"), advertising: names).warnings
    #expect(warnings.map(\.reason) == (names == ["old"] ? [.inheritedAdvertisement] : []))
  }

  @Test func `Nothing is inherited from an invalid pool`() {
    let assessment = assess(
      pool("new", created: 1, replaces: "old"), pool("old", created: 2, range: "invalid"),
      advertising: ["old"])
    #expect(assessment.configuration.pools.map(\.l2Advertisements.count) == [0])
  }

  @Test func `A new pool that takes an inherited advertisement away causes a warning`() {
    let before = ConfigurationSources(
      ipAddressPools: [pool("new", created: 1, replaces: "old")],
      l2Advertisements: [advertisement("l2") { $0.ipAddressPools = ["old"] }])
    let old = pool("old", created: 2, range: "198.51.100.0/28")
    var after = before
    after.upsert(old, in: \.ipAddressPools)
    let admission = ConfigurationAdmission(
      before: before, after: after, object: .init(old), isNew: true)
    #expect(admission.warnings.contains { $0.contains("/new: no advertisement selects") })
  }
}
