import KubernetesAPI
import LegacyConfiguration
import Testing

@testable import ClusterConfiguration
@testable import MetalLBAPI

struct PrecedenceTests {
  /// Adds an object to the sources with the given creation time in seconds and the given mark.
  typealias Creation = @Sendable (inout ConfigurationSources, Int64, String?) -> ConfigurationObject

  struct Conflict: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var loser: Creation
    var winner: Creation
  }

  private static func create<R: KubernetesResource>(
    _ object: R, _ list: any WritableKeyPath<ConfigurationSources, [R]> & Sendable
  ) -> Creation {
    { sources, seconds, mark in
      var object = object
      object.metadata.creationTimestamp = Timestamp(seconds: seconds)
      object.metadata.annotations[LostConflictMark.annotation] = mark
      sources.upsert(object, in: list)
      return ConfigurationObject(object)
    }
  }

  private static func ipAddressPool(_ name: String) -> Creation {
    create(pool(name, ["10.0.0.0/24"]), \.ipAddressPools)
  }

  private static func addressPool(_ name: String) -> Creation {
    create(
      AddressPool(
        metadata: ObjectMeta(name: name, namespace: testNamespace),
        spec: .init(protocol: "layer2", addresses: ["10.0.0.0/24"])), \.addressPools)
  }

  static let conflicts = [
    Conflict(
      testDescription: "IPAddressPools", loser: ipAddressPool("a"), winner: ipAddressPool("b")),
    Conflict(testDescription: "AddressPools", loser: addressPool("a"), winner: addressPool("b")),
    Conflict(
      testDescription: "an AddressPool loses", loser: addressPool("a"), winner: ipAddressPool("b")),
    Conflict(
      testDescription: "an AddressPool wins", loser: ipAddressPool("a"), winner: addressPool("b")),
    Conflict(
      testDescription: "BGPAdvertisements",
      loser: create(bgpAdvertisement("a") { $0.localPref = 1 }, \.bgpAdvertisements),
      winner: create(bgpAdvertisement("b") { $0.localPref = 2 }, \.bgpAdvertisements)),
    Conflict(
      testDescription: "BGPPeers", loser: create(peer("a"), \.knownPeers),
      winner: create(peer("b"), \.knownPeers)),
    Conflict(
      testDescription: "Communities", loser: create(community("a", ["gold": "1:1"]), \.communities),
      winner: create(community("b", ["gold": "2:2"]), \.communities)),
  ]

  @Test(arguments: conflicts)
  func `A marked object that is restored first loses its conflict again`(conflict: Conflict) throws
  {
    var before = ConfigurationSources(
      ipAddressPools: [pool("other", ["10.1.0.0/24"])], bgpPeers: [], nodes: [[:]])
    var original = before
    let kind = try #require(conflict.winner(&original, 1, nil).reference.kind)
    let marked = conflict.loser(&original, 2, "\(kind)/b")
    let error = try #require(assess(original).problems.first { $0.object == marked }?.error)
    #expect(error.conflictsWith == ["\(kind)/b"])

    let loser = conflict.loser(&before, 1, "\(kind)/b")
    var after = before
    let winner = conflict.winner(&after, 60, nil)
    #expect(
      ConfigurationAdmission(before: before, after: after, object: winner, isNew: true).denial
        == nil)
    #expect(assess(after).problems.map(\.object) == [loser])
    let rendered = AddressPoolAdmission(
      pools: before.addressPools, ipAddressPools: before.ipAddressPools, rendered: [])
    let admission = AddressPoolAdmission(
      pools: after.addressPools, ipAddressPools: after.ipAddressPools,
      rendered: rendered.document.pools)
    #expect(
      admission.document.pools.map(\.name)
        == after.addressPools.map(\.metadata.name).filter { $0 == "b" })
  }

  @Test(arguments: conflicts, [nil, "IPAddressPool/deleted", "IPAddressPool/other"])
  func `Unless a mark names it, the second object is denied`(conflict: Conflict, mark: String?) {
    var before = ConfigurationSources(
      bgpPeers: [], nodes: [[:]])
    _ = Self.create(pool("other", ["10.1.0.0/24"]), \.ipAddressPools)(&before, 0, nil)
    _ = conflict.loser(&before, 1, mark)
    var after = before
    let second = conflict.winner(&after, 60, nil)
    #expect(
      ConfigurationAdmission(before: before, after: after, object: second, isNew: true).denial
        != nil)
  }

  @Test(arguments: ["", "conflicts with BGPPeer metallb-system/c"])
  func `The mark does not depend on the message`(message: String) throws {
    var peers = [peer("a"), peer("b"), peer("c")]
    peers[1].metadata.generation = 1
    let sources = ConfigurationSources(bgpPeers: peers, nodes: [[:]])
    var readiness = try #require(
      ReadinessReport(assess(sources), of: sources).readiness(of: peers[1]))
    readiness.message = message
    let now = Timestamp(seconds: 0)
    peers[1].status = .init()
    peers[1].status?.record(readiness, generation: 1, now: now)
    #expect(LostConflictMark.step(for: peers[1], among: peers, now: now) == .set("BGPPeer/a"))
  }

  /// Returns a pool whose status has the given reason.
  private func assessedPool(
    _ name: String, _ range: String, _ reason: String?, mark: String? = nil, generation: Int64 = 1
  ) -> IPAddressPool {
    var object = pool(name, [range])
    object.metadata.creationTimestamp = Timestamp(seconds: 0)
    object.metadata.generation = generation
    object.metadata.annotations[LostConflictMark.annotation] = mark
    object.status = .init()
    object.status?.conditions = [reason].compactMap(\.self).map {
      Condition(
        type: "Ready", status: ConditionStatus($0 == "Accepted"), observedGeneration: generation,
        lastTransitionTime: Timestamp(seconds: 0), reason: $0, message: "")
    }
    return object
  }

  @Test func `The mark names all winners and follows the status, but outlasts a restore`() {
    let others = [
      assessedPool("b", "10.0.0.0/26", "Accepted"), assessedPool("c", "10.0.0.64/26", "Accepted"),
      assessedPool("defeated", "10.0.0.128/26", "Accepted", mark: "IPAddressPool/a"),
      assessedPool("ignored", "10.0.0.0/26", "OverlappingAddresses"),
      assessedPool("unrelated", "10.1.0.0/24", "Accepted"),
    ]
    func step(_ reason: String?, mark: String? = nil, generation: Int64 = 1, age: Int64 = 60)
      -> LostConflictMark.Step
    {
      let object = assessedPool("a", "10.0.0.0/24", reason, mark: mark, generation: generation)
      return LostConflictMark.step(
        for: object, among: others + [object], now: Timestamp(seconds: age))
    }
    let winners = "IPAddressPool/b,IPAddressPool/c"
    let missing = "IPAddressPool/missing"
    #expect(step("Accepted") == .keep)
    #expect(step("InvalidAddress") == .keep)
    #expect(step("OverlappingAddresses") == .set(winners))
    #expect(step("OverlappingAddresses", generation: 2) == .keep)
    #expect(step("OverlappingAddresses", mark: winners, age: 900) == .keep)
    #expect(step("OverlappingAddresses", mark: missing) == .set("\(winners),\(missing)"))
    #expect(step("OverlappingAddresses", mark: missing, age: 900) == .set(winners))
    #expect(step(nil, mark: missing, age: 900) == .keep)
    #expect(step("Accepted", mark: missing) == .recheck(after: .seconds(540)))
    #expect(step("Accepted", mark: missing, age: 600) == .remove)
    #expect(step("Accepted", mark: missing, generation: 2) == .remove)
  }
}
