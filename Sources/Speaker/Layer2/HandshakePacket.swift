package import NetworkAddresses

/// An IP packet that starts, accepts or rejects a TCP connection.
package struct HandshakePacket: Hashable, Sendable {
  package enum Kind: Hashable, Sendable {
    /// A SYN. The maximum segment size is nil unless it is the first option, as it is in all common TCP stacks.
    case syn(maximumSegmentSize: UInt16?)
    case synAck
    case reset
    /// An ICMP or ICMPv6 Destination Unreachable message about a TCP segment (RFC 792, RFC 4443 §3.1).
    case unreachable(code: UInt8)
  }

  package var kind: Kind
  package var source: IPAddress
  package var destination: IPAddress
  /// The sequence number of the connection's SYN. Unlike addresses and ports, NAT does not change it.
  package var initialSequenceNumber: UInt32

  package init(
    _ kind: Kind, from source: IPAddress, to destination: IPAddress, initialSequenceNumber: UInt32
  ) {
    self.kind = kind
    self.source = source
    self.destination = destination
    self.initialSequenceNumber = initialSequenceNumber
  }

  /// Decodes a packet that starts with its IP header. Returns nil for all other kinds of packets.
  package init?(decoding packet: RawSpan) {
    guard let header = IPHeader(decoding: packet) else { return nil }
    (source, destination) = (header.source, header.destination)
    let start = header.length
    if let segment = TCPSegment(decodingPacket: packet) {
      if segment.flags.isSuperset(of: [.syn, .ack]) || segment.flags.isSuperset(of: [.rst, .ack]) {
        kind = segment.flags.contains(.syn) ? .synAck : .reset
        initialSequenceNumber = segment.acknowledgement &- 1
        return
      }
      guard segment.flags.contains(.syn) else { return nil }
      // RFC 9293 §3.2: the option has the kind 2 and the length 4.
      let hasOption =
        (packet.byte(at: start + 12) ?? 0) >> 4 > 5
        && packet.bigEndianUInt16(at: start + 20) == 0x0204
      kind = .syn(maximumSegmentSize: hasOption ? packet.bigEndianUInt16(at: start + 22) : nil)
      initialSequenceNumber = segment.sequence
      return
    }
    let (number, type): (UInt8, UInt8) = source.family == .ipv4 ? (1, 3) : (58, 1)
    guard header.protocolNumber == number, packet.byte(at: start) == type,
      let code = packet.byte(at: start + 1), packet.byteCount >= start + 8,
      let quoted = IPHeader(decoding: packet.extracting((start + 8)..<packet.byteCount)),
      quoted.protocolNumber == TCPSegment.protocolNumber,
      let sequence = packet.bigEndianUInt32(at: start + 8 + quoted.length + 4)
    else { return nil }
    (kind, initialSequenceNumber) = (.unreachable(code: code), sequence)
  }
}
