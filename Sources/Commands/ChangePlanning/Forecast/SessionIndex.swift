import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI

/// The BGP peers before and after a change, and the current sessions with them. Routers and settings are numbered once,
/// so that the routes of every Service can be matched by lookups.
struct SessionIndex {
  /// A peer before or after the change.
  struct Peer {
    let name: String
    /// A number that is equal for peers with the same endpoint and VRF.
    let router: Int
    /// A number that is equal for peers with the same ASN and VRF.
    let network: Int
    /// A number that is equal for peers that can use the same session.
    let settings: Int
  }

  /// The peers of one side of the change.
  struct Peers {
    let selection: PeerSelection
    let byName: [String: Peer]
  }

  /// The state of a current session.
  enum State { case established, down, unknown }

  let before: Peers
  let after: Peers
  /// The states, keyed by node name and then by ``Peer/settings``.
  private var states: [String: [Int: State]] = [:]

  init(before: AnnouncementForecast.Side, after: AnnouncementForecast.Side) {
    var numbers: [[AnyHashable]: Int] = [:]
    func number(_ key: AnyHashable...) -> Int {
      if let known = numbers[key] { return known }
      numbers[key] = numbers.count
      return numbers.count - 1
    }
    func peers(of side: AnnouncementForecast.Side) -> Peers {
      let configured = side.cluster.configuration.peers
      let entries = configured.map { peer in
        var settings = peer.sessionSettings
        // No current session has these settings.
        if peer.passwordSecret.map(side.changedSecrets.contains) == true {
          settings.passwordSecret = ""
        }
        return Peer(
          name: peer.name, router: number(peer.endpoint, peer.vrf),
          network: number(peer.peerASN, peer.vrf), settings: number(settings))
      }
      return Peers(
        selection: PeerSelection(configured, nodes: side.view.nodes.mapValues(\.labels)),
        byName: Dictionary(entries.map { ($0.name, $0) }) { first, _ in first })
    }
    self.before = peers(of: before)
    self.after = peers(of: after)
    for session in SessionReport(before.cluster).sessions {
      guard let settings = self.before.byName[session.peer]?.settings,
        states[session.node]?[settings] == nil
      else { continue }
      states[session.node, default: [:]][settings] =
        session.isDown ? .down : session.isEstablished ? .established : .unknown
    }
  }

  /// Returns the state of the session that would carry a node's routes, or nil if they need a new or different session.
  func state(from node: String, to peer: Peer) -> State? { states[node]?[peer.settings] }
}

extension ConfiguredPeer {
  /// The peer without its source, its BGP timers and its settings for graceful restart.
  var withoutTimers: ConfiguredPeer {
    var peer = self
    peer.source = ConfigurationObject(reference: ObjectReference())
    peer.timers.hold = nil
    peer.timers.keepalive = nil
    peer.timers.connect = nil
    peer.gracefulRestart = nil
    peer.gracefulRestartTime = .zero
    return peer
  }

  /// The peer without the settings that cannot keep a session from being established or from carrying traffic. A change
  /// to any other field is treated as a new session.
  fileprivate var sessionSettings: ConfiguredPeer {
    var peer = withoutTimers
    peer.nodeSelectors = []
    peer.name = ""
    peer.bfdProfile?.name = ""
    peer.bfdProfile?.source = peer.source
    peer.bfdProfile?.receiveInterval = nil
    peer.bfdProfile?.transmitInterval = nil
    peer.bfdProfile?.echoInterval = nil
    peer.bfdProfile?.detectMultiplier = nil
    return peer
  }
}
