extension JSONText {
  /// Decodes a typed value. A `null` member is treated as absent.
  ///
  /// - Throws: `DecodingError`, whose coding path identifies the field.
  package func decode<Value: Decodable>(_ type: Value.Type = Value.self) throws -> Value {
    try JSONTextDecoder(text: self, rootIndex: index).decode(type)
  }
}

extension JSONValue: Decodable {
  /// Decodes a typed value in the same way as ``JSONText/decode(_:)``.
  package func decode<Value: Decodable>(_ type: Value.Type = Value.self) throws -> Value {
    try JSONText(parsing: jsonBytes).decode(type)
  }

  package init(from decoder: any Decoder) throws {
    guard let decoder = decoder as? JSONTextDecoder else {
      throw DecodingError.dataCorrupted(
        .init(
          codingPath: decoder.codingPath,
          debugDescription: "JSONValue can only be decoded from JSON"))
    }
    self = decoder.text.value
  }
}

private struct JSONCodingKey: CodingKey {
  var stringValue: String
  var intValue: Int?

  init(stringValue: String) { self.stringValue = stringValue }
  init(intValue: Int) {
    self.stringValue = String(intValue)
    self.intValue = intValue
  }
}

private struct JSONTextDecoder: Decoder {
  let text: JSONText
  /// The token index of the top-level value. Coding paths are relative to that value.
  let rootIndex: Int32

  var userInfo: [CodingUserInfoKey: Any] { [:] }

  /// The path from the top-level value to this value. It is needed only for errors, so it is computed on demand.
  var codingPath: [any CodingKey] {
    var path: [any CodingKey] = []
    var outer = text.at(rootIndex)
    while outer.index < text.index,
      let (offset, inner) = outer.contents.enumerated().first(where: { $1.token.next > text.index })
    {
      let name = outer.token.kind == .object ? text.at(inner.index - 1).stringValue : nil
      path.append(name.map { JSONCodingKey(stringValue: $0) } ?? JSONCodingKey(intValue: offset))
      outer = inner
    }
    return path
  }

  func decoder(for inner: JSONText) -> Self { Self(text: inner, rootIndex: rootIndex) }

  func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    KeyedDecodingContainer(JSONKeyedDecodingContainer(members: try JSONMembers(self)))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    JSONUnkeyedDecodingContainer(array: self, remainingElements: try elements)
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  var elements: JSONText.Contents {
    get throws {
      guard text.token.kind == .array else {
        throw typeMismatch([JSONValue].self, expected: "a list")
      }
      return text.contents
    }
  }

  var members: JSONText.Contents {
    get throws {
      guard text.token.kind == .object else {
        throw typeMismatch(JSONObject.self, expected: "an object")
      }
      return text.contents
    }
  }

  private func typeMismatch(_ type: Any.Type, expected: String) -> DecodingError {
    let found =
      switch text.token.kind {
      case .null: "null"
      case .false, .true: "a boolean"
      case .number: "a number"
      case .string, .escapedString: "a string"
      case .array: "a list"
      case .object: "an object"
      }
    return .typeMismatch(
      type, .init(codingPath: codingPath, debugDescription: "must be \(expected), not \(found)"))
  }
}

extension JSONTextDecoder: SingleValueDecodingContainer {
  func decodeNil() -> Bool { text.token.kind == .null }

  func decode(_ type: Bool.Type) throws -> Bool {
    guard let value = text.value.boolValue else { throw typeMismatch(type, expected: "a boolean") }
    return value
  }

  func decode(_ type: String.Type) throws -> String {
    guard let value = text.stringValue else { throw typeMismatch(type, expected: "a string") }
    return value
  }

  func decode(_ type: Double.Type) throws -> Double {
    guard let value = text.value.doubleValue else { throw typeMismatch(type, expected: "a number") }
    return value
  }

  func decode(_ type: Float.Type) throws -> Float { Float(try decode(Double.self)) }

  /// Decodes an integer. This one method satisfies the protocol's requirements for all integer types.
  func decode<Value: FixedWidthInteger & Decodable>(_ type: Value.Type) throws -> Value {
    guard let wide = text.value.integerValue ?? text.value.doubleValue?.nearbyInteger else {
      throw typeMismatch(type, expected: "an integer")
    }
    guard let narrow = Value(exactly: wide) else {
      throw DecodingError.dataCorrupted(
        .init(codingPath: codingPath, debugDescription: "\(wide) is out of range"))
    }
    return narrow
  }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    // Use fast paths for string dictionaries and string arrays, which are common in Kubernetes objects. The standard
    // library decodes them several times more slowly.
    if type == [String: String].self { return try cast(decodeStringDictionary()) }
    if type == [String].self {
      return try cast(elements.map { try decoder(for: $0).decode(String.self) })
    }
    return try Value(from: self)
  }

  /// Casts a collection to `Value`. Inlining is disabled because it would make the caller look up the type metadata
  /// of `Value?` for every decoded value.
  @inline(never)
  private func cast<Value: Decodable>(_ strings: some Any) throws -> Value {
    try strings as? Value ?? Value(from: self)
  }

  private func decodeStringDictionary() throws -> [String: String] {
    var (strings, rest) = ([String: String](), try members)
    while let (name, value) = rest.nextMember() {
      strings[name] = try decoder(for: value).decode(String.self)
    }
    return strings
  }
}

