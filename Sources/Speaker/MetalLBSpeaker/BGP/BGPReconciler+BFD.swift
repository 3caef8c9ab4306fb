import BFD
import BFDTransport
import BGP
import ClusterConfiguration
import ControllerRuntime
import NetworkAddresses
import Synchronization

/// Monitors the paths to peers that have a BFD profile, and notifies the backend when a path fails.
///
/// BGP and BFD both start immediately and never wait for each other, because some routers start BFD only after the BGP
/// session is up, and others do the opposite.
extension BGPReconciler {
  struct BFDState {
    /// A copy of ``BGPReconciler/peers``.
    var peers: [ConfiguredPeer] = []
    var sessions: [(peer: String, settings: SessionSettings)] = []
  }

  /// Runs the BFD daemon and handles its events until it stops.
  func runBFD(_ bfd: BFDDaemon) async throws {
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { try await bfd.run() }
      group.addTask { for await _ in bfd.socketErrorChanges { self.handleBFDChange() } }
      for await transition in bfd.transitions {
        // Bypass the queue, because a path failure must close the BGP session immediately.
        if let change = PathChange(transition.event) {
          for session in bfdState.withLock({ $0.sessions })
          where session.settings.key == transition.key {
            backend.bfdChanged(peer: session.peer, to: change)
          }
        }
        handleBFDChange()
      }
    }
  }

  private func handleBFDChange() {
    queue.add(.sessions)
    core.configurationChecks.send(())
  }

  /// Updates the BFD sessions to match the peers. An unnumbered peer is added once BGP has discovered its address.
  func updateBFDSessions() {
    guard let bfdDaemon else { return }
    let addresses = Dictionary(backend.peers.map { ($0.name, $0.address) }) { first, _ in first }
    bfdState.withLock { state in
      let old = state.sessions.map(\.settings)
      state.sessions = state.peers.compactMap { peer in
        // A renamed unnumbered peer has no discovered address yet, so reuse the old one to keep its BFD session up.
        let previous = old.first {
          $0.key.interface.map(ConfiguredPeer.Endpoint.interface) == peer.endpoint
        }
        return SessionSettings(peer, address: addresses[peer.name] ?? previous?.key.peer)
          .map { (peer.name, $0) }
      }
      let new = state.sessions.map(\.settings)
      // Hold the lock so that concurrent updates reach the daemon in order.
      if new != old { bfdDaemon.setSessions(new) }
      let unnumberedPeers = state.peers.compactMap { peer -> BFDMetricLabels? in
        guard peer.bfdProfile != nil, case .interface(let name) = peer.endpoint else { return nil }
        return BFDMetricLabels(peer: name, vrf: peer.vrf.isEmpty ? nil : peer.vrf)
      }
      bfdDaemon.setUnnumberedPeers(Set(unnumberedPeers))
    }
  }

  /// Returns the state of the path to a peer, or nil if the BFD daemon does not monitor it.
  ///
  /// `problem` describes a local socket error that prevents monitoring, if there is one.
  func bfdStatus(of peer: String) -> (
    isUp: Bool, problem: String?, isPortInUse: Bool, remoteDetectionTime: Duration?
  )? {
    guard let session = bfdState.withLock({ $0.sessions }).first(where: { $0.peer == peer })
    else { return nil }
    let status = bfdDaemon?.statuses.first { $0.key == session.settings.key }
    return (
      status?.state == .up, status?.socketError, status?.conflictingPort != nil,
      status?.remoteDetectionTime
    )
  }
}

extension PathChange {
  /// Converts a BFD event. Returns nil if the event indicates neither a path failure nor a recovery.
  fileprivate init?(_ event: SessionTransition.Event) {
    switch event {
    case .up: self = .up
    case .down(.detectionTimeExpired), .down(.echoFailed), .down(.neighborSignaledDown):
      self = .down
    case .down(.neighborRestarted): self = .restarted
    // The peer disabled BFD, which is not a path failure (RFC 5882 §4.2).
    case .down(.neighborAdministrativelyDown): return nil
    }
  }
}

extension SessionSettings {
  /// Creates the BFD settings for a peer. Returns nil if the peer has no BFD profile or its address is not known yet.
  ///
  /// - Parameter address: The discovered address of an unnumbered peer.
  init?(_ peer: ConfiguredPeer, address: IPAddress?) {
    guard let profile = peer.bfdProfile else { return nil }
    var interface: String?
    let target: IPAddress
    switch peer.endpoint {
    case .address(let address): target = address
    case .interface(let name):
      guard let address else { return nil }
      (target, interface) = (address, name)
    }
    self.init(
      SessionKey(
        peer: target, local: peer.sourceAddress, interface: interface,
        vrf: peer.vrf.isEmpty ? nil : peer.vrf),
      kind: peer.ebgpMultiHop ? .multihop : .singleHop)
    if let interval = profile.receiveInterval { receiveInterval = .milliseconds(Int(interval)) }
    if let interval = profile.transmitInterval { transmitInterval = .milliseconds(Int(interval)) }
    if let interval = profile.echoInterval { echoInterval = .milliseconds(Int(interval)) }
    if let multiplier = profile.detectMultiplier {
      detectMultiplier = UInt8(clamping: multiplier)
    }
    isEchoEnabled = profile.echoMode
    isPassive = profile.passiveMode
    minimumTimeToLive = profile.minimumTTL.map { UInt8(clamping: $0) }
  }
}
