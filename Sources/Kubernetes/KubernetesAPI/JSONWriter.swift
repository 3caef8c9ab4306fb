extension JSONValue {
  /// Appends the compact JSON text of this value to `bytes`, with members in their stored order.
  package func write(to bytes: inout [UInt8]) {
    switch self {
    case .null: bytes.append(contentsOf: "null".utf8)
    case .bool(let value): bytes.append(contentsOf: (value ? "true" : "false").utf8)
    case .integer(let value): bytes.append(contentsOf: String(value).utf8)
    case .double(let value): Self.write(value, to: &bytes)
    case .string(let value): Self.write(value, to: &bytes)
    case .array(let values):
      bytes.append(UInt8(ascii: "["))
      for (index, value) in values.enumerated() {
        if index > 0 { bytes.append(UInt8(ascii: ",")) }
        value.write(to: &bytes)
      }
      bytes.append(UInt8(ascii: "]"))
    case .object(let object):
      bytes.append(UInt8(ascii: "{"))
      for (index, (key, value)) in object.enumerated() {
        if index > 0 { bytes.append(UInt8(ascii: ",")) }
        Self.write(key, to: &bytes)
        bytes.append(UInt8(ascii: ":"))
        value.write(to: &bytes)
      }
      bytes.append(UInt8(ascii: "}"))
    }
  }

  /// The compact JSON text.
  package var jsonBytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(480)
    write(to: &bytes)
    return bytes
  }

  package var jsonText: String { String(decoding: jsonBytes, as: UTF8.self) }

  /// Returns multiline JSON that is indented by two spaces per level.
  package func prettyPrinted() -> String {
    var bytes: [UInt8] = []
    writePretty(to: &bytes, level: 0)
    bytes.append(UInt8(ascii: "\n"))
    return String(decoding: bytes, as: UTF8.self)
  }

  private func writePretty(to bytes: inout [UInt8], level: Int) {
    func writeNewline(indentLevel level: Int) {
      bytes.append(UInt8(ascii: "\n"))
      bytes.append(contentsOf: repeatElement(UInt8(ascii: " "), count: 2 * level))
    }
    switch self {
    case .array(let values) where !values.isEmpty:
      bytes.append(UInt8(ascii: "["))
      for (index, value) in values.enumerated() {
        if index > 0 { bytes.append(UInt8(ascii: ",")) }
        writeNewline(indentLevel: level + 1)
        value.writePretty(to: &bytes, level: level + 1)
      }
      writeNewline(indentLevel: level)
      bytes.append(UInt8(ascii: "]"))
    case .object(let object) where !object.isEmpty:
      bytes.append(UInt8(ascii: "{"))
      for (index, (key, value)) in object.enumerated() {
        if index > 0 { bytes.append(UInt8(ascii: ",")) }
        writeNewline(indentLevel: level + 1)
        Self.write(key, to: &bytes)
        bytes.append(contentsOf: ": ".utf8)
        value.writePretty(to: &bytes, level: level + 1)
      }
      writeNewline(indentLevel: level)
      bytes.append(UInt8(ascii: "}"))
    case .null, .bool, .integer, .double, .string, .array, .object: write(to: &bytes)
    }
  }

  /// Writes a number. Infinities and NaN are written as `null`, because JSON cannot represent them (RFC 8259 §6).
  private static func write(_ value: Double, to bytes: inout [UInt8]) {
    if let integer = Int64(exactly: value) {
      bytes.append(contentsOf: String(integer).utf8)
    } else if value.isFinite {
      bytes.append(contentsOf: "\(value)".utf8)
    } else {
      bytes.append(contentsOf: "null".utf8)
    }
  }

  private static func write(_ text: String, to bytes: inout [UInt8]) {
    bytes.append(UInt8(ascii: "\""))
    var text = text
    text.withUTF8 { utf8 in
      // Few strings need escaping, so copy whole runs of bytes at a time.
      // In a debug build, generic collection methods are many times slower than this loop.
      var start = 0
      var index = 0
      while index < utf8.count {
        if needsEscape(utf8[index]) {
          bytes.append(contentsOf: utf8.extracting(start..<index))
          writeEscapeSequence(for: utf8[index], to: &bytes)
          start = index + 1
        }
        index += 1
      }
      bytes.append(contentsOf: utf8.extracting(start..<index))
    }
    bytes.append(UInt8(ascii: "\""))
  }

  private static func needsEscape(_ byte: UInt8) -> Bool {
    byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\")
  }

  private static func writeEscapeSequence(for byte: UInt8, to bytes: inout [UInt8]) {
    switch byte {
    case 0x08: bytes.append(contentsOf: "\\b".utf8)
    case 0x09: bytes.append(contentsOf: "\\t".utf8)
    case 0x0A: bytes.append(contentsOf: "\\n".utf8)
    case 0x0C: bytes.append(contentsOf: "\\f".utf8)
    case 0x0D: bytes.append(contentsOf: "\\r".utf8)
    case 0..<0x20:
      let padding = byte < 0x10 ? "000" : "00"
      bytes.append(contentsOf: "\\u\(padding)\(String(byte, radix: 16))".utf8)
    default:
      bytes.append(UInt8(ascii: "\\"))
      bytes.append(byte)
    }
  }
}
