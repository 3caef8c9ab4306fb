/// A value of a YAML text as it is written, with its first line. ``KubernetesAPI/JSONValue`` has its meaning.
package struct YAMLNode: Sendable {
  package enum Content: Sendable {
    case scalar(YAMLScalar)
    case sequence([YAMLNode])
    /// In the order written; keys are unique.
    case mapping([(key: YAMLNode, value: YAMLNode)])
  }

  package var content: Content
  /// Counts from 1.
  package var line: Int

  /// The text of a scalar, whatever its style; nil for lists and mappings.
  package var text: String? {
    guard case .scalar(let scalar) = content else { return nil }
    return scalar.text
  }
}

/// Why a text is not YAML that Kubernetes would accept.
package struct YAMLReadingError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The part of the reader that refused the text.
  package enum Fault: Hashable, Sendable {
    case scanner
    case parser
    case duplicateKey(String)
    case nesting
    /// Aliases that would expand to too many values.
    case aliasing
    case other
  }

  package var message: String
  /// Counts from 1.
  package var line: Int?
  package var fault: Fault

  package init(message: String, line: Int? = nil, fault: Fault = .other) {
    self.message = message
    self.line = line
    self.fault = fault
  }

  package var description: String { line.map { "line \($0): \(message)" } ?? message }
}

extension YAMLReadingError {
  static let aliasing = YAMLReadingError(
    message:
      "excessive aliasing: replace the aliases (*name) with the values of their anchors (&name)",
    fault: .aliasing)
}
