import Announcement
import BGP
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Reports the sessions of this node to users: in events on the BGPPeers, and in `BGPSessionState` objects.
final class BGPSessionReporter: ServiceLifecycle.Service, NodeStatusSource {
  /// A point in time on both the monotonic and the wall clock, cached so that repeated conversions give the same
  /// result.
  private struct Moment {
    var instant: ContinuousClock.Instant
    var timestamp: Timestamp
  }

  let statusQueue: WorkQueue<BGPSessionSubject>
  private let speaker: any RouteAnnouncing
  private let sessions: BGPSessions
  /// Nil without BFD.
  private let paths: BGPPathWatch?
  private let reach: BGPReachFollower
  private let check: ConfigurationCheck
  private let recorder: EventRecorder
  private let node: String
  private let time: TimeSource
  private let moments = Mutex<[String: Moment]>([:])
  private let told = Mutex<Set<BGPSessionSubject>>([])
  private let passwords = SessionPasswords()

  init(
    node: String, speaker: any RouteAnnouncing, sessions: BGPSessions, paths: BGPPathWatch?,
    reach: BGPReachFollower, check: ConfigurationCheck, recorder: EventRecorder, time: TimeSource
  ) {
    self.speaker = speaker
    self.sessions = sessions
    self.paths = paths
    self.reach = reach
    self.check = check
    self.recorder = recorder
    self.node = node
    self.time = time
    statusQueue = WorkQueue(time: time)
  }

  /// Follows the sessions and the paths until graceful shutdown.
  func run() async throws {
    await withDiscardingTaskGroup { group in
      group.addTask { [self] in
        guard let paths else { return }
        for await _ in paths.changes.cancelOnGracefulShutdown() {
          refresh()
          check.schedule()
        }
      }
      for await report in speaker.reports.cancelOnGracefulShutdown() {
        tell(report)
        refresh()
        reach.schedule(after: report.event)
        if report.event == .cannotAccept { check.schedule() }
      }
      group.cancelAll()
    }
  }

  /// Queues all sessions for a status update, including those that were added or removed.
  func refresh() {
    paths?.refresh()
    let subjects = Set(sessions.peers.map(\.subject))
    let gone = told.withLock { told in
      defer { told = subjects }
      return told.subtracting(subjects)
    }
    for subject in subjects.union(gone) { statusQueue.add(subject) }
  }

  // MARK: Events

  private func tell(_ report: PeerReport) {
    guard let peer = sessions.peers.first(where: { $0.name == report.peer }) else { return }
    let type: EventType
    let reason: EventReason
    let message: String
    switch report.event {
    case .established:
      (type, reason) = (.normal, .sessionUp)
      message = "node \"\(node)\" established a BGP session with \(peer.seriesName)"
    case .lost(let failure):
      (type, reason) = (.warning, .sessionDown)
      message = "node \"\(node)\" lost its BGP session with \(peer.seriesName): \(failure)"
    case .failed(let failure):
      (type, reason) = (.warning, .sessionFailed)
      message =
        "node \"\(node)\" cannot establish a BGP session with \(peer.seriesName): \(failure)"
    case .noNextHop(let family):
      (type, reason) = (.warning, .noNextHop)
      message =
        "node \"\(node)\" cannot advertise \(family) addresses to \(peer.seriesName): \(family.noNextHop)"
    // ``ConfigurationCheck`` reports `cannotAccept`.
    case .synchronized, .cannotAccept: return
    }
    recorder.record(type, reason: reason.rawValue, message, on: peer.source.reference)
  }

  // MARK: Objects

  func desired(_ subject: BGPSessionSubject) -> NodeStatusWriter<BGPSessionState>.Desired {
    guard let peer = sessions.peers.first(where: { $0.subject == subject }) else { return .absent }
    guard let status = speaker.peers.first(where: { $0.name == peer.name }) else {
      return .undecided
    }
    let session = session(status)
    var contents = BGPSessionState.Status()
    contents.node = node
    contents.peer = peer.text
    contents.vrf = peer.vrf.isEmpty ? nil : peer.vrf
    contents.bgpStatus = status.state.isConnecting ? .active : session.state
    contents.bfdStatus = session.bfd.map { $0 == .up ? .up : .down } ?? .notApplicable
    var extensions = BGPSessionState.Extensions(session)
    extensions.refusedSince = status.failingSince == nil ? nil : session.since
    extensions.lastError =
      status.withheldFamilies.first?.noNextHop ?? status.explainingFailure.map { "\($0)" }
    contents.extensions = extensions
    return .contents(contents)
  }

  /// Returns the complete user-visible state of a session. The status object contains a subset. To add a field, see
  /// ``SessionDetail``.
  func session(
    _ status: PeerStatus, _ routes: [AnnouncedRoute] = []
  ) -> SpeakerAnswer.Session {
    let name = status.name
    let isEstablished = status.state == .established
    var session = SpeakerAnswer.Session(
      peer: name, state: .init(rawValue: status.state.rawValue),
      since: timestamp(status.failingSince ?? status.since, name))
    session.sent = routes.count
    session.details = SessionDetail.values(of: status)
    session.bfd = paths?.status(of: name) ?? status.isPathUp.map { $0 ? .up : .down }
    session.bfdError = paths?.problem(of: name)
    session.error =
      isEstablished
      ? status.withheldFamilies.first.map { SpeakerAnswer.SessionError(message: $0.noNextHop) }
      : SpeakerAnswer.SessionError(status)
    session.routes = routes.isEmpty ? nil : routes.map { SpeakerAnswer.Route($0) }
    session.pendingSettings = sessions.peers.first { $0.name == name }
      .flatMap { passwords.pending(status, $0) }
    return session
  }

  private func timestamp(_ instant: ContinuousClock.Instant, _ name: String) -> Timestamp {
    let moment = moments.withLock { moments in
      if let known = moments[name], known.instant == instant { return known }
      let new = Moment(
        instant: instant, timestamp: time.wall.advanced(by: instant - time.now).inWholeSeconds)
      moments[name] = new
      return new
    }
    return moment.timestamp
  }
}

extension AddressFamily {
  /// A message that explains why routes of this family are not advertised and how to fix it.
  var noNextHop: String {
    "the node has no \(self) address to use as the next hop: add an \(self) address to the interface that connects to the router"
  }
}

extension SessionState {
  /// Whether a connection attempt is in progress. These states can change every second, so they are reported as one
  /// state to avoid writes to the API server.
  fileprivate var isConnecting: Bool {
    switch self {
    case .connect, .active, .openSent, .openConfirm: true
    case .idle, .established: false
    }
  }
}

extension ConfiguredPeer {
  var subject: BGPSessionSubject {
    switch endpoint {
    case .address(let address): BGPSessionSubject(address, vrf: vrf)
    case .interface(let name): BGPSessionSubject(peer: name, vrf: vrf)
    }
  }

  /// The address, or the interface of an unnumbered session.
  var text: String {
    switch endpoint {
    case .address(let address): "\(address)"
    case .interface(let name): name
    }
  }

  /// The value of the `peer` metric label: `ADDRESS:PORT`, or the name of an interface.
  var seriesName: String {
    switch endpoint {
    case .address(.v4(let address)): "\(address):\(port)"
    case .address(.v6(let address)): "[\(address)]:\(port)"
    case .interface(let name): name
    }
  }
}
