import Announcement
import BGP
import BGPMessages
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Describes this node's sessions in status objects and in responses to queries.
extension BGPReconciler {
  struct SessionStateSource: NodeStatusSource {
    let reconciler: BGPReconciler

    func lifetime(of subject: BGPSessionKey) -> StatusLifetime { .pod }

    func desiredStatus(of subject: BGPSessionKey)
      -> NodeStatusWriter<BGPSessionState>.DesiredStatus
    {
      let isComplete = reconciler.hasAllRoutes
      guard let peer = reconciler.peers.first(where: { $0.sessionKey == subject }) else {
        return isComplete ? .absent : .unknown
      }
      guard var status = reconciler.sessionStatus(of: peer) else { return .unknown }
      // The CRD that comes with frr-k8s prunes the extensions, so the stored status would never match.
      let stored = reconciler.sessionStateCache?.objects(for: subject).compactMap(\.status) ?? []
      if stored.contains(where: { $0.extensions == nil }) { status.extensions = nil }
      return .present(status)
    }
  }

  /// The status of each session, sorted by peer name. Empty if frr-k8s reports the sessions.
  var sessionStatuses: [BGPSessionState.Status] {
    backend.writesSessionStates ? [] : peers.compactMap { sessionStatus(of: $0) }
  }

  /// Returns nil if the backend has not started the session yet.
  private func sessionStatus(of peer: ConfiguredPeer) -> BGPSessionState.Status? {
    guard let status = backend.peers.first(where: { $0.name == peer.name }) else { return nil }
    let session = makeSessionReport(status)
    var contents = BGPSessionState.Status()
    contents.node = options.nodeName
    contents.peer = peer.endpointName
    contents.vrf = peer.vrf.isEmpty ? nil : peer.vrf
    contents.bgpStatus = status.state.isConnecting ? .active : session.state
    contents.bfdStatus = session.bfd.map { $0 == .up ? .up : .down } ?? .notApplicable
    var extensions = BGPSessionState.Extensions(session)
    extensions.firstFailureTime = status.failingSince == nil ? nil : session.since
    extensions.lastError =
      status.withheldFamilies.first?.missingNextHopMessage
      ?? status.mostRelevantFailure.map { "\($0)" }
    contents.extensions = extensions
    return contents
  }

  /// Returns how soon each peer would detect a crash of this node, or nil if there is none. A peer whose session is down
  /// keeps its previous entry.
  func routerReports(previous: [FailoverReport.Router]) -> [FailoverReport.Router]? {
    let statuses = backend.peers
    let routers = peers.compactMap { peer -> FailoverReport.Router? in
      guard let status = statuses.first(where: { $0.name == peer.name }),
        status.state == .established
      else { return previous.first { $0.peer == peer.name } }
      let bfd = bfdStatus(of: peer.name)
      let isBFDUp = bfd?.isUp ?? status.isPathUp ?? false
      // FRR does not reveal the negotiated values, so its settings and defaults stand in for them.
      let time =
        isBFDUp
        ? bfd?.remoteDetectionTime
          ?? .milliseconds(peer.bfdProfile?.transmitInterval ?? 300)
          * Int(peer.bfdProfile?.detectMultiplier ?? 3)
        : status.negotiated?.holdTime ?? peer.timers.hold ?? .seconds(180)
      return FailoverReport.Router(
        peer: peer.name, detectionSeconds: time == .zero ? nil : time.secondsRoundedUp,
        bfd: peer.bfdProfile == nil ? nil : isBFDUp ? .up : .down)
    }
    return routers.isEmpty ? nil : routers.sorted { $0.peer < $1.peer }
  }

  func sessionReports() async -> [SpeakerResponse.Session] {
    let routes = await backend.announcedRoutes()
    return backend.peers.map { makeSessionReport($0, routes: routes[$0.name] ?? []) }
  }

