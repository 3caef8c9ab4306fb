/// A failure to decode bytes as a Protobuf message of the expected type.
package enum ProtobufError: Error, Hashable, Sendable, CustomStringConvertible {
  case truncated
  case varintTooLong
  case unknownWireType(UInt64)
  case wrongWireType(field: UInt64)
  case outOfRange(field: UInt64)

  package var description: String {
    switch self {
    case .truncated: "the Protobuf message is truncated"
    case .varintTooLong: "a Protobuf varint has more than 10 bytes"
    case .unknownWireType(let type): "unknown Protobuf wire type \(type)"
    case .wrongWireType(let field): "Protobuf field \(field) has the wrong wire type"
    case .outOfRange(let field): "Protobuf field \(field) is out of range"
    }
  }
}

/// An unvalidated message in the Protocol Buffers wire format (protobuf.dev, "Encoding").
///
/// The API server encodes built-in kinds as Protobuf at a third of the cost of JSON. Fields are length-prefixed,
/// so a reader can skip unused fields such as `managedFields`. Only decoding is implemented. It produces the same
/// Swift types as JSON decoding. Field numbers come from `generated.proto` in k8s.io/api and k8s.io/apimachinery.
/// Groups and packed fields are not supported, because those files do not use them.
package struct ProtobufMessage: Sendable {
  /// The remaining unread bytes.
  private(set) var bytes: ArraySlice<UInt8>

  package init(_ bytes: ArraySlice<UInt8>) { self.bytes = bytes }

  mutating func nextField() throws(ProtobufError) -> ProtobufField? {
    guard !bytes.isEmpty else { return nil }
    var offset = bytes.startIndex
    let tag = try readVarint(at: &offset)
    var field = ProtobufField(number: tag >> 3)
    var length: UInt64 = 0
    switch tag & 7 {
    case 0: field.varint = try readVarint(at: &offset)
    case 1: length = 8
    case 2: length = try readVarint(at: &offset)
    case 5: length = 4
    case let type: throw .unknownWireType(type)
    }
    guard length <= bytes.endIndex - offset else { throw .truncated }
    let end = offset + Int(length)
    if tag & 7 == 2 { field.payload = bytes[offset..<end] }
    bytes = bytes[end...]
    return field
  }

  /// The last field with the given field number.
  subscript(number: UInt64) -> ProtobufField? {
    get throws(ProtobufError) {
      var (rest, found) = (self, ProtobufField?.none)
      while let field = try rest.nextField() {
        if field.number == number { found = field }
      }
      return found
    }
  }

  func decode<Value: ProtobufDecodable>() throws(ProtobufError) -> Value {
    var (rest, value) = (self, Value.empty)
    while let field = try rest.nextField() { try value.read(field) }
    return value
  }

  private func readVarint(at offset: inout Int) throws(ProtobufError) -> UInt64 {
    var value: UInt64 = 0
    for index in 0..<10 {
      guard offset < bytes.endIndex else { throw .truncated }
      let byte = bytes[offset]
      offset += 1
      value |= UInt64(byte & 0x7F) &<< (7 * index)
      if byte < 0x80 { return value }
    }
    throw .varintTooLong
  }
}

/// One field of a message.
struct ProtobufField {
  let number: UInt64
  fileprivate var varint: UInt64?
  fileprivate var payload: ArraySlice<UInt8>?

  fileprivate init(number: UInt64) { self.number = number }

  func int64() throws(ProtobufError) -> Int64 {
    guard let varint else { throw .wrongWireType(field: number) }
    return Int64(bitPattern: varint)
  }

  func int32() throws(ProtobufError) -> Int { Int(Int32(truncatingIfNeeded: try int64())) }
  func bool() throws(ProtobufError) -> Bool { try int64() != 0 }

  func message() throws(ProtobufError) -> ProtobufMessage {
    guard let payload else { throw .wrongWireType(field: number) }
    return ProtobufMessage(payload)
  }

  /// Returns the field as a string. Invalid UTF-8 is replaced with U+FFFD, matching the API server's JSON encoder.
  func string() throws(ProtobufError) -> String {
    try message().bytes.withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) }
  }

  func openEnum<Value: OpenEnum>() throws(ProtobufError) -> Value { Value(rawValue: try string()) }

  func decode<Value: ProtobufDecodable>() throws(ProtobufError) -> Value { try message().decode() }
}

/// A type that can be decoded from a Protobuf message, one field at a time.
protocol ProtobufDecodable {
  /// The value that an empty message decodes to.
  static var empty: Self { get }
  /// Decodes one field into this value. Unknown fields are ignored.
  mutating func read(_ field: ProtobufField) throws(ProtobufError)
}

/// One entry of a Protobuf map, which is encoded as a repeated key-value message.
private struct MapEntry: ProtobufDecodable {
  static var empty: Self { Self() }
  var key = ""
  var value = ""

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    if field.number == 1 { key = try field.string() }
    if field.number == 2 { value = try field.string() }
  }
}

extension [String: String] {
  /// Decodes a Protobuf map entry and adds it to the dictionary.
  mutating func insert(_ field: ProtobufField) throws(ProtobufError) {
    let entry: MapEntry = try field.decode()
    self[entry.key] = entry.value
  }
}

/// Returns `nil` if `value` equals `zero`, and `value` otherwise. The API server includes the zero value of a
/// non-pointer Go field in Protobuf but omits it from JSON. Mapping it to `nil` gives the same result for both.
func nilIfEqual<Value: Equatable>(_ zero: Value, _ value: Value) -> Value? {
  value == zero ? nil : value
}

extension Optional {
  /// Appends an element to a repeated field, creating the array if it is `nil`.
  mutating func append<Element>(_ element: Element) where Wrapped == [Element] {
    if self?.append(element) == nil { self = [element] }
  }
}
