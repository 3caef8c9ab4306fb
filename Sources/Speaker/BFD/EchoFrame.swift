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
    guard let etherType = frame.readInteger(at: 12, as: UInt16.self) else { return nil }
    let isIPv4 = etherType == 0x0800
    guard isIPv4 || etherType == 0x86dd,
      let destinationMAC = MACAddress(bytes: frame.copyBytes(in: 0..<6)),
      let sourceMAC = MACAddress(bytes: frame.copyBytes(in: 6..<12)),
      // Accept IPv4 with a 20-byte header, or IPv6.
      let version = frame.readInteger(at: 14, as: UInt8.self),
      isIPv4 ? version == 0x45 : version >> 4 == 6,
      let protocolNumber = frame.readInteger(at: isIPv4 ? 23 : 20, as: UInt8.self),
      protocolNumber == 17,
      let timeToLive = frame.readInteger(at: isIPv4 ? 22 : 21, as: UInt8.self),
      let source = IPAddress(bytes: frame.copyBytes(in: isIPv4 ? 26..<30 : 22..<38)),
      let destination = IPAddress(bytes: frame.copyBytes(in: isIPv4 ? 30..<34 : 38..<54))
    else { return nil }
    let datagram = isIPv4 ? 34 : 54
    switch frame.readInteger(at: datagram + 2, as: UInt16.self) {
    case Self.port:
      guard let session = frame.readInteger(at: datagram + 12, as: UInt32.self) else { return nil }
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
    datagram.replaceSubrange(
      6..<8, with: Self.bigEndianBytes(of: checksum == 0 ? 0xffff : checksum))

    bytes += destinationMAC.bytes + sourceMAC.bytes
    switch source {
    case .v4:
      // DSCP CS6 (network control).
      var header: [UInt8] = [0x45, 0xc0, 0, 36, 0, 0, 0, 0, timeToLive, 17, 0, 0]
      header += source.bytes + destination.bytes
      let checksum = InternetChecksum.compute(header.span.bytes)
      header.replaceSubrange(10..<12, with: Self.bigEndianBytes(of: checksum))
      bytes += [0x08, 0x00] + header
    case .v6:
      bytes += [0x86, 0xdd, 0x6c, 0, 0, 0, 0, 16, 17, timeToLive]
      bytes += source.bytes + destination.bytes
    }
    bytes += datagram
  }

  private static func bigEndianBytes(of number: UInt16) -> [UInt8] {
    [UInt8(number >> 8), UInt8(truncatingIfNeeded: number)]
  }
}

extension RawSpan {
  /// Reads a number in network byte order. Returns nil if it is out of bounds.
  fileprivate func readInteger<Number: FixedWidthInteger & BitwiseCopyable>(
    at offset: Int, as type: Number.Type
  ) -> Number? {
    guard offset <= byteCount - MemoryLayout<Number>.size else { return nil }
    return Number(bigEndian: unsafeLoadUnaligned(fromByteOffset: offset, as: type))
  }

  /// Copies a range of bytes. Returns an empty array if the range is out of bounds.
  fileprivate func copyBytes(in range: Range<Int>) -> [UInt8] {
    guard range.upperBound <= byteCount else { return [] }
    return extracting(range).withUnsafeBytes { Array($0) }
  }
}
