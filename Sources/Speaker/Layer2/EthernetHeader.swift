package import NetworkAddresses

/// The Ethernet II header (RFC 894): destination (6 bytes), source (6) and EtherType (2). The kernel handles VLAN tags.
package struct EthernetHeader: Hashable, Sendable {
  package var destination: MACAddress
  package var source: MACAddress
  package var etherType: UInt16

  package static let length = 14
  /// The minimum length in bytes, without the frame check sequence (IEEE 802.3 §3.2.8). Shorter frames are zero-padded.
  package static let minimumFrameLength = 60

  package static let arp: UInt16 = 0x0806
  package static let ipv4: UInt16 = 0x0800
  package static let ipv6: UInt16 = 0x86dd

  package func encode(into bytes: inout [UInt8]) {
    bytes.append(destination)
    bytes.append(source)
    bytes.append(bigEndian: etherType)
  }
}

extension EthernetHeader {
  /// Returns nil if the frame is shorter than the header.
  package init?(decoding frame: RawSpan) {
    guard let destination = frame.macAddress(at: 0), let source = frame.macAddress(at: 6),
      let etherType = frame.bigEndianUInt16(at: 12)
    else { return nil }
    self.init(destination: destination, source: source, etherType: etherType)
  }
}
