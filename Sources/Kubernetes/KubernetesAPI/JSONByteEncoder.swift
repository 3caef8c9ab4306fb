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

/// Writes typed values directly as JSON text.
///
/// Writing to a parent container closes its nested containers, so finish each container before starting the next.
/// Synthesized `Encodable` conformances already do this.
final class JSONByteEncoder: Encoder {
  fileprivate var bytes: [UInt8] = []
  /// The brackets that close the open containers, outermost first.
  private var closingBrackets: [UInt8] = []
  /// The number of containers that enclose the value being encoded.
  private var valueDepth = 0

  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  static func bytes(of value: some Encodable) throws -> [UInt8] {
    let output = JSONByteEncoder()
    output.bytes.reserveCapacity(960)
    try output.encode(value)
    return output.bytes
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    if closingBrackets.count == valueDepth { openContainer(with: "{", closedBy: "}") }
    return KeyedEncodingContainer(JSONKeyedEncodingContainer(output: self, depth: valueDepth + 1))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    if closingBrackets.count == valueDepth { openContainer(with: "[", closedBy: "]") }
    return JSONUnkeyedEncodingContainer(output: self, depth: valueDepth + 1)
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { self }

  fileprivate func openNestedObject<Key: CodingKey>() -> KeyedEncodingContainer<Key> {
    openContainer(with: "{", closedBy: "}")
    return KeyedEncodingContainer(
      JSONKeyedEncodingContainer(output: self, depth: closingBrackets.count))
  }

  fileprivate func openNestedArray() -> any UnkeyedEncodingContainer {
    openContainer(with: "[", closedBy: "]")
    return JSONUnkeyedEncodingContainer(output: self, depth: closingBrackets.count)
  }

  private func openContainer(with opening: Unicode.Scalar, closedBy closing: Unicode.Scalar) {
    bytes.append(UInt8(ascii: opening))
    closingBrackets.append(UInt8(ascii: closing))
  }

  private func closeContainers(deeperThan depth: Int) {
    while closingBrackets.count > depth { bytes.append(closingBrackets.removeLast()) }
  }

  /// Starts a new element in the container at `depth`. Pass `name` for an object member, or `nil` for an array
  /// element.
  fileprivate func beginElement(_ name: String? = nil, depth: Int) -> JSONByteEncoder {
    closeContainers(deeperThan: depth)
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
    let (outerDepth, start) = (valueDepth, bytes.count)
    valueDepth = closingBrackets.count
    defer { valueDepth = outerDepth }
    if Value.self == [String: String].self, let strings = value as? [String: String] {
      // Sort the keys so that the output is deterministic.
      openContainer(with: "{", closedBy: "}")
      for (name, text) in strings.sorted(by: { $0.key < $1.key }) {
        beginElement(name, depth: valueDepth + 1).encode(text)
      }
    } else {
      try value.encode(to: self)
    }
    if bytes.count == start { openContainer(with: "{", closedBy: "}") }
    closeContainers(deeperThan: valueDepth)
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
  /// The number of open containers, up to and including this one.
  let depth: Int
  var codingPath: [any CodingKey] { [] }

  func encodeNil(forKey key: Key) { output.beginElement(key.stringValue, depth: depth).encodeNil() }
  func encode(_ value: String, forKey key: Key) {
    output.beginElement(key.stringValue, depth: depth).encode(value)
  }
  func encode(_ value: some Encodable, forKey key: Key) throws {
    try output.beginElement(key.stringValue, depth: depth).encode(value)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) -> KeyedEncodingContainer<Nested> {
    output.beginElement(key.stringValue, depth: depth).openNestedObject()
  }
  func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
    output.beginElement(key.stringValue, depth: depth).openNestedArray()
  }
  func superEncoder() -> any Encoder { superEncoderIsUnsupported() }
  func superEncoder(forKey key: Key) -> any Encoder { superEncoderIsUnsupported() }
}

private struct JSONUnkeyedEncodingContainer: UnkeyedEncodingContainer {
  let output: JSONByteEncoder
  /// The number of open containers, up to and including this one.
  let depth: Int
  var count = 0
  var codingPath: [any CodingKey] { [] }

  mutating func encodeNil() throws { try encode(JSONValue.null) }
  mutating func encode(_ value: some Encodable) throws {
    count += 1
    try output.beginElement(depth: depth).encode(value)
  }

  mutating func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type
  ) -> KeyedEncodingContainer<Nested> {
    count += 1
    return output.beginElement(depth: depth).openNestedObject()
  }
  mutating func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer {
    count += 1
    return output.beginElement(depth: depth).openNestedArray()
  }
  func superEncoder() -> any Encoder { superEncoderIsUnsupported() }
}

private func superEncoderIsUnsupported() -> Never {
  preconditionFailure("encoding class hierarchies is not supported")
}
