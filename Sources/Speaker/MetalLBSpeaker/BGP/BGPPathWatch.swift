import BFD
import BFDTransport
import struct BGP.PeerStatus
import ClusterConfiguration
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization

/// Monitors the paths to peers that have a BFD profile, and notifies BGP when a path fails.
///
/// BGP and BFD both start immediately and never wait for each other, because some routers start BFD only after the BGP
/// session is up, and others do the opposite.
final class BGPPathWatch: ServiceLifecycle.Service {
  /// Yields an element when a path comes up, goes down or cannot be monitored. Supports a single consumer.
  let changes: AsyncStream<Void>
  private let change: AsyncStream<Void>.Continuation
  private let paths: BFDDaemon
  private let speaker: any RouteAnnouncing
  private let sessions: BGPSessions
  private let state = Mutex(State())

  private struct State {
    var settings: [SessionSettings] = []
    /// The peers behind each path, by name.
    var peers: [SessionKey: [String]] = [:]
  }

  init(paths: BFDDaemon, speaker: any RouteAnnouncing, sessions: BGPSessions) {
    self.paths = paths
    self.speaker = speaker
    self.sessions = sessions
    (changes, change) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
  }

  /// Updates the BFD sessions to match the current peers. An unnumbered peer is added once BGP has discovered its
  /// address.
  func refresh() {
    let addresses = Dictionary(speaker.peers.map { ($0.name, $0.address) }) { first, _ in first }
    let keys = state.withLock(\.settings).map(\.key)
    let watched = sessions.peers.compactMap { peer -> (String, SessionSettings)? in
      // A renamed peer has no status yet, but its BFD session must stay up.
      let previous = keys.first {
        $0.interface.map(ConfiguredPeer.Endpoint.interface) == peer.endpoint
      }
      return SessionSettings(peer, address: addresses[peer.name] ?? previous?.peer)
        .map { (peer.name, $0) }
    }
    let isNew = state.withLock { state in
      let settings = watched.map(\.1)
      state.peers = Dictionary(watched.map { ($0.1.key, [$0.0]) }, uniquingKeysWith: +)
      defer { state.settings = settings }
      return state.settings != settings
    }
    if isNew { paths.setSessions(watched.map(\.1)) }
  }

  /// Returns `up` or `down`, or nil if BFD does not monitor the path to the peer.
  func status(of peer: String) -> SpeakerAnswer.Session.BFDState? {
    guard let key = key(of: peer) else { return nil }
    return paths.states.first { $0.key == key }?.state == .up ? .up : .down
  }

  /// Returns the local problem that prevents this node from monitoring the path to a peer, if any.
  ///
  /// - Parameter isLasting: Whether to ignore transient problems, such as an interface that is down.
  func problem(of peer: String, isLasting: Bool = false) -> String? {
    guard let key = key(of: peer), let state = paths.states.first(where: { $0.key == key }),
      !isLasting || state.takenPort != nil
    else { return nil }
    return state.problem
  }

  private func key(of peer: String) -> SessionKey? {
    state.withLock { $0.peers.first { $0.value.contains(peer) }?.key }
  }

  /// Closes all BFD sessions with AdminDown. Close the BGP sessions first, or some routers will drop the routes that
  /// they retain for graceful restart.
  func end() async { await paths.end(.adminDown) }

  func run() async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { [paths] in try await paths.run() }
      group.addTask { [paths, change] in
        for await _ in paths.problemChanges { change.yield() }
      }
      for await report in paths.reports { take(report) }
      try await group.waitForAll()
    }
    // ``end()`` may have been called before.
    try? await gracefulShutdown()
  }

  private func take(_ report: SessionTransition) {
    for peer in state.withLock({ $0.peers[report.key] ?? [] }) {
      switch report.event {
      case .up: speaker.bfdChanged(peer: peer, to: .up)
      // The peer disabled BFD, which is not a path failure (RFC 5882 §4.2).
      case .down(.neighborAdministrativelyDown): break
      case .down(.detectionTimeExpired), .down(.echoFailed), .down(.neighborSignaledDown):
        speaker.bfdChanged(peer: peer, to: .down)
      case .down(.neighborRestarted): speaker.bfdChanged(peer: peer, to: .restarted)
      }
    }
    change.yield()
  }
}

extension SessionSettings {
  /// Returns nil if the peer has no BFD profile or its address is not known yet.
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
    isEchoing = profile.echoMode
    isPassive = profile.passiveMode
    minimumTimeToLive = profile.minimumTTL.map { UInt8(clamping: $0) }
  }
}
