import BGP
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite struct SessionPasswordsTests {
  @Test func `A changed password is reported as pending until the next session`() throws {
    let object = BGPPeer(
      metadata: ObjectMeta(name: "a"),
      spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "10.0.0.1"))
    var assembler = ConfigurationAssembler()
    let configuration = assembler.assemble(ConfigurationSources(bgpPeers: [object])).configuration
    var peer = try #require(configuration.peers.first)
    let passwords = SessionPasswords()
    var status = PeerStatus(name: "a", port: 179, state: .established, since: .now)
    peer.password = BGPPassword("old")
    #expect(passwords.pending(status, peer) == nil)
    peer.password = BGPPassword("new")
    #expect(passwords.pending(status, peer) == ["password"])
    status.state = .active
    #expect(passwords.pending(status, peer) == nil)
    status.state = .established
    status.since = .now
    #expect(passwords.pending(status, peer) == nil)
  }
}
