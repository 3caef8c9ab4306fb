import NetworkAddresses

/// The addresses and the protocol in an IPv4 header (RFC 791 §3.1) or an IPv6 header (RFC 8200 §3).
struct IPHeader: Hashable, Sendable {
  var source: IPAddress
  var destination: IPAddress
  /// The protocol of the payload. IPv6 extension headers are not skipped.
  var protocolNumber: UInt8
  /// The offset of the payload in bytes.
  var length: Int

  /// Decodes the start of a packet. Returns nil for a fragment other than the first, which has no transport header.
  init?(decoding packet: RawSpan) {
    guard let first = packet.byte(at: 0) else { return nil }
    if first >> 4 == 4, first & 15 >= 5, let number = packet.byte(at: 9),
      let fragment = packet.bigEndianUInt16(at: 6), fragment & 0x1fff == 0,
      let source = packet.ipv4Address(at: 12), let destination = packet.ipv4Address(at: 16)
    {
      (self.source, self.destination) = (.v4(source), .v4(destination))
      (protocolNumber, length) = (number, Int(first & 15) * 4)
    } else if first >> 4 == 6, let number = packet.byte(at: 6),
      let source = packet.ipv6Address(at: 8), let destination = packet.ipv6Address(at: 24)
    {
      (self.source, self.destination) = (.v6(source), .v6(destination))
      (protocolNumber, length) = (number, 40)
    } else {
      return nil
    }
  }
}
