// Protobuf decoding for the k8s.io/apimachinery types that occur in objects, lists and errors.

extension ObjectMeta: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: name = try field.string()
    case 2: generateName = nilIfEqual("", try field.string())
    case 3: namespace = nilIfEqual("", try field.string())
    case 5: uid = nilIfEqual("", try field.string())
    case 6: resourceVersion = nilIfEqual("", try field.string())
    case 7: generation = nilIfEqual(0, try field.int64())
    case 8: creationTimestamp = try field.timestamp()
    case 9: deletionTimestamp = try field.timestamp()
    case 10: deletionGracePeriodSeconds = try field.int64()
    case 11: try labels.insert(field)
    case 12: try annotations.insert(field)
    case 13: ownerReferences.append(try field.decode())
    case 14: finalizers.append(try field.string())
    default: break
    }
  }
}

extension OwnerReference: ProtobufDecodable {
  static var empty: Self { Self(apiVersion: "", kind: "", name: "", uid: "") }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: kind = try field.string()
    case 3: name = try field.string()
    case 4: uid = try field.string()
    case 5: apiVersion = try field.string()
    case 6: controller = try field.bool()
    case 7: blockOwnerDeletion = try field.bool()
    default: break
    }
  }
}

extension ListMeta: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 2: resourceVersion = nilIfEqual("", try field.string())
    case 3: `continue` = nilIfEqual("", try field.string())
    case 4: remainingItemCount = try field.int64()
    default: break
    }
  }
}

extension Condition: ProtobufDecodable {
  static var empty: Self {
    Self(type: "", status: "", lastTransitionTime: Timestamp(seconds: 0), reason: "")
  }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: type = try field.string()
    case 2: status = try field.openEnum()
    case 3: observedGeneration = nilIfEqual(0, try field.int64())
    case 4: lastTransitionTime = try field.timestamp() ?? lastTransitionTime
    case 5: reason = try field.string()
    case 6: message = try field.string()
    default: break
    }
  }
}

extension APIStatus: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 3: message = nilIfEqual("", try field.string())
    case 4: reason = nilIfEqual("", try field.string())
    case 5: details = try field.decode() as Details
    case 6: code = nilIfEqual(0, try field.int32())
    default: break
    }
  }
}

extension APIStatus.Details: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: name = nilIfEqual("", try field.string())
    case 4: causes.append(try field.decode())
    case 5: retryAfterSeconds = nilIfEqual(0, try field.int32())
    default: break
    }
  }
}

extension APIStatus.Cause: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: reason = nilIfEqual("", try field.string())
    case 2: message = nilIfEqual("", try field.string())
    case 3: self.field = nilIfEqual("", try field.string())
    default: break
    }
  }
}

extension ProtobufField {
  /// The range of Unix timestamps that RFC 3339 can represent: years 0 through 9999.
  private static let validSecondsRange: ClosedRange<Int64> = -62_167_219_200...253_402_300_799

  /// Decodes a `metav1.Time`, truncated to whole seconds. Returns `nil` for the zero time, which is encoded as an empty
  /// message.
  func timestamp() throws(ProtobufError) -> Timestamp? {
    guard let seconds = try message()[1]?.int64() else { return nil }
    guard Self.validSecondsRange.contains(seconds) else { throw .outOfRange(field: number) }
    return Timestamp(seconds: seconds)
  }

  func intOrString() throws(ProtobufError) -> IntOrString {
    let fields: IntOrStringFields = try decode()
    return fields.isString ? .string(fields.text) : .int(fields.integer)
  }
}

/// The Protobuf form of `intstr.IntOrString`, which has a type field, an integer field and a string field.
private struct IntOrStringFields: ProtobufDecodable {
  static var empty: Self { Self() }
  var isString = false
  var integer = 0
  var text = ""

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: isString = try field.int64() == 1
    case 2: integer = try field.int32()
    case 3: text = try field.string()
    default: break
    }
  }
}