extension Double {
  /// The integer that this number is almost equal to. The API server accepts and stores such a number, for example
  /// `3.0000000001`, in an integer field of a custom resource.
  fileprivate var nearbyInteger: Int64? {
    (self - rounded()).magnitude < 2e-9 * magnitude ? Int64(exactly: rounded()) : nil
  }
}

/// Looks up the members of a JSON object by name.
private struct JSONMembers {
  /// The maximum object size, in members, for linear key search. Larger objects use a hash table, because decoding a
  /// dictionary would otherwise take quadratic time.
  private static let linearSearchLimit = 64

  let object: JSONTextDecoder
  private var lookupTable: [String: JSONText]?

  init(_ object: JSONTextDecoder) throws {
    self.object = object
    let members = try object.members
    if object.text.token.next - object.text.index > 2 * Self.linearSearchLimit,
      members.count(where: { _ in true }) > 2 * Self.linearSearchLimit
    {
      lookupTable = valuesByName
    }
  }

  var valuesByName: [String: JSONText] {
    var (all, rest) = ([String: JSONText](), object.text.contents)
    while let (name, value) = rest.nextMember() { all[name] = value }
    return all
  }

  subscript(name: String) -> JSONTextDecoder? {
    guard let value = lookupTable == nil ? object.text[name] : lookupTable?[name] else {
      return nil
    }
    return object.decoder(for: value)
  }
}

private struct JSONKeyedDecodingContainer<Key: CodingKey>: KeyedDecodingContainerProtocol {
  let members: JSONMembers
  var codingPath: [any CodingKey] { members.object.codingPath }

  var allKeys: [Key] { members.valuesByName.keys.sorted().compactMap { Key(stringValue: $0) } }

  func contains(_ key: Key) -> Bool { members[key.stringValue] != nil }

  private func requiredMember(for key: Key) throws -> JSONTextDecoder {
    guard let member = members[key.stringValue] else {
      throw DecodingError.keyNotFound(
        key, .init(codingPath: codingPath, debugDescription: "required value"))
    }
    return member
  }

  private func optionalMember(for key: Key) -> JSONTextDecoder? {
    members[key.stringValue].flatMap { $0.decodeNil() ? nil : $0 }
  }

  func decodeNil(forKey key: Key) -> Bool { optionalMember(for: key) == nil }

  func decode(_ type: String.Type, forKey key: Key) throws -> String {
    try requiredMember(for: key).decode(type)
  }
  func decode(_ type: Int.Type, forKey key: Key) throws -> Int {
    try requiredMember(for: key).decode(type)
  }
  func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
    try requiredMember(for: key).decode(type)
  }

  // These overloads avoid the default implementations, which look up the key three times.
  func decodeIfPresent(_ type: String.Type, forKey key: Key) throws -> String? {
    try optionalMember(for: key)?.decode(type)
  }
  func decodeIfPresent(_ type: Bool.Type, forKey key: Key) throws -> Bool? {
    try optionalMember(for: key)?.decode(type)
  }
  func decodeIfPresent(_ type: Int.Type, forKey key: Key) throws -> Int? {
    try optionalMember(for: key)?.decode(type)
  }
  func decodeIfPresent(_ type: Int64.Type, forKey key: Key) throws -> Int64? {
    try optionalMember(for: key)?.decode(type)
  }
  func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value? {
    guard let member = optionalMember(for: key) else { return nil }
    return try member.decode(type)
  }

  func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type, forKey key: Key
  ) throws -> KeyedDecodingContainer<Nested> {
    try requiredMember(for: key).container(keyedBy: type)
  }
  func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
    try requiredMember(for: key).unkeyedContainer()
  }
  func superDecoder() -> any Decoder { members.object }
  func superDecoder(forKey key: Key) throws -> any Decoder { try requiredMember(for: key) }
}

private struct JSONUnkeyedDecodingContainer: UnkeyedDecodingContainer {
  let array: JSONTextDecoder
  var remainingElements: JSONText.Contents
  var currentIndex = 0

  var codingPath: [any CodingKey] { array.codingPath }
  var count: Int? { nil }
  var isAtEnd: Bool { remainingElements.isEmpty }

  private mutating func next() throws -> JSONTextDecoder {
    guard let element = remainingElements.next() else {
      let path = codingPath + [JSONCodingKey(intValue: currentIndex)]
      throw DecodingError.valueNotFound(
        JSONValue.self, .init(codingPath: path, debugDescription: "unexpected end of list"))
    }
    currentIndex += 1
    return array.decoder(for: element)
  }

  mutating func decodeNil() throws -> Bool {
    var after = self
    guard try after.next().decodeNil() else { return false }
    self = after
    return true
  }
  mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    try next().decode(type)
  }
  mutating func nestedContainer<Nested: CodingKey>(
    keyedBy type: Nested.Type
  ) throws -> KeyedDecodingContainer<Nested> { try next().container(keyedBy: type) }
  mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
    try next().unkeyedContainer()
  }
  mutating func superDecoder() throws -> any Decoder { try next() }
}
