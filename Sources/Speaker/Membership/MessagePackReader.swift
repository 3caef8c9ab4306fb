/// Reads the subset of MessagePack that memberlist uses: maps with string keys, integers, booleans and raw bytes.
///
/// Like other implementations, the reader is lenient. It accepts:
///
/// - Any integer format, as long as the value fits.
/// - Strings and bytes in either the old format (raw) or the new formats (str, bin).
/// - Nil as the zero value of any type.
///
/// Every read is bounds-checked. Skipping a value allocates no memory, regardless of its nesting depth.
struct MessagePackReader: ~Escapable {
  let bytes: RawSpan
  private(set) var offset = 0

  @_lifetime(copy bytes)
  init(_ bytes: RawSpan) {
    self.bytes = bytes
  }

  private mutating func readBigEndian(width: Int) throws(WireError) -> UInt64 {
    guard width <= bytes.byteCount - offset else { throw .truncated }
    var value: UInt64 = 0
    for index in offset..<offset + width {
      value = value << 8 | UInt64(bytes.unsafeLoad(fromByteOffset: index, as: UInt8.self))
    }
    offset += width
    return value
  }

  mutating func readByte() throws(WireError) -> UInt8 {
    UInt8(truncatingIfNeeded: try readBigEndian(width: 1))
  }

  mutating func readBytes(count: Int) throws(WireError) -> [UInt8] {
    guard count <= bytes.byteCount - offset else { throw .truncated }
    defer { offset += count }
    return bytes.extracting(offset..<offset + count).withUnsafeBytes { Array($0) }
  }

  /// Reads a map header and returns the number of key-value pairs.
  mutating func readMapHeader() throws(WireError) -> Int {
    switch try readByte() {
    case let marker where marker & 0xf0 == 0x80: Int(marker & 0x0f)
    case 0xc0: 0
    case 0xde: Int(try readBigEndian(width: 2))
    case 0xdf: Int(try readBigEndian(width: 4))
    default: throw .malformed
    }
  }

  /// Reads the length of a byte string. Returns nil for a MessagePack nil.
  private mutating func readRawLength() throws(WireError) -> Int? {
    switch try readByte() {
    case let marker where marker & 0xe0 == 0xa0: Int(marker & 0x1f)
    case 0xc0: nil
    case 0xc4, 0xd9: Int(try readBigEndian(width: 1))
    case 0xc5, 0xda: Int(try readBigEndian(width: 2))
    case 0xc6, 0xdb: Int(try readBigEndian(width: 4))
    default: throw .malformed
    }
  }

  /// Reads a byte string, or returns nil for a MessagePack nil. Throws `tooLarge` before copying any bytes.
  mutating func readRaw(limit: Int = .max) throws(WireError) -> [UInt8]? {
    guard let length = try readRawLength() else { return nil }
    guard length <= limit else { throw .tooLarge(limit: limit) }
    return try readBytes(count: length)
  }

  mutating func readString(limit: Int) throws(WireError) -> String {
    guard let raw = try readRaw(limit: limit) else { return "" }
    guard let text = String(validating: raw, as: UTF8.self) else { throw .malformed }
    return text
  }

  /// Reads a map key. Returns an empty string if the key is longer than any known key or is not valid UTF-8.
  mutating func readKey() throws(WireError) -> String {
    guard let length = try readRawLength() else { return "" }
    guard length <= bytes.byteCount - offset else { throw .truncated }
    defer { offset += length }
    guard length <= 15 else { return "" }
    let raw = bytes.extracting(offset..<offset + length)
    return raw.withUnsafeBytes { String(validating: $0, as: UTF8.self) } ?? ""
  }

  mutating func readBool() throws(WireError) -> Bool {
    switch try readByte() {
    case 0xc2, 0xc0: false
    case 0xc3: true
    default: throw .malformed
    }
  }

  mutating func readInteger<Value: FixedWidthInteger>(
    as type: Value.Type = Value.self
  ) throws(WireError) -> Value {
    let marker = try readByte()
    let value: Value?
    switch marker {
    case 0x00...0x7f: value = Value(exactly: marker)
    case 0xe0...0xff: value = Value(exactly: Int8(bitPattern: marker))
    case 0xc0: value = 0
    case 0xcc...0xcf: value = Value(exactly: try readBigEndian(width: 1 << Int(marker - 0xcc)))
    case 0xd0: value = Value(exactly: Int8(truncatingIfNeeded: try readBigEndian(width: 1)))
    case 0xd1: value = Value(exactly: Int16(truncatingIfNeeded: try readBigEndian(width: 2)))
    case 0xd2: value = Value(exactly: Int32(truncatingIfNeeded: try readBigEndian(width: 4)))
    case 0xd3: value = Value(exactly: Int64(bitPattern: try readBigEndian(width: 8)))
    default: throw .malformed
    }
    guard let value else { throw .malformed }
    return value
  }

  /// Skips a value of any type. Nested values are handled with a counter instead of recursion.
  mutating func skipValue() throws(WireError) {
    var pending = 1
    while pending > 0 {
      pending -= 1
      let marker = try readByte()
      switch marker {
      case 0x00...0x7f, 0xe0...0xff, 0xc0, 0xc2, 0xc3: break
      case 0x80...0x8f: pending += 2 * Int(marker & 0x0f)
      case 0x90...0x9f: pending += Int(marker & 0x0f)
      case 0xa0...0xbf: try skip(UInt64(marker & 0x1f))
      case 0xc4, 0xd9: try skip(try readBigEndian(width: 1))
      case 0xc5, 0xda: try skip(try readBigEndian(width: 2))
      case 0xc6, 0xdb: try skip(try readBigEndian(width: 4))
      case 0xc7: try skip(try readBigEndian(width: 1) + 1)
      case 0xc8: try skip(try readBigEndian(width: 2) + 1)
      case 0xc9: try skip(try readBigEndian(width: 4) + 1)
      case 0xca, 0xce, 0xd2: try skip(4)
      case 0xcb, 0xcf, 0xd3: try skip(8)
      case 0xcc, 0xd0: try skip(1)
      case 0xcd, 0xd1: try skip(2)
      case 0xd4...0xd8: try skip(1 + 1 << UInt64(marker - 0xd4))
      case 0xdc: pending += Int(try readBigEndian(width: 2))
      case 0xdd: pending += Int(try readBigEndian(width: 4))
      case 0xde: pending += 2 * Int(try readBigEndian(width: 2))
      case 0xdf: pending += 2 * Int(try readBigEndian(width: 4))
      default: throw .malformed
      }
    }
  }

  private mutating func skip(_ count: UInt64) throws(WireError) {
    guard count <= UInt64(bytes.byteCount - offset) else { throw .truncated }
    offset += Int(count)
  }
}
