/// A JSON value that has been validated but not yet decoded.
///
/// Parsing only builds an index, because much of an API response, such as `managedFields`, is never used. Member
/// lookups do not allocate, and ``decode(_:)`` builds a typed value directly from the bytes. Each `JSONText` value
/// keeps the whole input in memory.
package struct JSONText: Sendable {
  /// A value or a member name. Tokens are stored in source order, so a container's token is followed by its contents.
  struct Token {
    enum Kind { case null, `false`, `true`, number, string, escapedString, array, object }

    var kind: Kind
    /// The byte range of a number, or of a string without its quotes.
    var start: Int32
    var end: Int32
    /// The index of the first token after this value and its contents.
    var next: Int32
  }

  private final class Storage: Sendable {
    let bytes: [UInt8]
    let tokens: [Token]

    init(_ bytes: [UInt8]) throws(JSONParsingError) {
      tokens = try JSONParser.tokens(of: bytes.span)
      self.bytes = bytes
    }

    /// Returns the token index of the value for `key` in an object. If the key is repeated, the last value wins.
    func valueIndex(forKey key: UnsafeBufferPointer<UInt8>, in object: Int32) -> Int32? {
      let (tokens, all) = (tokens, bytes)
      let bytes = all.span
      var (name, found) = (object + 1, Int32?.none)
      while name < tokens[Int(object)].next {
        let token = tokens[Int(name)]
        let text = bytes.extracting(Int(token.start)..<Int(token.end))
        if token.kind == .escapedString {
          if JSONParser.unescaped(text).utf8.elementsEqual(key) { found = name + 1 }
        } else if text.count == key.count {
          var same = 0
          while same < key.count, text[same] == key[same] { same += 1 }
          if same == key.count { found = name + 1 }
        }
        name = tokens[Int(name) + 1].next
      }
      return found
    }
  }

  private let storage: Storage
  private(set) var index: Int32 = 0

  /// Validates and indexes `bytes` as exactly one JSON text (RFC 8259).
  package init(parsing bytes: [UInt8]) throws(JSONParsingError) { storage = try Storage(bytes) }

  var token: Token { storage.tokens[Int(index)] }

  /// Returns the value at another token index of the same text.
  func at(_ index: Int32) -> JSONText {
    var other = self
    other.index = index
    return other
  }

  private func withBytes<Result>(_ body: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
    let range = Int(token.start)..<Int(token.end)
    return storage.bytes.withUnsafeBufferPointer { body(.init(rebasing: $0[range])) }
  }

  // MARK: Containers

  /// Looks up a member of an object. If the key is repeated, the last value wins, as in Go's decoder.
  package subscript(key: String) -> JSONText? {
    guard token.kind == .object else { return nil }
    var key = key
    return key.withUTF8 { storage.valueIndex(forKey: $0, in: index) }.map(at)
  }

  /// The elements of an array, or the alternating names and values of an object.
  struct Contents: Sequence, IteratorProtocol {
    fileprivate var position: JSONText
    fileprivate let end: Int32

    var isEmpty: Bool { position.index >= end }

    mutating func next() -> JSONText? {
      guard !isEmpty else { return nil }
      defer { position.index = position.token.next }
      return position
    }

    mutating func nextMember() -> (name: String, value: JSONText)? {
      guard let name = next()?.stringValue, let value = next() else { return nil }
      return (name, value)
    }
  }

  var contents: Contents { Contents(position: at(index + 1), end: token.next) }

  package var arrayValue: [JSONText]? { token.kind == .array ? Array(contents) : nil }

  // MARK: Conversion

  package var stringValue: String? {
    switch token.kind {
    case .string: withBytes { String(decoding: $0, as: UTF8.self) }
    case .escapedString: withBytes { JSONParser.unescaped($0.span) }
    case .null, .false, .true, .number, .array, .object: nil
    }
  }

  /// The fully decoded value. Integers that fit in 64 bits remain integers.
  package var value: JSONValue {
    switch token.kind {
    case .null: return .null
    case .false: return .bool(false)
    case .true: return .bool(true)
    case .number:
      let digits = withBytes { String(decoding: $0, as: UTF8.self) }
      return Int64(digits).map(JSONValue.integer) ?? .double(Double(digits) ?? 0)
    case .string, .escapedString: return .string(stringValue ?? "")
    case .array: return .array(contents.map(\.value))
    case .object:
      var (object, members) = (JSONObject(), contents)
      while let (name, member) = members.nextMember() { object[name] = member.value }
      return .object(object)
    }
  }
}
