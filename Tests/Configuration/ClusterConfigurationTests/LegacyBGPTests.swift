import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterConfiguration

/// Tests reading BGP configuration directly from the legacy ConfigMap.
struct LegacyBGPTests {
  static let fullDocument = """
    peers:
    - {my-asn: 64512, peer-asn: 64513, peer-address: 192.0.2.1, password: x, bfd-profile: fast}
    - {my-asn: 64512, peer-asn: 64512, peer-address: 192.0.2.2, hold-time: 9s,
       node-selectors: [{match-labels: {rack: "1"}}]}
    bgp-communities: {vpn: "1:1"}
    address-pools:
    - name: a
      protocol: bgp
      addresses: [10.0.0.0/24]
      bgp-advertisements:
      - {aggregation-length: 32, localpref: 100, communities: [vpn, "2:2"]}
      - {aggregation-length: 24}
    - {name: b, protocol: bgp, addresses: [10.0.1.0/24]}
    bfd-profiles: [{name: fast, receive-interval: 50}]
    """

  @Test func `Peers, profiles, community names and advertisements are accepted`() throws {
    let assessment = assess(ConfigurationSources(legacy: configMap(Self.fullDocument)))
    #expect(assessment.problems == [])
    #expect(assessment.warnings == [])
    let configuration = assessment.configuration
    #expect(configuration.peers.map(\.name) == ["peer1", "peer2"])
    let peer = try #require(configuration.peers.first)
    #expect(peer.timers.hold == .seconds(90))
    #expect(peer.timers.keepalive == .seconds(30))
    #expect(peer.bfdProfile?.receiveInterval == 50)
    #expect(configuration.peers.last?.selectsNode(labels: [:]) == false)
    let advertisements = configuration.pools.map(\.bgpAdvertisements)
    #expect(advertisements.map(\.count) == [2, 1])
    #expect(advertisements.first?.first?.communities == [.standard(1, 1), .standard(2, 2)])
    #expect(advertisements.first?.first?.attributes.localPref == 100)
    #expect(advertisements.first?.last?.aggregationLength == 24)
  }

  @Test func `Advertisements never select ConfigMap pools, and ConfigMap names take precedence`() {
    let assessment = assess(
      ConfigurationSources(
        bgpAdvertisements: [bgpAdvertisement("x")],
        bgpPeers: [peer("peer1"), peer("other") { $0.peerAddress = "192.0.2.77" }],
        communities: [community("c", ["vpn": "9:9"])], legacy: configMap(Self.fullDocument)))
    #expect(Set(assessment.reasons) == [.duplicateName, .duplicateCommunity])
    #expect(assessment.configuration.peers.map(\.name) == ["other", "peer1", "peer2"])
    #expect(assessment.configuration.pools.map(\.bgpAdvertisements.count) == [2, 1])
  }

  @Test(
    arguments: [([], "peer1"), (["router"], "router"), (["router", "peer1"], "peer1")]
      as [([String], String)])
  func `An entry that displaces a BGPPeer takes over its name if advertisements depend on it`(
    references: [String], name: String
  ) {
    let assessment = assess(
      ConfigurationSources(
        bgpAdvertisements: [bgpAdvertisement("x") { $0.peers = references }],
        bgpPeers: [peer("router") { $0.holdTime = "30s" }],
        legacy: configMap("peers: [{my-asn: 64512, peer-asn: 64513, peer-address: 192.0.2.1}]")))
    #expect(assessment.problems.map(\.error.field) == ["spec.holdTime"])
    #expect(assessment.configuration.peers.map(\.name) == [name])
    #expect(assessment.configuration.peers.map(\.timers.hold) == [.seconds(90)])
  }

  @Test(arguments: [
    ("aggregation-length: 8", FieldError.Reason.invalidAggregationLength),
    ("aggregation-length: 40", .invalidAggregationLength),
    ("communities: [nowhere]", .unknownCommunity),
    ("communities: [\"1:2:3\"]", .invalidCommunity),
  ])
  func `An invalid advertisement is excluded, but the pool's addresses remain`(
    entry: String, reason: FieldError.Reason
  ) {
    let assessment = assess(
      ConfigurationSources(
        legacy: configMap(
          """
          address-pools:
          - name: a
            protocol: bgp
            addresses: [10.0.0.0/24]
            bgp-advertisements: [{\(entry)}, {localpref: 7}]
          """)))
    #expect(assessment.reasons == [reason])
    #expect(!assessment.mayBeMissingAddresses)
    #expect(assessment.configuration.pools.map(\.bgpAdvertisements.count) == [1])
  }

  @Test func `An invalid peer is excluded and reported, and the other peers remain`() {
    let assessment = assess(
      ConfigurationSources(
        legacy: configMap(
          """
          peers:
          - {my-asn: 1, peer-asn: 2, peer-address: nowhere}
          - {my-asn: 1, peer-asn: 2, peer-address: 192.0.2.1, frobnicate: 1}
          - {my-asn: 1, peer-asn: 2, peer-address: 192.0.2.1}
          """)))
    #expect(assessment.configuration.peers.map(\.name) == ["peer3"])
    #expect(assessment.reasons == [.invalidPeerAddress, .invalidDocument])
    #expect(
      assessment.problems.map(\.object.entry) == ["peers[0]", "peers[1]"])
  }

  @Test func `A document that becomes invalid leaves the configuration unchanged`() {
    var assembler = ConfigurationAssembler()
    let before = assembler.assemble(ConfigurationSources(legacy: configMap(Self.fullDocument)))
    let after = assembler.assemble(ConfigurationSources(legacy: configMap("peers: [")))
    #expect(after.reasons == [.invalidDocument])
    #expect(after.configuration.peers == before.configuration.peers)
    #expect(after.configuration.pools.map(\.ranges) == before.configuration.pools.map(\.ranges))
    #expect(
      after.configuration.pools.map(\.bgpAdvertisements.count)
        == before.configuration.pools.map(\.bgpAdvertisements.count))
  }
}
