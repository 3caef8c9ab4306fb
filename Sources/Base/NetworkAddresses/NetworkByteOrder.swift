// The generic functions are inlinable, because they run for every field of a packet and are slow unless specialized.

extension FixedWidthInteger {
  /// Creates a number from bytes in network byte order. Leading bytes that do not fit are discarded.
  @inlinable package init(bigEndianBytes bytes: some Sequence<UInt8>) {
    self = bytes.reduce(0) { $0 << 8 | Self(truncatingIfNeeded: $1) }
  }

  /// The bytes of the number in network byte order.
  @inlinable package var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}

/// Bounds-checked reads at an offset. Each returns nil if it would read past the end.
extension RawSpan {
  @inlinable package func bigEndian<Value: FixedWidthInteger & BitwiseCopyable>(
    _ type: Value.Type, at offset: Int
  ) -> Value? {
    guard offset >= 0, offset <= byteCount - MemoryLayout<Value>.size else { return nil }
    return Value(bigEndian: unsafeLoadUnaligned(fromByteOffset: offset, as: type))
  }

  package func byte(at offset: Int) -> UInt8? { bigEndian(UInt8.self, at: offset) }
  package func bigEndianUInt16(at offset: Int) -> UInt16? { bigEndian(UInt16.self, at: offset) }
  package func bigEndianUInt32(at offset: Int) -> UInt32? { bigEndian(UInt32.self, at: offset) }

  package func macAddress(at offset: Int) -> MACAddress? {
    guard let high = bigEndianUInt16(at: offset), let low = bigEndianUInt32(at: offset + 2) else {
      return nil
    }
    return MACAddress(number: UInt64(high) << 32 | UInt64(low))
  }

  package func ipv4Address(at offset: Int) -> IPv4Address? {
    bigEndianUInt32(at: offset).map(IPv4Address.init(rawValue:))
  }

  package func ipv6Address(at offset: Int) -> IPv6Address? {
    bigEndian(UInt128.self, at: offset).map(IPv6Address.init(rawValue:))
  }

  package func ipAddress(at offset: Int, family: AddressFamily) -> IPAddress? {
    family == .ipv4
      ? ipv4Address(at: offset).map(IPAddress.v4) : ipv6Address(at: offset).map(IPAddress.v6)
  }
}

/// Sequential reads. Each returns nil and removes nothing if too few bytes remain.
extension ArraySlice<UInt8> {
  /// Removes and returns the first `length` bytes.
  @inlinable package mutating func popFirst(_ length: Int) -> Self? {
    guard count >= length else { return nil }
    defer { self = dropFirst(length) }
    return prefix(length)
  }

  /// Removes and returns a number in network byte order.
  @inlinable package mutating func popInteger<Value: FixedWidthInteger>(_: Value.Type) -> Value? {
    popFirst(Value.bitWidth / 8).map { Value(bigEndianBytes: $0) }
  }
}

/// Writes in network byte order.
extension [UInt8] {
  /// Overwrites the two bytes at `offset`.
  package mutating func set(_ number: UInt16, at offset: Int) {
    self[offset] = UInt8(number >> 8)
    self[offset + 1] = UInt8(truncatingIfNeeded: number)
  }

  @inlinable package mutating func append(bigEndian value: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: value.bigEndian) { append(contentsOf: $0) }
  }

  package mutating func append(_ address: MACAddress) {
    append(bigEndian: UInt16(truncatingIfNeeded: address.number >> 32))
    append(bigEndian: UInt32(truncatingIfNeeded: address.number))
  }

  package mutating func append(_ address: IPv4Address) { append(bigEndian: address.rawValue) }
  package mutating func append(_ address: IPv6Address) { append(bigEndian: address.rawValue) }
}