  /// Returns the complete user-visible state of a session. The status object contains a subset. To add a field, see
  /// `SessionDetail`.
  private func makeSessionReport(_ status: PeerStatus, routes: [AnnouncedRoute] = [])
    -> SpeakerResponse.Session
  {
    var session = SpeakerResponse.Session(
      peer: status.name, state: .init(rawValue: status.state.rawValue))
    let (now, wallTime, bfd) = (time.now, time.wallClock, bfdStatus(of: status.name))
    state.withLock { state in
      session.since = state.sessionHistory.transitionTime(for: status, now: now, wallTime: wallTime)
      guard let peer = state.peers.first(where: { $0.name == status.name }) else { return }
      session.pendingSettings = state.sessionHistory.pendingSettings(for: status, peer: peer)
    }
    if backend.writesSessionStates {
      session.configured = routes.count
    } else {
      session.sent = routes.count
    }
    session.details = SessionDetail.values(of: status, bfdDetectionTime: bfd?.remoteDetectionTime)
    session.bfd = (bfd?.isUp ?? status.isPathUp).map { $0 ? .up : .down }
    session.bfdError = bfd?.problem
    session.error =
      status.state == .established
      ? status.withheldFamilies.first.map { .init(message: $0.missingNextHopMessage) }
      : SpeakerResponse.SessionError(status)
    session.routes = routes.isEmpty ? nil : routes.map { SpeakerResponse.Route($0) }
    return session
  }
}

extension SpeakerResponse.Route {
  init(_ route: AnnouncedRoute) {
    self.init(
      prefix: route.prefix.description, nextHop: route.nextHop.map { "\($0)" } ?? "")
    localPref = route.localPref
    communities =
      route.communities.isEmpty ? nil : route.communities.map { "\($0)" }
    services =
      route.sources.isEmpty ? nil : route.sources.map { "\($0.namespace)/\($0.name)" }
  }
}

extension SpeakerResponse.SessionError {
  /// Returns nil if the session has no failure to report.
  init?(_ status: PeerStatus) {
    guard let failure = status.mostRelevantFailure else { return nil }
    switch failure {
    case .notification(let message): self.init(message)
    case .reportedByFRR(let text): self.init(message: text)
    case .notConnected(.refused):
      self.init(reason: .connectionRefused, message: "connection refused")
    case .notConnected(.timedOut): self.init(reason: .noReply, message: "no reply")
    case .notConnected, .rejected, .rejectedAfterCease, .noOpen, .noResponse, .connectionLost,
      .invalidMessage, .unexpectedAS, .duplicateRouterID, .holdTimerExpired, .sendHoldTimerExpired,
      .bfdDown, .replacedByPeer, .settingsChanged, .localShutdown:
      self.init(message: "\(failure)")
    }
  }

  private init(_ notification: NotificationMessage) {
    self.init(
      code: Int(notification.code), subcode: Int(notification.subcode), message: "\(notification)")
    switch (notification.code, notification.subcode) {
    // RFC 4486 §4: the data contains the AFI, the SAFI and the prefix limit.
    case (6, 1) where notification.data.count >= 7:
      prefixLimit = Int(bigEndianBytes: notification.data[3..<7])
    case (6, 2), (6, 4): message = notification.shutdownCommunication ?? ""
    default: break
    }
  }
}

extension SessionState {
  /// Whether a connection attempt is in progress. A connecting session can change state every second, so all such
  /// states are reported as Active to avoid constant writes to the API server.
  fileprivate var isConnecting: Bool {
    switch self {
    case .connect, .active, .openSent, .openConfirm: true
    case .idle, .established: false
    }
  }
}

extension ConfiguredPeer {
  var sessionKey: BGPSessionKey {
    switch endpoint {
    case .address(let address): BGPSessionKey(address, vrf: vrf)
    case .interface(let name): BGPSessionKey(peer: name, vrf: vrf)
    }
  }

  /// The peer's address, or the interface name for an unnumbered session.
  var endpointName: String {
    switch endpoint {
    case .address(let address): "\(address)"
    case .interface(let name): name
    }
  }
}
