import BGP
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite struct BGPSessionHistoryTests {
  @Test func `A changed password is reported as pending until the next session`() throws {
    let object = BGPPeer(
      metadata: ObjectMeta(name: "a"),
      spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.1"))
    var assembler = ConfigurationAssembler()
    let configuration = assembler.assemble(ConfigurationSources(bgpPeers: [object])).configuration
    var peer = try #require(configuration.peers.first)
    var history = BGPSessionHistory()
    var status = PeerStatus(name: "a", port: 179, state: .established, stateChangedAt: .now)
    peer.password = BGPPassword("old")
    #expect(history.pendingSettings(for: status, peer: peer) == nil)
    peer.password = BGPPassword("new")
    #expect(history.pendingSettings(for: status, peer: peer) == ["password"])
    status.state = .active
    #expect(history.pendingSettings(for: status, peer: peer) == nil)
    status.state = .established
    status.stateChangedAt = .now
    #expect(history.pendingSettings(for: status, peer: peer) == nil)
  }
}
