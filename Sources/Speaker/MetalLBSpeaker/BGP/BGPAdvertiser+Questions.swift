import Announcement
import BGP
import BGPMessages
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Responds to queries about this node's sessions and the routes advertised to its peers.
extension BGPAdvertiser {
  func answer(
    _ question: SpeakerQuestion, about subject: QuestionSubject?, in view: SpeakerView,
    into answer: inout SpeakerAnswer
  ) async {
    guard question.wants(.peers) else { return }
    let routes = await speaker.announcedRoutes()
    answer.peers = speaker.peers.map { reporter.session($0, routes[$0.name] ?? []) }
  }
}

extension SpeakerAnswer.Route {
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

extension SpeakerAnswer.SessionError {
  /// Returns nil if the session has no failure to report.
  init?(_ status: PeerStatus) {
    guard let failure = status.explainingFailure else { return nil }
    switch failure {
    case .notification(let message): self.init(message)
    case .reported(let text): self.init(message: text)
    case .notConnected(.refused): self.init(message: Self.refused)
    case .notConnected(.timedOut): self.init(message: Self.noReply)
    case .notConnected, .rejected, .rejectedSince, .noOpen, .noAnswer, .connectionLost,
      .invalidMessage, .unexpectedAS, .sameIdentifier, .holdTimerExpired, .sendHoldTimerExpired,
      .bfdDown, .replacedByPeer, .settingsChanged, .ended:
      self.init(message: "\(failure)")
    }
  }

  private init(_ notification: NotificationMessage) {
    let text: String
    switch (notification.code, notification.subcode) {
    // RFC 4486 §4: the data contains the AFI, the SAFI and the prefix limit.
    case (6, 1) where notification.data.count >= 7:
      let limit = notification.data[3..<7].reduce(0) { $0 << 8 | UInt32($1) }
      text = "\(limit)"
    case (6, 2), (6, 4): text = notification.text ?? ""
    default: text = "\(notification)"
    }
    self.init(
      code: Int(notification.code), subcode: Int(notification.subcode), message: text)
  }
}
