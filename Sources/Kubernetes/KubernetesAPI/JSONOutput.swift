extension JSONValue: Encodable {
  /// Encodes a typed value as JSON. `nil` optionals are omitted, and members are in declaration order.
  package init(encoding value: some Encodable) throws {
    self = try JSONText(parsing: JSONOutput.bytes(of: value)).value
  }

  package func encode(to encoder: any Encoder) throws {
    guard let output = encoder as? JSONOutput else {
      throw EncodingError.invalidValue(
        self,
        .init(
          codingPath: encoder.codingPath, debugDescription: "JSONValue can only be encoded as JSON")
      )
    }
    write(to: &output.bytes)
  }
}

/// Writes typed values straight to JSON text. Each value uses one container, as synthesized conformances do.
final class JSONOutput: Encoder {
  fileprivate var bytes: [UInt8] = []
  /// The bracket that ends the container of the current value.
  private var closing: UInt8?

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  static func bytes(of value: some Encodable) throws -> [UInt8] {
    let output = JSONOutput()
    output.bytes.reserveCapacity(960)
    try output.encode(value)
    return output.bytes
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    open("{", "}")
    return KeyedEncodingContainer(JSONKeyedEncoding(output: self))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    open("[", "]")
    return JSONUnkeyedEncoding(output: self)
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { self }

  private func open(_ opening: Unicode.Scalar, _ closing: Unicode.Scalar) {
    if self.closing == nil { bytes.append(UInt8(ascii: opening)) }
    self.closing = UInt8(ascii: closing)
  }

  /// Begins an element of an array, or with a name a member of an object.
  fileprivate func next(_ name: String? = nil) -> JSONOutput {
    let last = bytes.last
    if last != UInt8(ascii: "{"), last != UInt8(ascii: "[") { bytes.append(UInt8(ascii: ",")) }
    if let name {
      encode(name)
      bytes.append(UInt8(ascii: ":"))
    }
    return self
  }
}

extension JSONOutput: SingleValueEncodingContainer {
  func encodeNil() { JSONValue.null.write(to: &bytes) }
  func encode(_ value: Bool) { JSONValue.bool(value).write(to: &bytes) }
  func encode(_ value: String) { JSONValue.string(value).write(to: &bytes) }
  func encode(_ value: Double) { JSONValue.double(value).write(to: &bytes) }
  func encode(_ value: Float) { encode(Double(value)) }
  func encode(_ value: Int) throws { try encodeInteger(value) }
  func encode(_ value: Int8) throws { try encodeInteger(value) }
  func encode(_ value: Int16) throws { try encodeInteger(value) }
  func encode(_ value: Int32) throws { try encodeInteger(value) }
  func encode(_ value: Int64) throws { try encodeInteger(value) }
  func encode(_ value: UInt) throws { try encodeInteger(value) }
  func encode(_ value: UInt8) throws { try encodeInteger(value) }
  func encode(_ value: UInt16) throws { try encodeInteger(value) }
  func encode(_ value: UInt32) throws { try encodeInteger(value) }
  func encode(_ value: UInt64) throws { try encodeInteger(value) }

  func encode<Value: Encodable>(_ value: Value) throws {
    let (outer, start) = (closing, bytes.count)
    closing = nil
    defer { closing = outer }
    if Value.self == [String: String].self, let strings = value as? [String: String] {
      // Sort the keys so that the output is deterministic.
      open("{", "}")
      for (name, text) in strings.sorted(by: { $0.key < $1.key }) { next(name).encode(text) }
    } else {
      try value.encode(to: self)
    }
    if bytes.count == start { open("{", "}") }
    if let closing { bytes.append(closing) }
  }

  private func encodeInteger(_ value: some FixedWidthInteger) throws {
    guard let integer = Int64(exactly: value) else {
      throw EncodingError.invalidValue(
        value,
        .init(codingPath: [], debugDescription: "\(value) does not fit in a signed 64-bit integer"))
    }
    JSONValue.integer(integer).write(to: &bytes)
  }
}

private struct JSONKeyedEncoding<Key: CodingKey>: KeyedEncodingContainerProtocol {
  let output: JSONOutput
  var codingPath: [any CodingKey] { [] }

  func encodeNil(forKey key: Key) { output.next(key.stringValue).encodeNil() }
  func encode(_ value: String, forKey key: Key) { output.next(key.stringValue).encode(value) }
  func encode(_ value: some Encodable, forKey key: Key) throws {
    try output.next(key.stringValue).encode(value)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) -> KeyedEncodingContainer<Nested> { refuseNesting() }
  func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer { refuseNesting() }
  func superEncoder() -> any Encoder { refuseNesting() }
  func superEncoder(forKey key: Key) -> any Encoder { refuseNesting() }
}

private struct JSONUnkeyedEncoding: UnkeyedEncodingContainer {
  let output: JSONOutput
  var count = 0
  var codingPath: [any CodingKey] { [] }

  mutating func encodeNil() throws { try encode(JSONValue.null) }
  mutating func encode(_ value: some Encodable) throws {
    count += 1
    try output.next().encode(value)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type
  ) -> KeyedEncodingContainer<Nested> { refuseNesting() }
  func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { refuseNesting() }
  func superEncoder() -> any Encoder { refuseNesting() }
}

private func refuseNesting() -> Never {
  preconditionFailure("manually nested containers and encoders are not supported")
}
