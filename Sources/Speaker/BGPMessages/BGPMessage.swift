/// A received BGP-4 message.
///
/// This module is the codec. It converts between values and bytes, and has no sockets, clocks or session state.
///
/// ```
///  bytes ─▶ MessageStream ─▶ RawMessage ─▶ BGPMessage        errors are the NOTIFICATION to send
///  bytes ◀─ OpenMessage, NotificationMessage, RouteRefreshMessage, KeepaliveMessage, UpdatePacker
/// ```
///
/// | RFC | What is implemented |
/// |---|---|
/// | 4271 | all messages |
/// | 4760, 2545, 8950 | IPv4 and IPv6 unicast, next hops of the other family |
/// | 5492, 9072 | capabilities, long optional parameters |
/// | 6793 | four-octet AS numbers, including with peers that support only two octets |
/// | 1997, 4360, 8092 | communities |
/// | 2918, 4724, 8654, 9003 | route refresh, graceful restart, extended messages, shutdown communication |
/// | 7911 | the capability is parsed, but path identifiers are never negotiated |
///
/// The speaker does not use received routes, so the body of an UPDATE is not decoded.
package enum BGPMessage: Sendable, Hashable {
  case open(OpenMessage)
  case update
  case notification(NotificationMessage)
  case keepalive
  case routeRefresh(RouteRefreshMessage)

  /// Decodes the body of a message.
  ///
  /// - Throws: The NOTIFICATION to send in response.
  package init(decoding message: RawMessage) throws(NotificationMessage) {
    switch message.type {
    case .open: self = .open(try OpenMessage(decoding: message.body))
    case .update: self = .update
    case .notification: self = .notification(NotificationMessage(decoding: message.body))
    case .keepalive: self = .keepalive
    case .routeRefresh: self = .routeRefresh(RouteRefreshMessage(decoding: message.body))
    }
  }
}

/// The negotiated session parameters that affect how messages are encoded.
package struct MessageFormat: Sendable, Hashable {
  /// Whether AS_PATH uses four-octet AS numbers (RFC 6793 §4.1).
  package var hasFourOctetASNumbers: Bool
  /// Whether UPDATE, NOTIFICATION and ROUTE-REFRESH messages may be longer than 4096 bytes (RFC 8654 §4).
  package var hasExtendedMessages: Bool

  package init(hasFourOctetASNumbers: Bool = true, hasExtendedMessages: Bool = false) {
    self.hasFourOctetASNumbers = hasFourOctetASNumbers
    self.hasExtendedMessages = hasExtendedMessages
  }

  /// The maximum message length in bytes, including the header.
  package var maximumLength: Int { hasExtendedMessages ? 65535 : 4096 }
}

/// A KEEPALIVE is a header without a body (RFC 4271 §4.4).
package enum KeepaliveMessage {
  package static func encode(into bytes: inout [UInt8]) {
    MessageHeader.encode(.keepalive, bodyLength: 0, into: &bytes)
  }
}
