import NetworkAddresses

/// MessagePack encoding that matches memberlist. Strings and bytes use the old raw format. Unsigned integers use
/// the shortest format, and `int` fields use the shortest signed format.
extension [UInt8] {
  /// Appends the header of a map with at most 15 key-value pairs. Add each pair with a method that takes a key.
  mutating func appendMapHeader(count: UInt8) {
    append(0x80 | count)
  }

  mutating func append(key: String, text: String) {
    append(key: key, raw: Array(text.utf8))
  }

  mutating func append(key: String, raw bytes: [UInt8]?) {
    append(raw: Array(key.utf8))
    append(raw: bytes)
  }

  private mutating func append(raw bytes: [UInt8]?) {
    guard let bytes else { return append(0xc0) }
    switch bytes.count {
    case ..<32: append(0xa0 | UInt8(bytes.count))
    case ...0xffff:
      append(0xda)
      append(bigEndian: UInt16(bytes.count))
    default:
      append(0xdb)
      append(bigEndian: UInt32(truncatingIfNeeded: bytes.count))
    }
    append(contentsOf: bytes)
  }

  mutating func append(key: String, boolean: Bool) {
    append(raw: Array(key.utf8))
    append(boolean ? 0xc3 : 0xc2)
  }

  mutating func append(key: String, unsigned value: UInt32) {
    append(raw: Array(key.utf8))
    switch value {
    case ...0x7f: append(UInt8(value))
    case ...0xff:
      append(0xcc)
      append(UInt8(value))
    case ...0xffff:
      append(0xcd)
      append(bigEndian: UInt16(value))
    default:
      append(0xce)
      append(bigEndian: value)
    }
  }

  mutating func append(key: String, signed value: Int) {
    append(raw: Array(key.utf8))
    switch value {
    case -32...0x7f: append(UInt8(bitPattern: Int8(value)))
    case -0x80..<0:
      append(0xd0)
      append(UInt8(bitPattern: Int8(value)))
    case -0x8000...0x7fff:
      append(0xd1)
      append(bigEndian: Int16(value))
    case -0x8000_0000...0x7fff_ffff:
      append(0xd2)
      append(bigEndian: Int32(value))
    default:
      append(0xd3)
      append(bigEndian: Int64(value))
    }
  }
}
