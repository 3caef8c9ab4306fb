import NetworkAddresses

/// The address of a member: an IP address and one port for both UDP and TCP.
///
/// On the wire, an IPv4 address has 4 bytes, or 16 (`::ffff:a.b.c.d`) if the sender detected it automatically. Both
/// forms compare equal, and each is forwarded as it was received.
package struct MemberAddress: Sendable {
  /// The IP address. An IPv4 address is stored in IPv4-mapped form.
  private let ipValue: UInt128
  private let isFourByteForm: Bool
  package var port: UInt16

  private static let ipv4MappedPrefix = UInt128(0xffff) << 32
  private var isIPv4: Bool { ipValue >> 32 == 0xffff }

  /// Returns whether both addresses are in the same IP family, so that one can send to the other.
  package func hasSameFamily(as other: MemberAddress) -> Bool { isIPv4 == other.isIPv4 }

  /// Creates an address from 4 or 16 bytes in network byte order. Returns nil for any other length.
  package init?(bytes: [UInt8], port: UInt16) {
    guard bytes.count == 4 || bytes.count == 16 else { return nil }
    let number = UInt128(bigEndianBytes: bytes)
    isFourByteForm = bytes.count == 4
    self.ipValue = isFourByteForm ? Self.ipv4MappedPrefix | number : number
    self.port = port
  }

  /// The wire form of the IP address: 4 or 16 bytes.
  package var bytes: [UInt8] {
    ipValue.bigEndianBytes.suffix(isFourByteForm ? 4 : 16)
  }

  /// The IP address bytes to use with sockets. An IPv4 address has 4 bytes, even if it was received in IPv4-mapped
  /// form.
  package var unmappedBytes: [UInt8] {
    isIPv4 ? bytes.suffix(4) : bytes
  }
}

extension MemberAddress: Hashable {
  package static func == (left: MemberAddress, right: MemberAddress) -> Bool {
    left.ipValue == right.ipValue && left.port == right.port
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(ipValue)
    hasher.combine(port)
  }
}

extension MemberAddress: CustomStringConvertible {
  /// The address and port, such as `10.0.0.1:7946` or `[fd00:0:0:0:0:0:0:1]:7946`.
  package var description: String {
    let bytes = unmappedBytes
    guard bytes.count == 16 else {
      return "\(bytes.map(String.init).joined(separator: ".")):\(port)"
    }
    let groups = stride(from: 0, to: 16, by: 2).map {
      String(UInt16(bigEndianBytes: bytes[$0...$0 + 1]), radix: 16)
    }
    return "[\(groups.joined(separator: ":"))]:\(port)"
  }
}
