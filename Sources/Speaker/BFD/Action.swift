/// An action that the caller of ``BFDStateMachine`` must perform. Actions must be performed in order. Sessions are
/// identified by local discriminator.
package enum Action: Hashable, Sendable {
  /// Send a Control packet to the peer's single-hop or multihop port, according to `kind`.
  case send(ControlPacket, session: UInt32, kind: SessionKind)
  /// Send an echo packet, which the peer loops back. See ``EchoFrame``.
  case sendEcho(session: UInt32)
  case report(SessionTransition)
  /// The session was removed, so close its socket.
  case close(session: UInt32)
}
