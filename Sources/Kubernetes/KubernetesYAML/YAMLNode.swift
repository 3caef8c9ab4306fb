/// A node in a YAML syntax tree, with its starting line number. Use `JSONValue` instead if you need only the
/// parsed values.
package struct YAMLNode: Sendable {
  package enum Content: Sendable {
    case scalar(YAMLScalar)
    case sequence([YAMLNode])
    /// The members in source order, with merge keys (`<<`) resolved. Keys are unique.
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

  /// The resolved value of a scalar, or `nil` for a sequence or mapping.
  package var value: YAMLScalar.Value? {
    guard case .scalar(let scalar) = content else { return nil }
    return scalar.value
  }

  /// The elements of a sequence, or the keys and values of a mapping.
  var children: [YAMLNode] {
    switch content {
    case .scalar: []
    case .sequence(let elements): elements
    case .mapping(let members): members.flatMap { [$0.key, $0.value] }
    }
  }
}

/// An error in YAML input, according to the parsing rules that Kubernetes uses.
package struct YAMLError: Error, Hashable, Sendable, CustomStringConvertible {
  package var message: String
  /// The 1-based line number, if known.
  package var line: Int?

  package var description: String { line.map { "line \($0): \(message)" } ?? message }
}
