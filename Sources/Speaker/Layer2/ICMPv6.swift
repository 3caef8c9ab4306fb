package import NetworkAddresses

/// The 40-byte IPv6 header (RFC 8200 §3) that directly precedes an ICMPv6 message: version and flow label (4 bytes),
/// payload length (2), next header (1, always 58), hop limit (1), source (16) and destination (16).
struct ICMPv6Header: Hashable, Sendable {
  var hopLimit: UInt8
  var source: IPv6Address
  var destination: IPv6Address

  static let length = 40
  static let nextHeader: UInt8 = 58

  /// Decodes the header and checks that the message is complete. `message` is the range of the message in `packet`.
  static func decode(
    _ packet: RawSpan
  ) throws(NeighborDiscoveryError) -> (header: ICMPv6Header, message: Range<Int>) {
    guard let version = packet.byte(at: 0), let payloadLength = packet.bigEndianUInt16(at: 4),
      let nextHeader = packet.byte(at: 6), let hopLimit = packet.byte(at: 7),
      let source = packet.ipv6Address(at: 8), let destination = packet.ipv6Address(at: 24),
      packet.byteCount >= length + Int(payloadLength)
    else { throw .truncated(actual: packet.byteCount) }
    guard version >> 4 == 6, nextHeader == Self.nextHeader else { throw .notNeighborDiscovery }
    return (
      ICMPv6Header(hopLimit: hopLimit, source: source, destination: destination),
      length..<length + Int(payloadLength)
    )
  }

  /// Appends the header, calls `body` to append the message, and then writes the checksum to bytes 2 and 3 of the
  /// message.
  func encode(into bytes: inout [UInt8], _ body: (inout [UInt8]) -> Void) {
    let start = bytes.count
    bytes.append(bigEndian: 0x6000_0000 as UInt32)
    bytes.append(bigEndian: 0 as UInt16)
    bytes.append(Self.nextHeader)
    bytes.append(hopLimit)
    bytes.append(source)
    bytes.append(destination)
    let message = bytes.count
    body(&bytes)
    bytes.set(UInt16(truncatingIfNeeded: bytes.count - message), at: start + 4)
    let checksum = checksum(of: bytes.span.bytes.extracting(message..<bytes.count))
    bytes.set(checksum, at: message + 2)
  }

  /// Computes the checksum over the pseudo-header and the message (RFC 8200 §8.1).
  func checksum(of message: RawSpan) -> UInt16 {
    InternetChecksum.compute(
      message, from: .v6(source), to: .v6(destination), protocolNumber: Self.nextHeader)
  }
}

/// The reason why a packet is not a valid neighbor discovery message (RFC 4861 §7.1).
package enum NeighborDiscoveryError: Error, Hashable, Sendable {
  case truncated(actual: Int)
  /// The packet is not IPv6 or not ICMPv6, or it is an ICMPv6 message of another type.
  case notNeighborDiscovery
  /// The hop limit is not 255, which means that a router forwarded the packet from another link.
  case hopLimit(UInt8)
  case checksum
  case code(UInt8)
  /// The target is a multicast address.
  case multicastTarget
  /// An option has length 0 or extends past the end of the message.
  case option
  /// The source address is unspecified, but the message is not a valid duplicate address detection probe
  /// (RFC 4861 §7.1.1).
  case unspecifiedSource
  /// A multicast advertisement with the solicited flag (RFC 4861 §7.1.2).
  case solicitedMulticast
}

extension IPv6Address {
  /// ff02::1, all nodes on the link (RFC 4291 §2.7.1).
  package static let allNodes = IPv6Address(rawValue: 0xff02 << 112 | 1)

  /// The solicited-node multicast group of this address: ff02::1:ffXX:XXXX, where XX:XXXX is the address's low 24 bits
  /// (RFC 4291 §2.7.1).
  package var solicitedNodeGroup: IPv6Address {
    IPv6Address(rawValue: 0xff02 << 112 | 0x1_ff00_0000 | rawValue & 0xff_ffff)
  }

  /// The MAC address of a multicast group: 33:33 followed by the low 32 bits of the address (RFC 2464 §7).
  package var multicastMACAddress: MACAddress {
    MACAddress(number: 0x3333 << 32 | UInt64(truncatingIfNeeded: rawValue & 0xffff_ffff))
      ?? .broadcast
  }
}
