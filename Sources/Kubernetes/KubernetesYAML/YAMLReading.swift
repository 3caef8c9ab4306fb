package import KubernetesAPI

extension JSONValue {
  /// Parses a single YAML document. Empty input yields `null`.
  ///
  /// - Throws: `YAMLError` if the text is invalid or contains more than one document.
  package init(yaml text: String) throws {
    let documents = try JSONValue.documents(yaml: text)
    guard documents.count <= 1 else {
      throw YAMLError(message: "expected one document, found \(documents.count)")
    }
    self = documents.first ?? .null
  }

  /// Parses all non-empty documents in a YAML stream. See ``YAMLScalar/value`` for how plain scalars are resolved.
  ///
  /// - Throws: `YAMLError` in the same cases as ``YAMLNode/documents(in:)``, and for values that JSON cannot express.
  package static func documents(in bytes: [UInt8]) throws -> [JSONValue] {
    try YAMLNode.documents(in: bytes).map { try JSONValue($0) }
  }

  /// Like ``documents(in:)``, for text.
  package static func documents(yaml text: String) throws -> [JSONValue] {
    try documents(in: Array(text.utf8))
  }

  private init(_ node: YAMLNode) throws {
    switch node.content {
    case .scalar(let scalar):
      switch scalar.value {
      case .null: self = .null
      case .bool(let flag): self = .bool(flag)
      case .integer(let number): self = .integer(number)
      case .double(let number) where number.isFinite: self = .double(number)
      case .double:
        throw YAMLError(message: "not a finite number: quote the value", line: node.line)
      case .string where scalar.tag == "tag:yaml.org,2002:binary":
        throw YAMLError(
          message: "!!binary is not supported: write the value as text", line: node.line)
      case .string: self = .string(scalar.text)
      }
    case .sequence(let elements): self = .array(try elements.map { try JSONValue($0) })
    case .mapping(let members):
      var object = JSONObject()
      for (key, value) in members {
        guard key.text != nil, case let resolved = try JSONValue(key), !resolved.isNull else {
          throw YAMLError(message: "a key must be a string", line: key.line)
        }
        // As in kubectl, a key is resolved like a value, so `on` becomes "true".
        object[resolved.stringValue ?? resolved.jsonText] = try JSONValue(value)
      }
      self = .object(object)
    }
  }
}
