import Announcement
import BGP
import ClusterConfiguration
import NetworkAddresses

extension PeerSettings {
  /// Creates the settings that a node uses for a configured peer.
  ///
  /// - Parameter identifier: The node's BGP identifier, used if the peer does not configure one.
  init(_ peer: ConfiguredPeer, identifier: IPv4Address) {
    let endpoint: Endpoint =
      switch peer.endpoint {
      case .address(let address): .address(address)
      case .interface(let name): .interface(name)
      }
    let remoteAS: RemoteAS =
      switch peer.peerASN {
      case .number(let number): .number(ASNumber(number))
      case .internal: .internal
      case .external: .external
      }
    self.init(
      name: peer.name, endpoint: endpoint, localAS: ASNumber(peer.localASN ?? peer.myASN),
      remoteAS: remoteAS, identifier: peer.routerID ?? identifier,
      families: Set(peer.families))
    port = peer.port
    if let hold = peer.timers.hold { holdTime = hold }
    keepaliveInterval = peer.timers.keepalive
    connectRetryTime = peer.timers.connect
    restartTime = peer.restartTime
    acceptsConnections = peer.acceptsConnections
    connection.sourceAddress = peer.sourceAddress
    connection.device = peer.vrf.isEmpty ? nil : peer.vrf
    connection.password = peer.password
    connection.ttlSecurityHops = peer.ttlSecurityHops
  }
}
