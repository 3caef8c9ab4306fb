import CLinuxNetwork
package import NetworkAddresses

/// A socket address: an IP address, a port and a scope ID.
package struct TransportAddress: Hashable, Sendable {
  // The address is stored as two halves instead of an `IPAddress`. In debug builds, Swift 6.3 misaligns a value with
  // one 128-bit field and two small fields when passing it on the stack.
  private var highBits: UInt64
  private var lowBits: UInt64
  private var isIPv6: Bool
  package var port: UInt16
  /// The interface index for a link-local address, or 0 for any other address.
  package var scopeID: Int32

  package init(_ address: IPAddress, port: UInt16, scopeID: Int32 = 0) {
    switch address {
    case .v4(let address): (highBits, lowBits, isIPv6) = (0, UInt64(address.rawValue), false)
    case .v6(let address):
      highBits = UInt64(truncatingIfNeeded: address.rawValue >> 64)
      lowBits = UInt64(truncatingIfNeeded: address.rawValue)
      isIPv6 = true
    }
    self.port = port
    self.scopeID = scopeID
  }

  package var address: IPAddress {
    isIPv6
      ? .v6(IPv6Address(rawValue: UInt128(highBits) << 64 | UInt128(lowBits)))
      : .v4(IPv4Address(rawValue: UInt32(truncatingIfNeeded: lowBits)))
  }

  /// Converts a C socket address, turning an IPv4-mapped address into IPv4. Returns nil if it is neither IPv4 nor IPv6.
  init?(_ cAddress: cln_address) {
    let address: IPAddress? = withUnsafeBytes(of: cAddress.bytes) { bytes in
      switch cAddress.length {
      case 4: .v4(IPv4Address(rawValue: UInt32(bigEndian: bytes.loadUnaligned(as: UInt32.self))))
      case 16:
        .v6(IPv6Address(rawValue: UInt128(bigEndian: bytes.loadUnaligned(as: UInt128.self))))
      default: nil
      }
    }
    guard let address else { return nil }
    self.init(
      address.unmapped, port: cAddress.port, scopeID: Int32(truncatingIfNeeded: cAddress.scope))
  }

  var cAddress: cln_address {
    var raw = cln_address()
    withUnsafeMutableBytes(of: &raw.bytes) { bytes in
      switch address {
      case .v4(let address): bytes.storeBytes(of: address.rawValue.bigEndian, as: UInt32.self)
      case .v6(let address): bytes.storeBytes(of: address.rawValue.bigEndian, as: UInt128.self)
      }
    }
    raw.length = address.family == .ipv4 ? 4 : 16
    raw.port = port
    raw.scope = UInt32(bitPattern: scopeID)
    return raw
  }
}

extension TransportAddress: CustomStringConvertible {
  /// The address and port, such as `192.0.2.1:179` or `[fe80::1%2]:179`.
  package var description: String {
    switch address {
    case .v4: "\(address):\(port)"
    case .v6: scopeID == 0 ? "[\(address)]:\(port)" : "[\(address)%\(scopeID)]:\(port)"
    }
  }
}
