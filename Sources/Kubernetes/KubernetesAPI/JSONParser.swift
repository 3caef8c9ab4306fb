/// A JSON syntax error. `offset` is in bytes from the start of the input.
package struct JSONParsingError: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Reason: Hashable, Sendable {
    case unexpectedEnd
    case unexpectedByte(UInt8)
    case invalidEscape
    case invalidNumber
    case invalidUTF8
    case controlCharacter
    case trailingBytes
    case tooLong
  }

  package var reason: Reason
  package var offset: Int

  package var description: String {
    let text =
      switch reason {
      case .unexpectedEnd: "unexpected end of JSON input"
      case .unexpectedByte(let byte):
        "invalid character '\(Character(UnicodeScalar(byte)))' looking for a JSON value"
      case .invalidEscape: "invalid escape sequence in string literal"
      case .invalidNumber: "invalid number literal"
      case .invalidUTF8: "invalid UTF-8 in string literal"
      case .controlCharacter: "invalid control character in string literal"
      case .trailingBytes: "invalid character after top-level value"
      case .tooLong: "JSON input must be smaller than 2 GiB"
      }
    return "\(text) (byte \(offset))"
  }
}

extension JSONValue {
  /// The maximum nesting depth of arrays and objects. It is far below Go's limit of 10,000 because parsing is
  /// recursive. A deeper container is read as `null`: anyone can nest the `managedFields` of an object, and that must not
  /// make a whole list unreadable.
  package static let maximumDepth = 512

  /// Parses `bytes` as exactly one JSON text (RFC 8259). If a key is repeated, the last value wins, as in Go's decoder.
  package init(parsing bytes: some Collection<UInt8>) throws(JSONParsingError) {
    let bytes = bytes.withContiguousStorageIfAvailable { Array($0) } ?? Array(bytes)
    self = try JSONText(parsing: bytes).value
  }

  package init(parsing text: String) throws(JSONParsingError) {
    try self.init(parsing: Array(text.utf8))
  }
}

/// A recursive-descent parser over borrowed bytes. It validates the text and records the position of each value.
struct JSONParser: ~Escapable {
  private let bytes: Span<UInt8>
  private var offset = 0
  private var tokens: [JSONText.Token] = []

  @_lifetime(copy bytes)
  private init(_ bytes: Span<UInt8>) { self.bytes = bytes }

  static func tokens(of bytes: Span<UInt8>) throws(JSONParsingError) -> [JSONText.Token] {
    var parser = JSONParser(bytes)
    guard bytes.count < Int32.max else { throw parser.error(.tooLong) }
    parser.tokens.reserveCapacity(min(bytes.count / 8, 1024))
    try parser.parseValue(depth: 0)
    guard parser.offset == bytes.count else { throw parser.error(.trailingBytes) }
    return parser.tokens
  }

  /// Unescapes the bytes between the quotes of a validated string.
  static func unescaped(_ bytes: Span<UInt8>) -> String {
    var parser = JSONParser(bytes)
    var text: [UInt8] = []
    text.reserveCapacity(bytes.count)
    while parser.offset < bytes.count {
      let byte = bytes[parser.offset]
      parser.offset += 1
      if byte != UInt8(ascii: "\\") {
        text.append(byte)
      } else if let scalar = try? parser.parseEscape() {
        UTF8.encode(scalar) { text.append($0) }
      }
    }
    return String(decoding: text, as: UTF8.self)
  }

  private func error(_ reason: JSONParsingError.Reason) -> JSONParsingError {
    JSONParsingError(reason: reason, offset: offset)
  }

  private func peek() throws(JSONParsingError) -> UInt8 {
    guard offset < bytes.count else { throw error(.unexpectedEnd) }
    return bytes[offset]
  }

  private mutating func skipWhitespace() {
    while offset < bytes.count {
      switch bytes[offset] {
      case 0x20, 0x09, 0x0A, 0x0D: offset += 1
      default: return
      }
    }
  }

  /// Records a token that extends from `start` to the current offset.
  private mutating func appendToken(_ kind: JSONText.Token.Kind, from start: Int) {
    tokens.append(
      .init(kind: kind, start: Int32(start), end: Int32(offset), next: Int32(tokens.count + 1)))
  }

