import NetworkAddresses

/// Bounds-checked reads in network byte order. Each returns nil if it would read past the end.
extension RawSpan {
  func byte(at offset: Int) -> UInt8? {
    guard offset >= 0, offset < byteCount else { return nil }
    return unsafeLoad(fromByteOffset: offset, as: UInt8.self)
  }

  func bigEndianUInt16(at offset: Int) -> UInt16? {
    guard offset >= 0, offset <= byteCount - 2 else { return nil }
    return UInt16(bigEndian: unsafeLoadUnaligned(fromByteOffset: offset, as: UInt16.self))
  }

  func bigEndianUInt32(at offset: Int) -> UInt32? {
    guard offset >= 0, offset <= byteCount - 4 else { return nil }
    return UInt32(bigEndian: unsafeLoadUnaligned(fromByteOffset: offset, as: UInt32.self))
  }

  func macAddress(at offset: Int) -> MACAddress? {
    guard let high = bigEndianUInt16(at: offset), let low = bigEndianUInt32(at: offset + 2) else {
      return nil
    }
    return MACAddress(number: UInt64(high) << 32 | UInt64(low))
  }

  func ipv4Address(at offset: Int) -> IPv4Address? {
    bigEndianUInt32(at: offset).map(IPv4Address.init(rawValue:))
  }

  func ipv6Address(at offset: Int) -> IPv6Address? {
    guard offset >= 0, offset <= byteCount - 16 else { return nil }
    let number = unsafeLoadUnaligned(fromByteOffset: offset, as: UInt128.self)
    return IPv6Address(rawValue: UInt128(bigEndian: number))
  }
}

/// Writes in network byte order.
extension [UInt8] {
  mutating func set(_ number: UInt16, at offset: Int) {
    self[offset] = UInt8(number >> 8)
    self[offset + 1] = UInt8(truncatingIfNeeded: number)
  }

  mutating func append(bigEndian value: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: value.bigEndian) { append(contentsOf: $0) }
  }

  mutating func append(_ address: MACAddress) {
    append(bigEndian: UInt16(truncatingIfNeeded: address.number >> 32))
    append(bigEndian: UInt32(truncatingIfNeeded: address.number))
  }

  mutating func append(_ address: IPv4Address) {
    append(bigEndian: address.rawValue)
  }

  mutating func append(_ address: IPv6Address) {
    append(bigEndian: address.rawValue)
  }
}
