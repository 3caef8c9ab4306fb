/// A syntax node of a YAML text, with the line on which it starts. Use `JSONValue` instead if only the parsed values
/// are needed.
package struct YAMLNode: Sendable {
  package enum Content: Sendable {
    case scalar(YAMLScalar)
    case sequence([YAMLNode])
    /// The members in source order. Keys are unique.
    case mapping([(key: YAMLNode, value: YAMLNode)])
  }

  package var content: Content
  /// The 1-based line number.
  package var line: Int

  /// The text of a scalar of any style, or `nil` for a sequence or mapping.
  package var text: String? {
    guard case .scalar(let scalar) = content else { return nil }
    return scalar.text
  }
}

/// An error that makes a YAML text invalid by Kubernetes' rules.
package struct YAMLError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The stage or check that rejected the text.
  package enum Kind: Hashable, Sendable {
    case scanner
    case parser
    case duplicateKey(String)
    case nesting
    /// Aliases that would expand to too many values.
    case aliasing
    case other
  }

  package var message: String
  /// The 1-based line number, if known.
  package var line: Int?
  package var kind: Kind

  package init(message: String, line: Int? = nil, kind: Kind = .other) {
    self.message = message
    self.line = line
    self.kind = kind
  }

  package var description: String { line.map { "line \($0): \(message)" } ?? message }
}

extension YAMLError {
  static let aliasing = YAMLError(
    message:
      "excessive aliasing: replace the aliases (*name) with the values of their anchors (&name)",
    kind: .aliasing)
}
