/// A node in a YAML syntax tree, with its starting line number. Use `JSONValue` instead if you need only the
/// parsed values.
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

/// An error in YAML input, according to the parsing rules that Kubernetes uses.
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
  static let excessiveAliasing = YAMLError(
    message:
      "excessive aliasing: replace the aliases (*name) with the values of their anchors (&name)",
    kind: .aliasing)
}
