package import BGPMessages
package import NetworkAddresses

/// The states of a session (RFC 4271 §8.2.2).
///
/// ```
///  Idle ──▶ Connect ◀──▶ Active        no connection: connecting, or waiting to retry or for the peer to connect
///              │            │
///              └─▶ OpenSent ◀┘          our OPEN has been sent
///                     │
///                OpenConfirm            the peer's OPEN is accepted
///                     │
///                Established            routes are sent; any error returns to Active
/// ```
package enum SessionState: String, Sendable, Hashable, CaseIterable {
  /// No connection is attempted, because the speaker is shutting down or another speaker on this node owns the
  /// sessions.
  case idle = "Idle"
  case connect = "Connect"
  case active = "Active"
  case openSent = "OpenSent"
  case openConfirm = "OpenConfirm"
  case established = "Established"
}

/// The parameters that both sides negotiated for a session.
package struct NegotiatedParameters: Sendable, Hashable {
  package var peerAS: ASNumber
  package var peerIdentifier: IPv4Address
  package var isInternal: Bool
  /// The negotiated hold time. Zero disables the hold timer.
  package var holdTime: Duration
  /// The families that both sides support.
  package var families: Set<AddressFamily>
  /// Whether IPv4 routes may have an IPv6 next hop (RFC 8950).
  package var hasExtendedNextHop: Bool
  /// Whether the peer temporarily retains our routes when the connection is lost (RFC 4724).
  package var retainsRoutes: Bool
  package var format: MessageFormat
  /// The capabilities in the peer's OPEN.
  package var peerCapabilities: [Capability]
}
