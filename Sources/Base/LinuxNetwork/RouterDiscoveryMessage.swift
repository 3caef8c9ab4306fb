import NetworkAddresses

/// An ICMPv6 router solicitation or router advertisement (RFC 4861 §4.1, §4.2).
enum RouterDiscoveryMessage: UInt8, Hashable, Sendable {
  case solicitation = 133
  case advertisement = 134

  /// Decodes an ICMPv6 message whose checksum the kernel has verified. Returns nil for other message types and for
  /// messages that did not originate on this link (RFC 4861 §6.1).
  init?(decoding bytes: RawSpan, source: IPAddress, hopLimit: Int32) {
    guard hopLimit == 255, bytes.byte(at: 1) == 0,
      let message = bytes.byte(at: 0).flatMap(Self.init(rawValue:)),
      bytes.byteCount >= message.fixedLength
    else { return nil }
    switch message {
    case .solicitation: break
    case .advertisement: guard source.isLinkLocal else { return nil }
    }
    self = message
  }

  /// The length in bytes of the type, code, checksum and fixed fields, excluding options.
  private var fixedLength: Int {
    switch self {
    case .solicitation: 8
    case .advertisement: 16
    }
  }

  /// Encodes the message, leaving the checksum for the kernel to fill in. An advertisement has no prefixes and a
  /// lifetime of 0, so that no host uses this node as its gateway.
  func encode(macAddress: MACAddress?) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: fixedLength)
    bytes[0] = rawValue
    // Source link-layer address: type 1, length 1 in units of 8 bytes.
    if let macAddress { bytes += [1, 1] + macAddress.bytes }
    return bytes
  }
}
