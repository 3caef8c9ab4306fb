package import NetworkAddresses

/// A TCP segment without data (RFC 9293 §3.1), with its IP and Ethernet headers. It is used to check whether a port is
/// open.
///
/// | Bytes of the segment | Field |
/// |---|---|
/// | 0–1, 2–3 | source and destination port |
/// | 4–7, 8–11 | sequence and acknowledgement number |
/// | 12, 13 | header length in words of 4 bytes, flags |
/// | 14–15, 16–17, 18–19 | window, checksum, urgent pointer |
struct TCPSegment: Hashable, Sendable {
  struct Flags: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    static let syn = Flags(rawValue: 0x02)
    static let rst = Flags(rawValue: 0x04)
    static let ack = Flags(rawValue: 0x10)
  }

  var source: IPAddress
  var destination: IPAddress
  var sourcePort: UInt16
  var destinationPort: UInt16
  var sequence: UInt32
  var acknowledgement: UInt32 = 0
  var flags: Flags

  private static let length = 20
  static let protocolNumber: UInt8 = 6
  private static let ipv4HeaderLength = 20
}

extension TCPSegment {
  /// Decodes a complete frame, or returns nil unless it is TCP over IP.
  ///
  /// Checksums are ignored, because checksum offload often leaves them unset in frames from the same machine.
  init?(decodingFrame frame: RawSpan) {
    guard let header = EthernetHeader(decoding: frame) else { return nil }
    self.init(decodingPacket: frame.extracting(EthernetHeader.length..<frame.byteCount))
    guard header.etherType == (source.family == .ipv4 ? EthernetHeader.ipv4 : EthernetHeader.ipv6)
    else { return nil }
  }

  /// Decodes a packet that starts with its IP header, or returns nil unless it is TCP.
  init?(decodingPacket packet: RawSpan) {
    guard let header = IPHeader(decoding: packet), header.protocolNumber == Self.protocolNumber
    else { return nil }
    (source, destination) = (header.source, header.destination)
    let start = header.length
    guard let sourcePort = packet.bigEndianUInt16(at: start),
      let destinationPort = packet.bigEndianUInt16(at: start + 2),
      let sequence = packet.bigEndianUInt32(at: start + 4),
      let acknowledgement = packet.bigEndianUInt32(at: start + 8),
      let flags = packet.byte(at: start + 13)
    else { return nil }
    self.sourcePort = sourcePort
    self.destinationPort = destinationPort
    self.sequence = sequence
    self.acknowledgement = acknowledgement
    self.flags = Flags(rawValue: flags)
  }

  /// Appends a complete Ethernet frame. The source and destination must be in the same address family.
  func encodeFrame(from sender: MACAddress, to receiver: MACAddress, into bytes: inout [UInt8]) {
    let isIPv4 = destination.family == .ipv4
    EthernetHeader(
      destination: receiver, source: sender,
      etherType: isIPv4 ? EthernetHeader.ipv4 : EthernetHeader.ipv6
    ).encode(into: &bytes)
    let packet = bytes.count
    if isIPv4 {
      bytes.append(bigEndian: 0x4500_0000 | UInt32(Self.ipv4HeaderLength + Self.length))
      // Set the Don't Fragment flag.
      bytes.append(bigEndian: 0x0000_4000 as UInt32)
      bytes += [64, Self.protocolNumber, 0, 0]
      bytes += source.bytes + destination.bytes
      let checksum = InternetChecksum.compute(bytes.span.bytes.extracting(packet..<bytes.count))
      bytes.set(checksum, at: packet + 10)
    } else {
      bytes.append(bigEndian: 0x6000_0000 as UInt32)
      bytes.append(bigEndian: UInt16(Self.length))
      bytes += [Self.protocolNumber, 64]
      bytes += source.bytes + destination.bytes
    }
    let segment = bytes.count
    bytes.append(bigEndian: sourcePort)
    bytes.append(bigEndian: destinationPort)
    bytes.append(bigEndian: sequence)
    bytes.append(bigEndian: acknowledgement)
    bytes += [UInt8(Self.length / 4) << 4, flags.rawValue]
    bytes.append(bigEndian: 0xffff as UInt16)
    bytes.append(bigEndian: 0 as UInt32)
    let checksum = InternetChecksum.compute(
      bytes.span.bytes.extracting(segment..<bytes.count), from: source, to: destination,
      protocolNumber: Self.protocolNumber)
    bytes.set(checksum, at: segment + 16)
    let padding = EthernetHeader.minimumFrameLength - (bytes.count - packet + EthernetHeader.length)
    if padding > 0 { bytes.append(contentsOf: repeatElement(0, count: padding)) }
  }
}

extension [UInt8] {
  /// Returns an IP packet with a TCP reset.
  package static func tcpReset(
    from source: (IPAddress, UInt16), to destination: (IPAddress, UInt16)
  ) -> Self {
    var frame = Self()
    TCPSegment(
      source: source.0, destination: destination.0, sourcePort: source.1,
      destinationPort: destination.1, sequence: 0, flags: .rst
    ).encodeFrame(from: .zero, to: .zero, into: &frame)
    // Remove the Ethernet header and the padding.
    return Self(frame.dropFirst(EthernetHeader.length).prefix(source.0.family == .ipv4 ? 40 : 60))
  }
}
