extension JSONValue: Encodable {
  /// Encodes a typed value as JSON. `nil` optionals are omitted, and members are in declaration order.
  package init(encoding value: some Encodable) throws {
    self = try JSONText(parsing: JSONByteEncoder.bytes(of: value)).value
  }

  package func encode(to encoder: any Encoder) throws {
    guard let output = encoder as? JSONByteEncoder else {
      throw EncodingError.invalidValue(
        self,
        .init(
          codingPath: encoder.codingPath, debugDescription: "JSONValue can only be encoded as JSON")
      )
    }
    write(to: &output.bytes)
  }
}

/// Encodes `Encodable` values directly as JSON text. Each value may use only one container, as synthesized conformances
/// do.
final class JSONByteEncoder: Encoder {
  fileprivate var bytes: [UInt8] = []
  /// The bracket that closes the current value's container, or `nil` if no container has been opened.
  private var closingBracket: UInt8?

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  static func bytes(of value: some Encodable) throws -> [UInt8] {
    let output = JSONByteEncoder()
    output.bytes.reserveCapacity(960)
    try output.encode(value)
    return output.bytes
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    openContainer("{", "}")
    return KeyedEncodingContainer(JSONKeyedEncodingContainer(output: self))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    openContainer("[", "]")
    return JSONUnkeyedEncodingContainer(output: self)
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { self }

  private func openContainer(_ opening: Unicode.Scalar, _ closing: Unicode.Scalar) {
    if self.closingBracket == nil { bytes.append(UInt8(ascii: opening)) }
    self.closingBracket = UInt8(ascii: closing)
  }

  /// Starts an array element or, if `name` is given, an object member.
  fileprivate func beginElement(_ name: String? = nil) -> JSONByteEncoder {
    let last = bytes.last
    if last != UInt8(ascii: "{"), last != UInt8(ascii: "[") { bytes.append(UInt8(ascii: ",")) }
    if let name {
      encode(name)
      bytes.append(UInt8(ascii: ":"))
    }
    return self
  }
}

extension JSONByteEncoder: SingleValueEncodingContainer {
  func encodeNil() { JSONValue.null.write(to: &bytes) }
  func encode(_ value: Bool) { JSONValue.bool(value).write(to: &bytes) }
  func encode(_ value: String) { JSONValue.string(value).write(to: &bytes) }
  func encode(_ value: Double) { JSONValue.double(value).write(to: &bytes) }
  func encode(_ value: Float) { encode(Double(value)) }

  func encode<Value: Encodable>(_ value: Value) throws {
    let (outer, start) = (closingBracket, bytes.count)
    closingBracket = nil
    defer { closingBracket = outer }
    if Value.self == [String: String].self, let strings = value as? [String: String] {
      // Sort the keys so that the output is deterministic.
      openContainer("{", "}")
      for (name, text) in strings.sorted(by: { $0.key < $1.key }) {
        beginElement(name).encode(text)
      }
    } else {
      try value.encode(to: self)
    }
    if bytes.count == start { openContainer("{", "}") }
    if let closingBracket { bytes.append(closingBracket) }
  }

  /// Encodes an integer. This one method satisfies the protocol's requirements for all integer types.
  func encode(_ value: some FixedWidthInteger & Encodable) throws {
    guard let integer = Int64(exactly: value) else {
      throw EncodingError.invalidValue(
        value,
        .init(codingPath: [], debugDescription: "\(value) does not fit in a signed 64-bit integer"))
    }
    JSONValue.integer(integer).write(to: &bytes)
  }
}

private struct JSONKeyedEncodingContainer<Key: CodingKey>: KeyedEncodingContainerProtocol {
  let output: JSONByteEncoder
  var codingPath: [any CodingKey] { [] }

  func encodeNil(forKey key: Key) { output.beginElement(key.stringValue).encodeNil() }
  func encode(_ value: String, forKey key: Key) {
    output.beginElement(key.stringValue).encode(value)
  }
  func encode(_ value: some Encodable, forKey key: Key) throws {
    try output.beginElement(key.stringValue).encode(value)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) -> KeyedEncodingContainer<Nested> { nestingIsUnsupported() }
  func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
    nestingIsUnsupported()
  }
  func superEncoder() -> any Encoder { nestingIsUnsupported() }
  func superEncoder(forKey key: Key) -> any Encoder { nestingIsUnsupported() }
}

private struct JSONUnkeyedEncodingContainer: UnkeyedEncodingContainer {
  let output: JSONByteEncoder
  var count = 0
  var codingPath: [any CodingKey] { [] }

  mutating func encodeNil() throws { try encode(JSONValue.null) }
  mutating func encode(_ value: some Encodable) throws {
    count += 1
    try output.beginElement().encode(value)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type
  ) -> KeyedEncodingContainer<Nested> { nestingIsUnsupported() }
  func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { nestingIsUnsupported() }
  func superEncoder() -> any Encoder { nestingIsUnsupported() }
}

private func nestingIsUnsupported() -> Never {
  preconditionFailure("manually nested containers and encoders are not supported")
}