  private mutating func expect(_ byte: UInt8) throws(JSONParsingError) {
    guard try peek() == byte else { throw error(.unexpectedByte(bytes[offset])) }
    offset += 1
  }

  /// Parses a value and the whitespace around it.
  private mutating func parseValue(depth: Int) throws(JSONParsingError) {
    skipWhitespace()
    switch try peek() {
    case UInt8(ascii: "{"): try parseContainer(.object, until: UInt8(ascii: "}"), depth: depth + 1)
    case UInt8(ascii: "["): try parseContainer(.array, until: UInt8(ascii: "]"), depth: depth + 1)
    case UInt8(ascii: "\""): try parseString()
    case UInt8(ascii: "t"): try parseLiteral("true", .true)
    case UInt8(ascii: "f"): try parseLiteral("false", .false)
    case UInt8(ascii: "n"): try parseLiteral("null", .null)
    case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): try parseNumber()
    case let byte: throw error(.unexpectedByte(byte))
    }
    skipWhitespace()
  }

  private mutating func parseLiteral(
    _ text: StaticString, _ kind: JSONText.Token.Kind
  ) throws(JSONParsingError) {
    for index in 0..<text.utf8CodeUnitCount { try expect(text.utf8Start[index]) }
    appendToken(kind, from: offset)
  }

  private mutating func parseContainer(
    _ kind: JSONText.Token.Kind, until closing: UInt8, depth: Int
  ) throws(JSONParsingError) {
    guard depth <= JSONValue.maximumDepth else { return try skipContainer() }
    let index = tokens.count
    appendToken(kind, from: offset)
    offset += 1
    skipWhitespace()
    while try peek() != closing {
      if tokens.count > index + 1 { try expect(UInt8(ascii: ",")) }
      if kind == .object {
        skipWhitespace()
        try parseString()
        skipWhitespace()
        try expect(UInt8(ascii: ":"))
      }
      try parseValue(depth: depth)
    }
    offset += 1
    tokens[index].next = Int32(tokens.count)
  }

  /// Records an array or an object as `null`. Only its strings and its number of brackets are checked.
  private mutating func skipContainer() throws(JSONParsingError) {
    var openCount = 0
    repeat {
      let byte = try peek()
      guard byte != UInt8(ascii: "\"") else {
        try parseString()
        tokens.removeLast()
        continue
      }
      if byte == UInt8(ascii: "{") || byte == UInt8(ascii: "[") { openCount += 1 }
      if byte == UInt8(ascii: "}") || byte == UInt8(ascii: "]") { openCount -= 1 }
      offset += 1
    } while openCount > 0
    appendToken(.null, from: offset)
  }

  /// Parses a number (RFC 8259 §6).
  private mutating func parseNumber() throws(JSONParsingError) {
    let start = offset
    var isInteger = true
    if bytes[offset] == UInt8(ascii: "-") { offset += 1 }
    guard let first = peekDigit() else { throw error(.invalidNumber) }
    offset += 1
    if first != UInt8(ascii: "0") {
      skipDigits()
    } else if peekDigit() != nil {
      throw error(.invalidNumber)
    }
    if offset < bytes.count, bytes[offset] == UInt8(ascii: ".") {
      isInteger = false
      offset += 1
      guard peekDigit() != nil else { throw error(.invalidNumber) }
      skipDigits()
    }
    if offset < bytes.count, bytes[offset] | 0x20 == UInt8(ascii: "e") {
      isInteger = false
      offset += 1
      if offset < bytes.count,
        bytes[offset] == UInt8(ascii: "+") || bytes[offset] == UInt8(ascii: "-")
      {
        offset += 1
      }
      guard peekDigit() != nil else { throw error(.invalidNumber) }
      skipDigits()
    }
    appendToken(.number, from: start)
    // An integer of up to 18 digits always fits in 64 bits.
    if isInteger, offset - start <= 18 { return }
    let text = bytes.extracting(start..<offset).withUnsafeBufferPointer {
      String(decoding: $0, as: UTF8.self)
    }
    guard let value = Double(text), value.isFinite else { throw error(.invalidNumber) }
  }

  private func peekDigit() -> UInt8? {
    guard offset < bytes.count, UInt8(ascii: "0")...UInt8(ascii: "9") ~= bytes[offset] else {
      return nil
    }
    return bytes[offset]
  }

  private mutating func skipDigits() {
    while peekDigit() != nil { offset += 1 }
  }

  private mutating func parseString() throws(JSONParsingError) {
    try expect(UInt8(ascii: "\""))
    let start = offset
    var (kind, isASCII) = (JSONText.Token.Kind.string, true)
    while true {
      skipPlainCharacters()
      switch try peek() {
      case UInt8(ascii: "\""):
        if !isASCII { try validateUTF8(start..<offset) }
        appendToken(kind, from: start)
        offset += 1
        return
      case UInt8(ascii: "\\"):
        kind = .escapedString
        offset += 1
        _ = try parseEscape()
      case 0..<0x20: throw error(.controlCharacter)
      default:
        isASCII = false
        offset += 1
      }
    }
  }

  /// Skips printable ASCII up to a quote or a backslash.
  private mutating func skipPlainCharacters() {
    var end = offset
    // Scan eight bytes at a time. The lowest set bit of `special` marks the first byte that is a quote, a backslash,
    // a control character or non-ASCII. Borrows from the subtractions can cause false matches, but only in later bytes.
    let ones: UInt64 = 0x0101_0101_0101_0101
    while end + 8 <= bytes.count {
      let word = bytes.bytes.unsafeLoadUnaligned(fromByteOffset: end, as: UInt64.self).littleEndian
      let (quotes, backslashes) = (word ^ (0x22 * ones), word ^ (0x5C * ones))
      let isControl = word &- 0x20 * ones
      let special = (word | isControl | (quotes &- ones) | (backslashes &- ones)) & (0x80 * ones)
      guard special == 0 else { return offset = end + special.trailingZeroBitCount / 8 }
      end += 8
    }
    while end < bytes.count {
      let byte = bytes[end]
      guard byte >= 0x20, byte < 0x80, byte != 0x22, byte != 0x5C else { break }
      end += 1
    }
    offset = end
  }

  private func validateUTF8(_ range: Range<Int>) throws(JSONParsingError) {
    do {
      _ = try UTF8Span(validating: bytes.extracting(range))
    } catch {
      throw self.error(.invalidUTF8)
    }
  }

  /// Parses the escape sequence after a backslash.
  private mutating func parseEscape() throws(JSONParsingError) -> UnicodeScalar {
    let byte = try peek()
    offset += 1
    switch byte {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): return UnicodeScalar(byte)
    case UInt8(ascii: "b"): return "\u{08}"
    case UInt8(ascii: "f"): return "\u{0C}"
    case UInt8(ascii: "n"): return "\n"
    case UInt8(ascii: "r"): return "\r"
    case UInt8(ascii: "t"): return "\t"
    case UInt8(ascii: "u"): return try parseUnicodeEscape()
    default: throw error(.invalidEscape)
    }
  }

  /// Parses a Unicode escape (RFC 8259 §7). Surrogate pairs are combined, and a lone surrogate becomes U+FFFD, as in
  /// Go's decoder.
  private mutating func parseUnicodeEscape() throws(JSONParsingError) -> UnicodeScalar {
    let first = try parseHexCodeUnit()
    guard 0xD800...0xDFFF ~= first else { return UnicodeScalar(first) ?? "\u{FFFD}" }
    guard first < 0xDC00, offset + 1 < bytes.count, bytes[offset] == UInt8(ascii: "\\"),
      bytes[offset + 1] == UInt8(ascii: "u")
    else { return "\u{FFFD}" }
    let resume = offset
    offset += 2
    let second = try parseHexCodeUnit()
    guard 0xDC00...0xDFFF ~= second else {
      offset = resume
      return "\u{FFFD}"
    }
    return UnicodeScalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00)) ?? "\u{FFFD}"
  }

  private mutating func parseHexCodeUnit() throws(JSONParsingError) -> UInt32 {
    var value: UInt32 = 0
    for _ in 0..<4 {
      let byte = try peek()
      guard let digit = Character(UnicodeScalar(byte)).hexDigitValue, byte < 0x80 else {
        throw error(.invalidEscape)
      }
      value = value << 4 | UInt32(digit)
      offset += 1
    }
    return value
  }
}
