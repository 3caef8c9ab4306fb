/// Reads integers sequentially in network byte order. A read past the end returns nil and consumes nothing.
struct ByteReader {
  private let bytes: ArraySlice<UInt8>
  private var position: Int

  init(_ bytes: ArraySlice<UInt8>) {
    self.bytes = bytes
    position = bytes.startIndex
  }

  var remainingCount: Int { bytes.endIndex - position }
  var isAtEnd: Bool { remainingCount == 0 }

  mutating func readUInt8() -> UInt8? {
    guard remainingCount >= 1 else { return nil }
    defer { position += 1 }
    return bytes[position]
  }

  mutating func readUInt16() -> UInt16? {
    guard remainingCount >= 2 else { return nil }
    defer { position += 2 }
    return UInt16(bytes[position]) << 8 | UInt16(bytes[position + 1])
  }

  mutating func readUInt32() -> UInt32? {
    readBytes(count: 4)?.reduce(0) { $0 << 8 | UInt32($1) }
  }

  mutating func readBytes(count: Int) -> ArraySlice<UInt8>? {
    guard count >= 0, remainingCount >= count else { return nil }
    defer { position += count }
    return bytes[position..<position + count]
  }

  /// Consumes and returns all remaining bytes.
  mutating func readRemainingBytes() -> ArraySlice<UInt8> {
    defer { position = bytes.endIndex }
    return bytes[position...]
  }
}

extension [UInt8] {
  /// Appends a number in network byte order.
  mutating func append(bigEndian value: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: value.bigEndian) { append(contentsOf: $0) }
  }

  /// Overwrites a two-byte placeholder with a value in network byte order.
  mutating func replace(at offset: Int, bigEndian value: UInt16) {
    self[offset] = UInt8(value >> 8)
    self[offset + 1] = UInt8(truncatingIfNeeded: value)
  }
}
