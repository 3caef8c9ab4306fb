import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterConfiguration

/// Tests which components report an invalid object, in a cluster with one node in each of the racks `a` and `b`.
struct AffectedComponentsTests {
  private static let racks = ["a", "b"]

  private func selectors(forRack rack: String) -> [LabelSelector] {
    [LabelSelector(matchLabels: ["rack": rack])]
  }

  private func invalidPeer(_ selectors: [LabelSelector]?) -> BGPPeer {
    peer("router") {
      $0.peerAddress = "router.lan"
      $0.nodeSelectors = selectors
    }
  }

  /// Assembles each version in turn, and returns `controller` and the racks whose components report an error.
  private func affectedComponents(_ versions: ConfigurationSources...) -> [String] {
    var assembler = ConfigurationAssembler()
    var assessment = ConfigurationAssessment()
    for var sources in versions {
      sources.nodes = Self.racks.map { ["rack": $0] }
      assessment = assembler.assemble(sources)
    }
    #expect(!assessment.isValid)
    return (assessment.filteringProblems(for: .controller).isValid ? [] : ["controller"])
      + Self.racks.filter {
        !assessment.filteringProblems(for: .speaker(nodeLabels: ["rack": $0])).isValid
      }
  }

  @Test func `An invalid pool or ConfigMap affects all components`() {
    let all = ["controller", "a", "b"]
    #expect(
      affectedComponents(ConfigurationSources(ipAddressPools: [pool("gold", ["ten"])])) == all)
    #expect(affectedComponents(ConfigurationSources(legacy: configMap("peers: ["))) == all)
  }

  @Test func `An invalid peer affects the speakers that it selects`() {
    #expect(
      affectedComponents(ConfigurationSources(bgpPeers: [invalidPeer(selectors(forRack: "a"))]))
        == ["a"])
    #expect(affectedComponents(ConfigurationSources(bgpPeers: [invalidPeer(nil)])) == ["a", "b"])
    let entry = configMap(
      "peers: [{my-asn: 1, peer-asn: 2, peer-address: x, node-selectors: [{match-labels: {rack: b}}]}]"
    )
    #expect(affectedComponents(ConfigurationSources(legacy: entry)) == ["b"])
  }

  @Test func `A speaker that still uses the last valid version of a peer is affected`() {
    let valid = ConfigurationSources(bgpPeers: [
      peer("router") { $0.nodeSelectors = selectors(forRack: "a") }
    ])
    let invalid = ConfigurationSources(bgpPeers: [invalidPeer(selectors(forRack: "b"))])
    #expect(affectedComponents(valid, invalid) == ["a", "b"])
  }

  @Test func `A peer with malformed selectors affects all speakers`() {
    let malformed = LabelSelector(
      matchLabels: ["rack": "a"], matchExpressions: [.init(key: "x", operator: "Near", values: [])])
    #expect(
      affectedComponents(ConfigurationSources(bgpPeers: [invalidPeer([malformed])])) == ["a", "b"])
  }

  @Test func `Two peers for one router affect only the speakers that both select`() {
    let older = peer("older", created: 1) { $0.nodeSelectors = selectors(forRack: "b") }
    #expect(
      affectedComponents(ConfigurationSources(bgpPeers: [older, peer("newer", created: 2)])) == [
        "b"
      ])
  }

  @Test func `An invalid BGPAdvertisement affects the speakers that it selects`() {
    let invalid = bgpAdvertisement("x") {
      $0.communities = ["unknown"]
      $0.nodeSelectors = selectors(forRack: "b")
    }
    #expect(affectedComponents(ConfigurationSources(bgpAdvertisements: [invalid])) == ["b"])
  }

  @Test func `An invalid L2Advertisement affects all speakers`() {
    let invalid = advertisement("x") {
      $0.ipAddressPools = ["gold", "gold"]
      $0.nodeSelectors = selectors(forRack: "b")
    }
    #expect(affectedComponents(ConfigurationSources(l2Advertisements: [invalid])) == ["a", "b"])
  }
}
