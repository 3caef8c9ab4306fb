package import BGPMessages

extension SessionFailure {
  /// The NOTIFICATION to send to the peer, or nil if the connection is closed without one or is already closed.
  package var notification: NotificationMessage? {
    switch self {
    case .notConnected, .rejected, .rejectedAfterCease, .connectionLost, .notification,
      .replacedByPeer,
      .reportedByFRR:
      nil
    case .invalidMessage(let notification): notification
    case .unexpectedAS: .badPeerAS
    case .duplicateRouterID: .badIdentifier
    case .holdTimerExpired, .noOpen, .noResponse: .holdTimerExpired
    case .sendHoldTimerExpired: .sendHoldTimerExpired
    case .bfdDown: .cease(.bfdDown)
    case .settingsChanged: .cease(.otherConfigurationChange)
    case .localShutdown: .cease(.administrativeShutdown)
    }
  }
}

extension SessionFailure: CustomStringConvertible {
  /// A one-sentence explanation that names the field to change, if there is one.
  package var description: String {
    switch self {
    case .notConnected(let error): error.description
    case .rejected:
      "the peer accepts connections but closes them immediately: it may have no neighbor configured for this node's address, be backing off after an error, still hold the previous session, or be waiting for BFD, which needs spec.bfdProfile and a spec.peerAddress that is not a virtual (VRRP) address"
    case .rejectedAfterCease(let message):
      "the peer is closing all connections after sending \(message): either the session is still shut down on the peer, or this node is no longer configured as a neighbor"
    case .noOpen:
      "the peer accepted the connection but sent no OPEN message: packets are being dropped, or spec.extensions.ttlSecurityHops is set but TTL security is not enabled on the peer"
    case .noResponse:
      "the peer stopped responding after its first messages: it went down or is dropping this node's packets; if the peer uses TTL security (GTSM), set spec.extensions.ttlSecurityHops"
    case .connectionLost: "the connection was closed without a NOTIFICATION"
    case .notification(let message):
      "the peer closed the session: \(message)\(Self.advice(for: message))"
    case .invalidMessage(let notification): "the peer sent an invalid message: \(notification)"
    case .unexpectedAS(let number):
      "the peer is in AS \(number), which does not match spec.peerASN or spec.dynamicASN: correct the BGPPeer"
    case .duplicateRouterID(let identifier):
      "the peer also uses router ID \(identifier): set a different ID in spec.routerID"
    case .holdTimerExpired: "the hold timer expired without a message from the peer"
    case .sendHoldTimerExpired:
      "the send hold timer expired because the peer stopped reading messages"
    case .bfdDown: "the BFD session went down"
    case .replacedByPeer: "the peer opened a new session"
    case .settingsChanged: "the configuration changed"
    case .localShutdown: "this speaker closed the session"
    case .reportedByFRR(let text): text
    }
  }

  /// Returns troubleshooting advice for a NOTIFICATION received in response to our OPEN or routes.
  private static func advice(for message: NotificationMessage) -> String {
    switch (message.code, message.subcode) {
    case (2, 2): "; the peer expects a different ASN: check spec.myASN and spec.localASN"
    case (2, 3): "; the peer uses the same router ID: set a different ID in spec.routerID"
    case (2, 7): "; the required address families are not enabled on the peer"
    case (6, 1):
      "; the peer's prefix limit is too low, and the session may have to be reset on the peer"
    default: ""
    }
  }
}

extension SessionFailure.ConnectionError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .refused: "connection refused: no BGP daemon is listening on the peer's address and port"
    case .timedOut:
      "the connection timed out: the peer is down, a firewall is blocking the connection, or the passwords do not match (or only one side has a password)"
    case .unreachable: "there is no route to the peer"
    case .noNeighbor: "no router advertisements were received on the interface"
    case .noSourceAddress(let address):
      "the address \(address) in spec.sourceAddress is not assigned to the node"
    case .noDevice(let name): "the node has no interface or VRF \"\(name)\""
    case .system(let text): text
    }
  }
}
