/// The transition of a BFD session into or out of the Up state.
package struct SessionTransition: Hashable, Sendable {
  package var key: SessionKey
  package var event: Event

  package enum Event: Hashable, Sendable {
    case up
    case down(DownReason)
  }
}

/// The reason why a session went down.
package enum DownReason: String, Hashable, Sendable, CaseIterable {
  /// No Control packet arrived within the detection time, because the path or the peer has failed.
  case detectionTimeExpired
  case echoFailed
  /// The peer reports a path failure, usually because it receives no packets from this end.
  case neighborSignaledDown
  /// The peer sent Down without reporting a path failure. Its session restarted, but the path still works.
  case neighborRestarted
  /// The peer's administrator disabled BFD. This implies nothing about the path (RFC 5882 §4.2), so BGP stays up.
  case neighborAdministrativelyDown
}
