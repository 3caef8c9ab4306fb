import Announcement
import BFD
import BGP
import ClusterConfiguration
import ControllerRuntime
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Passes the BGPPeers that select this node to the backend, and handles the events of their sessions.
extension BGPReconciler {
  /// The peers that select this node, sorted by name.
  var peers: [ConfiguredPeer] { state.withLock { $0.peers } }

  func updatePeers(from view: SpeakerView) {
    // If the Node does not exist, no Service is announced. Sessions stay up for BGPPeers that select all nodes.
    let labels = view.cluster.nodes[view.node]?.labels ?? [:]
    let peers = view.configuration.peers.filter { $0.selectsNode(labels: labels) }
    let addresses = view.cluster.nodes[view.node]?.allAddresses ?? []
    backend.setNodeAndPoolAddresses(
      NodeAndPoolAddresses(
        nodeAddresses: Set(addresses), poolRanges: view.configuration.pools.flatMap(\.ranges)))
    let previous = state.withLock { state in
      defer { passPeersToBackend(state) }
      state.routerID =
        state.routerID ?? RouterIdentifier.defaultID(forNode: view.node, addresses: addresses)
      state.sessionHistory.removePeers(except: Set(peers.map(\.name)))
      return exchange(&state.peers, with: peers)
    }
    for subject in Set(previous.map(\.sessionKey)).subtracting(peers.map(\.sessionKey)) {
      sessionStateWriter?.schedule(subject)
    }
    bfdState.withLock { $0.peers = peers }
    reconcileSessions()
    peersLoaded.open()
  }

  /// Starts the BGP sessions. Call this only after all other processes have closed their sessions for this node.
  func startSessions() {
    takeoverFinished.open()
    state.withLock { passPeersToBackend($0) }
  }

  /// Passes the peers to the backend once sessions may start. Call this with the lock held, so that concurrent updates
  /// reach the backend in order.
  private func passPeersToBackend(_ state: State) {
    guard takeoverFinished.isOpen, let identifier = state.routerID else { return }
    backend.setPeers(state.peers, identifier: identifier)
  }

  func handle(_ report: PeerReport) {
    if let peer = peers.first(where: { $0.name == report.peer }) {
      events.record(report.event, of: peer)
    }
    let sessions = backend.peers
    let details = (sessions.map { Array($0.withheldFamilies) }, sessions.map(\.isPathUp))
    let oldDetails = state.withLock { exchange(&$0.sessionDetails, with: details) }
    // Every change of a route ends with `synchronized`.
    if report.event != .synchronized || oldDetails != details { reconcileSessions() }
    switch report.event {
    case .established, .lost, .failed, .noNextHop:
      scheduleAdvertisedPeersCheck { $0.recordSessionChange(now: $1) }
    case .synchronized:
      scheduleAdvertisedPeersCheck { schedule, _ in schedule.hasPeerCaughtUp = true }
    case .listenErrorChanged: core.configurationChecks.send(())
    }
  }

  /// Updates the BFD sessions and the reported session state of all peers.
  ///
  /// This method is called directly when peers or BGP sessions change, bypassing the queue, because BFD must not wait
  /// for the initial sync of all Services.
  func reconcileSessions() {
    updateBFDSessions()
    for peer in peers { sessionStateWriter?.schedule(peer.sessionKey) }
    sessionChanges.send(())
    state.withLock { state in
      let areDown = !state.peers.isEmpty && !backend.peers.contains { $0.state == .established }
      if exchange(&state.areSessionsDown, with: areDown) != areDown {
        core.submit(.bgpSessionsDown(areDown))
      }
    }
  }

  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning] {
    let problems = Dictionary(backend.peers.map { ($0.name, $0.listenError) }) { $1 }
    let peers = configuration.peers.filter { $0.selectsNode(labels: labels) }
    var warnings: [ConfigurationWarning] = []
    for peer in peers {
      func warn(_ text: String) {
        warnings.append(
          ConfigurationWarning(
            object: peer.source, reason: .portInUse, "on node \(options.nodeName), \(text)"))
      }
      if case let problem?? = problems[peer.name] {
        let fix =
          switch problem {
          case .portInUse: "stop that process and restart the speaker"
          case .noDevice: "create the VRF"
          case .notPermitted: "allow the NET_BIND_SERVICE capability for the speakers"
          case .system: "correct the cause and restart the speaker"
          }
        warn(
          "\(problem), so the speaker cannot accept connections from the router: \(fix), or remove spec.extensions.connectionMode"
        )
      }
      // Other BFD problems, such as an interface that is down, are transient.
      if let bfd = bfdStatus(of: peer.name), bfd.isPortInUse, let problem = bfd.problem {
        warn(
          "\(problem), so BFD is not monitoring the path to the router: stop that process, or remove spec.bfdProfile"
        )
      }
    }
    return warnings + peers.compactMap(\.emptyPasswordWarning) + backend.configurationWarnings
  }
}
