package import NetworkAddresses

/// An Ethernet frame that carries BFD over UDP, without a VLAN tag, IPv4 options or IPv6 extension headers.
///
/// An echo packet (RFC 5880 §6.8.8, RFC 5881 §4) is addressed to its own sender, so that the peer's kernel forwards it
/// back. The local routing table would never send such a packet to the peer, so complete frames are sent and received.
/// All addresses for an echo frame are taken from a frame that the peer sent.
package struct EchoFrame: Hashable, Sendable {
  package var destinationMAC: MACAddress
  package var sourceMAC: MACAddress
  package var source: IPAddress
  package var destination: IPAddress
  package var timeToLive: UInt8
  package var content: Content

  package enum Content: Hashable, Sendable {
    /// An echo packet. Its payload identifies the session by the sender's local discriminator.
    case echo(session: UInt32)
    case control
  }

  package static let port: UInt16 = 3785

  /// Decodes a frame. Returns nil unless it contains an echo packet or a single-hop Control packet.
  package init?(decoding frame: RawSpan) {
    guard let etherType = frame.bigEndianUInt16(at: 12) else { return nil }
    let isIPv4 = etherType == 0x0800
    let family: AddressFamily = isIPv4 ? .ipv4 : .ipv6
    guard isIPv4 || etherType == 0x86dd,
      let destinationMAC = frame.macAddress(at: 0), let sourceMAC = frame.macAddress(at: 6),
      // Accept IPv4 with a 20-byte header, or IPv6.
      let version = frame.byte(at: 14), isIPv4 ? version == 0x45 : version >> 4 == 6,
      frame.byte(at: isIPv4 ? 23 : 20) == 17,
      let timeToLive = frame.byte(at: isIPv4 ? 22 : 21),
      let source = frame.ipAddress(at: isIPv4 ? 26 : 22, family: family),
      let destination = frame.ipAddress(at: isIPv4 ? 30 : 38, family: family)
    else { return nil }
    let datagram = isIPv4 ? 34 : 54
    switch frame.bigEndianUInt16(at: datagram + 2) {
    case Self.port:
      guard let session = frame.bigEndianUInt32(at: datagram + 12) else { return nil }
      content = .echo(session: session)
    case SessionKind.singleHop.port:
      content = .control
    default:
      return nil
    }
    self.destinationMAC = destinationMAC
    self.sourceMAC = sourceMAC
    self.source = source
    self.destination = destination
    self.timeToLive = timeToLive
  }

  /// Creates an echo frame addressed to the source MAC address of `received`.
  package init(toSenderOf received: EchoFrame, session: UInt32) {
    destinationMAC = received.sourceMAC
    sourceMAC = received.destinationMAC
    source = received.destination
    destination = received.destination
    timeToLive = 255
    content = .echo(session: session)
  }

  /// Appends the frame of an echo packet. The payload is version 1, length 8, two reserved bytes and the discriminator.
  package func encode(into bytes: inout [UInt8]) {
    guard case .echo(let session) = content else { return }
    var datagram: [UInt8] = []
    datagram.append(bigEndian: Self.port)
    datagram.append(bigEndian: Self.port)
    datagram.append(bigEndian: 16 as UInt16)
    datagram.append(bigEndian: 0 as UInt16)
    datagram += [1, 8, 0, 0]
    datagram.append(bigEndian: session)
    let checksum = InternetChecksum.compute(
      datagram.span.bytes, from: source, to: destination, protocolNumber: 17)
    // Send a computed checksum of 0 as 0xffff, because in UDP 0 means that there is no checksum.
    datagram.set(checksum == 0 ? 0xffff : checksum, at: 6)

    bytes += destinationMAC.bytes + sourceMAC.bytes
    switch source {
    case .v4:
      // DSCP CS6 (network control).
      var header: [UInt8] = [0x45, 0xc0, 0, 36, 0, 0, 0, 0, timeToLive, 17, 0, 0]
      header += source.bytes + destination.bytes
      let checksum = InternetChecksum.compute(header.span.bytes)
      header.set(checksum, at: 10)
      bytes += [0x08, 0x00] + header
    case .v6:
      bytes += [0x86, 0xdd, 0x6c, 0, 0, 0, 0, 16, 17, timeToLive]
      bytes += source.bytes + destination.bytes
    }
    bytes += datagram
  }
}
