import ClusterConfiguration
import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import Testing

@Suite struct AddressPoolAdmissionTests {
  private static func pool(
    _ name: String, _ addresses: [String], created seconds: Int64 = 0, protocol: String = "layer2",
    advertisements: [AddressPool.BGPAdvertisement]? = nil
  ) -> AddressPool {
    var spec = AddressPool.Spec(protocol: `protocol`, addresses: addresses)
    spec.bgpAdvertisements = advertisements
    return AddressPool(
      metadata: ObjectMeta(
        name: name, namespace: "metallb-system", creationTimestamp: Timestamp(seconds: seconds)),
      spec: spec)
  }

  private static func ipAddressPool(
    _ name: String, _ addresses: [String], created seconds: Int64 = 0
  ) -> IPAddressPool {
    IPAddressPool(
      metadata: ObjectMeta(
        name: name, namespace: "metallb-system", creationTimestamp: Timestamp(seconds: seconds)),
      spec: .init(addresses: addresses))
  }

  private static func renderedEntries(_ pools: AddressPool...) throws -> [LegacyPool] {
    try pools.map { try LegacyPool($0) }
  }

  /// Formats each decision as `name: addresses in the ConfigMap` or `name: -`, followed by the reason of any error.
  private static func decisionSummaries(of admission: AddressPoolAdmission) -> [String] {
    admission.decisions.map { decision in
      let entry = decision.entry?.addresses.joined(separator: ",") ?? "-"
      let error = decision.error.map { " \($0.reason.rawValue)" } ?? ""
      return "\(decision.pool.metadata.name): \(entry)\(error)"
    }
  }

