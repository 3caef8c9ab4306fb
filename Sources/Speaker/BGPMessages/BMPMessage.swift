package import NetworkAddresses

/// A message to a monitoring station (BMP, RFC 7854). Stations never respond, so there is no decoder.
///
/// Each message begins with the version (3), the four-byte total length, and the type.
package enum BMPMessage: Sendable, Hashable {
  case initiation(systemName: String, description: String)
  case peerUp(PerPeerHeader, PeerUpInfo)
  case peerDown(PerPeerHeader, PeerDownReason)
  /// A complete UPDATE that was sent to the peer, reported as post-policy Adj-RIB-Out (RFC 8671).
  case routeMonitoring(PerPeerHeader, update: ArraySlice<UInt8>)
  case termination

  /// The 42-byte per-peer header (RFC 7854 §4.2): type (1 byte), flags (1), distinguisher (8), address (16), AS (4),
  /// identifier (4), seconds (4) and microseconds (4).
  package struct PerPeerHeader: Sendable, Hashable {
    package var address: IPAddress
    package var asNumber: ASNumber
    package var identifier: IPv4Address
    package var hasFourOctetASNumbers: Bool
    /// The time of the event, measured from the Unix epoch.
    package var time: Duration

    package init(
      address: IPAddress, asNumber: ASNumber, identifier: IPv4Address,
      hasFourOctetASNumbers: Bool = true, time: Duration = .zero
    ) {
      self.address = address
      self.asNumber = asNumber
      self.identifier = identifier
      self.hasFourOctetASNumbers = hasFourOctetASNumbers
      self.time = time
    }
  }

  /// The body of a Peer Up notification (RFC 7854 §4.10). Both OPEN messages include their headers.
  package struct PeerUpInfo: Sendable, Hashable {
    package var localAddress: IPAddress
    package var localPort: UInt16
    package var remotePort: UInt16
    package var sentOpen: [UInt8]
    package var receivedOpen: [UInt8]

    package init(
      localAddress: IPAddress, localPort: UInt16, remotePort: UInt16, sentOpen: [UInt8],
      receivedOpen: [UInt8]
    ) {
      self.localAddress = localAddress
      self.localPort = localPort
      self.remotePort = remotePort
      self.sentOpen = sentOpen
      self.receivedOpen = receivedOpen
    }
  }

  /// The reason in a Peer Down notification (RFC 7854 §4.9).
  package enum PeerDownReason: Sendable, Hashable {
    /// This speaker closed the session, with or without a NOTIFICATION.
    case local(NotificationMessage?)
    /// The peer closed the session, or the connection was lost.
    case remote(NotificationMessage?)
  }
}

extension BMPMessage {
  private static let version: UInt8 = 3

  private var type: UInt8 {
    switch self {
    case .routeMonitoring: 0
    case .peerDown: 2
    case .peerUp: 3
    case .initiation: 4
    case .termination: 5
    }
  }

  package func encode(into bytes: inout [UInt8]) {
    var body: [UInt8] = []
    switch self {
    case .initiation(let systemName, let description):
      body.append(type: 1, text: description)
      body.append(type: 2, text: systemName)
    case .peerUp(let peer, let info):
      peer.encode(isAdjRIBOut: false, into: &body)
      // The address field has 16 bytes. An IPv4 address is padded with leading zeros.
      body.append(bigEndian: info.localAddress.number)
      body.append(bigEndian: info.localPort)
      body.append(bigEndian: info.remotePort)
      body += info.sentOpen + info.receivedOpen
    case .peerDown(let peer, let reason):
      peer.encode(isAdjRIBOut: false, into: &body)
      switch reason {
      case .local(let notification?):
        body.append(1)
        notification.encode(into: &body)
      case .local(nil):
        // Reason 2 is followed by an FSM event code, where 0 means that no event applies.
        body += [2, 0, 0]
      case .remote(let notification?):
        body.append(3)
        notification.encode(into: &body)
      case .remote(nil): body.append(4)
      }
    case .routeMonitoring(let peer, let update):
      peer.encode(isAdjRIBOut: true, into: &body)
      body += update
    case .termination:
      // Reason 0: session administratively closed.
      body += [0, 1, 0, 2, 0, 0]
    }
    bytes.append(Self.version)
    bytes.append(bigEndian: UInt32(truncatingIfNeeded: body.count + 6))
    bytes.append(type)
    bytes += body
  }

  /// Encodes a Route Monitoring message for each UPDATE in `messages`, the raw bytes that were sent to the peer.
  package static func encodeRouteMonitoring(
    for peer: PerPeerHeader, messages: [UInt8], into bytes: inout [UInt8]
  ) {
    var rest = messages[...]
    while rest.count >= MessageHeader.length {
      let start = rest.startIndex
      let length = Int(rest[start + 16]) << 8 | Int(rest[start + 17])
      guard length >= MessageHeader.length, length <= rest.count else { return }
      if rest[start + 18] == MessageType.update.rawValue {
        Self.routeMonitoring(peer, update: rest.prefix(length)).encode(into: &bytes)
      }
      rest = rest.dropFirst(length)
    }
  }
}

extension BMPMessage.PerPeerHeader {
  /// Encodes the per-peer header.
  ///
  /// - Parameter isAdjRIBOut: Whether the message contains advertised routes. The O flag has no meaning in other
  ///   messages (RFC 8671 §4).
  fileprivate func encode(isAdjRIBOut: Bool, into bytes: inout [UInt8]) {
    // Flags: V is IPv6, L is post-policy, A is two-octet AS numbers, and O is Adj-RIB-Out.
    let flags: UInt8 =
      (address.family == .ipv6 ? 0x80 : 0) | (isAdjRIBOut ? 0x50 : 0)
      | (hasFourOctetASNumbers ? 0 : 0x20)
    // Peer type 0 is a global instance peer, which has no distinguisher.
    bytes += [0, flags]
    bytes.append(bigEndian: UInt64(0))
    // The address field has 16 bytes. An IPv4 address is padded with leading zeros.
    bytes.append(bigEndian: address.number)
    bytes.append(bigEndian: asNumber.rawValue)
    bytes.append(bigEndian: identifier.rawValue)
    bytes.append(bigEndian: UInt32(truncatingIfNeeded: time.components.seconds))
    bytes.append(
      bigEndian: UInt32(truncatingIfNeeded: time.components.attoseconds / 1_000_000_000_000))
  }
}

extension [UInt8] {
  fileprivate mutating func append(type: UInt16, text: String) {
    append(bigEndian: type)
    append(bigEndian: UInt16(truncatingIfNeeded: text.utf8.count))
    append(contentsOf: text.utf8)
  }
}
