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
  /// - Throws: `YAMLError` in the same cases as ``YAMLNode/documents(in:limit:)``.
  package static func documents(yaml text: String) throws -> [JSONValue] {
    try YAMLNode.documents(in: text).map { try JSONValue($0) }.filter { !$0.isNull }
  }

  private init(_ node: YAMLNode) throws {
    switch node.content {
    case .scalar(let scalar):
      switch scalar.value {
      case .null: self = .null
      case .bool(let flag): self = .bool(flag)
      case .integer(let number): self = .integer(number)
      case .double(let number): self = .double(number)
      case .string: self = .string(scalar.text)
      }
    case .sequence(let elements): self = .array(try elements.map { try JSONValue($0) })
    case .mapping(let members):
      var object = JSONObject()
      for (key, value) in members {
        guard let name = key.text else {
          throw YAMLError(message: "a key must be a string", line: key.line)
        }
        object[name] = try JSONValue(value)
      }
      self = .object(object)
    }
  }
}