  @Test func `Accepts compatible pools, sorted by name`() {
    let admission = AddressPoolAdmission(
      pools: [
        Self.pool("c", ["10.0.2.0/24"]), Self.pool("a", ["10.0.0.1-10.0.0.9", "2001:db8::/64"]),
        Self.pool("b", ["10.0.1.5"]),
      ], ipAddressPools: [Self.ipAddressPool("d", ["10.0.3.0/24"])], rendered: [])
    #expect(
      Self.decisionSummaries(of: admission) == [
        "a: 10.0.0.1-10.0.0.9,2001:db8::/64", "b: 10.0.1.5", "c: 10.0.2.0/24",
      ])
    #expect(admission.document.pools.map(\.name) == ["a", "b", "c"])
  }

  @Test func `The older of two new overlapping pools is accepted`() throws {
    let admission = AddressPoolAdmission(
      pools: [
        Self.pool("a", ["10.0.0.0/24"], created: 2),
        Self.pool("b", ["10.0.0.128-10.0.1.5"], created: 1),
      ], ipAddressPools: [], rendered: [])
    #expect(
      Self.decisionSummaries(of: admission) == [
        "a: - OverlappingAddresses", "b: 10.0.0.128-10.0.1.5",
      ])
    let error = try #require(admission.decisions[0].error)
    #expect(error.field == "spec.addresses[0]")
    for name in ["10.0.0.0/24", "10.0.0.128-10.0.1.5", "AddressPool metallb-system/b"] {
      #expect(error.message.contains(name))
    }
  }

  @Test func `A new pool loses to an IPAddressPool, even a newer one`() {
    let admission = AddressPoolAdmission(
      pools: [Self.pool("a", ["10.0.0.0/24"], created: 1)],
      ipAddressPools: [Self.ipAddressPool("b", ["10.0.0.0/16"], created: 2)], rendered: [])
    #expect(Self.decisionSummaries(of: admission) == ["a: - OverlappingAddresses"])
  }

  @Test func `A pool that is already in the ConfigMap does not lose to an IPAddressPool`() throws {
    let pool = Self.pool("a", ["10.0.0.0/24"], created: 3)
    let admission = AddressPoolAdmission(
      pools: [pool], ipAddressPools: [Self.ipAddressPool("b", ["10.0.0.0/16"], created: 2)],
      rendered: try Self.renderedEntries(pool))
    #expect(Self.decisionSummaries(of: admission) == ["a: 10.0.0.0/24"])
  }

  @Test func `A pool cannot have the same name as an IPAddressPool`() {
    let admission = AddressPoolAdmission(
      pools: [Self.pool("a", ["10.0.0.0/24"])],
      ipAddressPools: [Self.ipAddressPool("a", ["10.0.1.0/24"])], rendered: [])
    #expect(Self.decisionSummaries(of: admission) == ["a: - DuplicateName"])
  }

  @Test func `An invalid IPAddressPool does not block other pools`() {
    let admission = AddressPoolAdmission(
      pools: [Self.pool("a", ["10.0.0.0/24"])],
      ipAddressPools: [Self.ipAddressPool("b", ["10.0.0.0/24", "x"])], rendered: [])
    #expect(Self.decisionSummaries(of: admission) == ["a: 10.0.0.0/24"])
  }

  @Test(arguments: [
    (["10.0.0.256"], "InvalidAddress"), (["10.0.0.9-10.0.0.1"], "InvalidAddress"),
    (["10.0.0.0/24", "10.0.0.5"], "OverlappingAddresses"), ([], "NoAddresses"),
  ])
  func `An edit that breaks a pool keeps its last version`(
    addresses: [String], reason: String
  ) throws {
    let admission = AddressPoolAdmission(
      pools: [Self.pool("a", addresses), Self.pool("b", ["10.0.1.0/24"])], ipAddressPools: [],
      rendered: try Self.renderedEntries(Self.pool("a", ["10.0.0.0/28"])))
    #expect(
      Self.decisionSummaries(of: admission) == ["a: 10.0.0.0/28 \(reason)", "b: 10.0.1.0/24"])
  }

  @Test func `A pool that was never valid is excluded`() {
    let admission = AddressPoolAdmission(
      pools: [Self.pool("a", ["x"]), Self.pool("b", ["10.0.1.0/24"])], ipAddressPools: [],
      rendered: [])
    #expect(Self.decisionSummaries(of: admission) == ["a: - InvalidAddress", "b: 10.0.1.0/24"])
  }

  @Test func `An edit that overlaps other pools keeps the last version of the edited pool`()
    throws
  {
    let b = Self.pool("b", ["10.0.1.0/24"], created: 5)
    let admission = AddressPoolAdmission(
      pools: [Self.pool("a", ["10.0.0.0/16"], created: 1), b],
      ipAddressPools: [Self.ipAddressPool("c", ["10.0.2.0/24"], created: 6)],
      rendered: try Self.renderedEntries(Self.pool("a", ["10.0.0.0/24"]), b))
    #expect(
      Self.decisionSummaries(of: admission) == [
        "a: 10.0.0.0/24 OverlappingAddresses", "b: 10.0.1.0/24",
      ])
  }

  @Test func `Two pools may exchange their addresses`() throws {
    let admission = AddressPoolAdmission(
      pools: [Self.pool("a", ["10.0.1.0/24"]), Self.pool("b", ["10.0.0.0/24"])],
      ipAddressPools: [],
      rendered: try Self.renderedEntries(
        Self.pool("a", ["10.0.0.0/24"]), Self.pool("b", ["10.0.1.0/24"])))
    #expect(Self.decisionSummaries(of: admission) == ["a: 10.0.1.0/24", "b: 10.0.0.0/24"])
  }

  @Test func `The addresses of a deleted pool can be reused`() throws {
    let admission = AddressPoolAdmission(
      pools: [Self.pool("b", ["10.0.0.0/24"])], ipAddressPools: [],
      rendered: try Self.renderedEntries(Self.pool("a", ["10.0.0.0/24"])))
    #expect(Self.decisionSummaries(of: admission) == ["b: 10.0.0.0/24"])
  }

  @Test func `A rendered pool is recognized as unchanged`() throws {
    var advertisement = AddressPool.BGPAdvertisement()
    advertisement.aggregationLength = 32
    advertisement.aggregationLengthV6 = 128
    advertisement.localPref = 0
    advertisement.communities = ["64512:7"]
    let pool = Self.pool(
      "a", ["10.0.0.0/24"], created: 9, protocol: "bgp", advertisements: [advertisement])
    let first = AddressPoolAdmission(pools: [pool], ipAddressPools: [], rendered: [])
    let reading = LegacyDocument.read(try first.document.yamlText())
    #expect(reading.problems.isEmpty)
    let again = AddressPoolAdmission(
      pools: [pool], ipAddressPools: [Self.ipAddressPool("b", ["10.0.0.0/8"], created: 1)],
      rendered: reading.document.pools)
    #expect(Self.decisionSummaries(of: again) == ["a: 10.0.0.0/24"])
  }

  struct AdvertisementCase: CustomTestStringConvertible {
    var addresses = ["10.0.0.0/24", "10.0.1.0/28", "2001:db8::/112"]
    var `protocol` = "bgp"
    var entries: [AddressPool.BGPAdvertisement]
    var expectedErrorField: String?
    var testDescription: String { expectedErrorField ?? "valid" }

    static func entry(
      _ length: Int? = nil, v6: Int? = nil, localPref: UInt32? = nil,
      communities: [String]? = nil
    ) -> AddressPool.BGPAdvertisement {
      var entry = AddressPool.BGPAdvertisement()
      entry.aggregationLength = length
      entry.aggregationLengthV6 = v6
      entry.localPref = localPref
      entry.communities = communities
      return entry
    }
  }

  @Test(arguments: [
    AdvertisementCase(entries: []),
    AdvertisementCase(entries: [AdvertisementCase.entry()]),
    AdvertisementCase(entries: [
      AdvertisementCase.entry(24, v6: 112, localPref: 100),
      AdvertisementCase.entry(32, communities: ["0:65535"]),
    ]),
    // The length is ignored for a family in which the pool has no addresses.
    AdvertisementCase(addresses: ["10.0.0.0/24"], entries: [AdvertisementCase.entry(v6: 1)]),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(23)],
      expectedErrorField: "spec.bgpAdvertisements[0].aggregationLength"),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(33)],
      expectedErrorField: "spec.bgpAdvertisements[0].aggregationLength"),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(v6: 111)],
      expectedErrorField: "spec.bgpAdvertisements[0].aggregationLengthV6"),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(v6: 129)],
      expectedErrorField: "spec.bgpAdvertisements[0].aggregationLengthV6"),
    AdvertisementCase(
      addresses: ["10.0.0.1-10.0.0.6"], entries: [AdvertisementCase.entry(31)],
      expectedErrorField: nil),
    AdvertisementCase(
      addresses: ["10.0.0.1-10.0.0.6"], entries: [AdvertisementCase.entry(30)],
      expectedErrorField: "spec.bgpAdvertisements[0].aggregationLength"),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(), AdvertisementCase.entry(32, v6: 128, localPref: 0)],
      expectedErrorField: "spec.bgpAdvertisements[1]"),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(communities: ["1:2", "1:65536"])],
      expectedErrorField: "spec.bgpAdvertisements[0].communities[1]"),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(communities: ["1:2", "1:2"])],
      expectedErrorField: "spec.bgpAdvertisements[0].communities[1]"),
    AdvertisementCase(
      entries: [AdvertisementCase.entry(communities: ["1:2:3"])],
      expectedErrorField: "spec.bgpAdvertisements[0].communities[0]"),
    AdvertisementCase(
      protocol: "layer2", entries: [AdvertisementCase.entry()],
      expectedErrorField: "spec.bgpAdvertisements"),
  ])
  func `The BGP advertisements of a pool are validated`(fixture: AdvertisementCase) {
    let admission = AddressPoolAdmission(
      pools: [
        Self.pool(
          "a", fixture.addresses, protocol: fixture.protocol, advertisements: fixture.entries)
      ], ipAddressPools: [], rendered: [])
    #expect(admission.decisions.first?.error?.field == fixture.expectedErrorField)
    if fixture.expectedErrorField != nil {
      #expect(admission.decisions.first?.error?.reason == .invalidAdvertisement)
    }
  }
}
