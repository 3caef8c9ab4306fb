import KubernetesAPI

/// Validates label selectors as the API server does, because CRD schemas cannot.
enum SelectorValidation {
  /// Validates each selector in a list of alternatives, and rejects duplicates.
  /// - Throws: `invalidSelector` for a selector that cannot be evaluated, `duplicateSelector` for a repeated one.
  static func check(
    _ selectors: [LabelSelector]?, field: String
  ) throws(FieldError) {
    var seen: Set<LabelSelector> = []
    for (index, selector) in (selectors ?? []).enumerated() {
      let fieldPath = "\(field)[\(index)]"
      try check(selector, field: fieldPath)
      // As in upstream, the order of values is ignored, but the order of expressions is not.
      var comparable = selector
      comparable.matchExpressions = selector.matchExpressions?.map(\.normalized)
      guard seen.insert(comparable).inserted else {
        throw FieldError(
          .duplicateSelector, field: fieldPath,
          "duplicate definition of the label selector: remove the duplicate")
      }
    }
  }

  static func check(_ selector: LabelSelector, field: String) throws(FieldError) {
    for (key, value) in (selector.matchLabels ?? [:]).sorted(by: { $0.key < $1.key }) {
      try checkKey(key, field: "\(field).matchLabels")
      try checkValue(value, field: "\(field).matchLabels[\(key)]")
    }
    var seen: Set<LabelSelector.Requirement> = []
    for (index, requirement) in (selector.matchExpressions ?? []).enumerated() {
      let fieldPath = "\(field).matchExpressions[\(index)]"
      try check(requirement, field: fieldPath)
      guard seen.insert(requirement.normalized).inserted else {
        throw FieldError(
          .duplicateSelector, field: fieldPath,
          "duplicate definition of the match expression for \"\(requirement.key)\": remove the duplicate"
        )
      }
    }
  }

  private static func check(
    _ requirement: LabelSelector.Requirement, field: String
  ) throws(FieldError) {
    try checkKey(requirement.key, field: "\(field).key")
    let values = requirement.values ?? []
    switch requirement.operator {
    case .in, .notIn:
      guard !values.isEmpty else {
        throw FieldError(
          .invalidSelector, field: "\(field).values",
          "operator \(requirement.operator) requires values: add at least one value")
      }
    case .exists, .doesNotExist:
      guard values.isEmpty else {
        throw FieldError(
          .invalidSelector, field: "\(field).values",
          "operator \(requirement.operator) does not accept values: remove them")
      }
    default:
      throw FieldError(
        .invalidSelector, field: "\(field).operator",
        "unsupported operator \"\(requirement.operator)\": must be In, NotIn, Exists or DoesNotExist"
      )
    }
    for (index, value) in values.enumerated() {
      try checkValue(value, field: "\(field).values[\(index)]")
    }
    guard Set(values).count == values.count else {
      throw FieldError(
        .duplicateSelector, field: "\(field).values",
        "duplicate definition of a value for \"\(requirement.key)\": remove the duplicate")
    }
  }

  /// Checks that a label key is a qualified name: `name` or `prefix/name`.
  private static func checkKey(_ key: String, field: String) throws(FieldError) {
    let parts = key.split(separator: "/", omittingEmptySubsequences: false)
    let isValid =
      switch parts.count {
      case 1: isValidName(parts[0])
      case 2: isSubdomain(parts[0]) && isValidName(parts[1])
      default: false
      }
    guard isValid else {
      throw FieldError(
        .invalidSelector, field: field,
        "\"\(key)\" is not a valid label key: must be at most 63 letters, digits, '-', '_' or '.', starting and ending with a letter or digit, optionally preceded by a DNS prefix and '/'"
      )
    }
  }

  private static func checkValue(_ value: String, field: String) throws(FieldError) {
    guard value.isEmpty || isValidName(value[...]) else {
      throw FieldError(
        .invalidSelector, field: field,
        "\"\(value)\" is not a valid label value: must be at most 63 letters, digits, '-', '_' or '.', starting and ending with a letter or digit"
      )
    }
  }

  private static func isValidName(_ text: Substring) -> Bool {
    let bytes = text.utf8
    guard 1...63 ~= bytes.count, let first = bytes.first, let last = bytes.last else {
      return false
    }
    return first.isLetterOrDigit && last.isLetterOrDigit
      && bytes.allSatisfy { $0.isLetterOrDigit || "-_.".utf8.contains($0) }
  }

  /// Returns whether the text is a lowercase DNS subdomain (RFC 1123 §2.1).
  private static func isSubdomain(_ text: Substring) -> Bool {
    guard text.utf8.count <= 253 else { return false }
    return text.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
      let bytes = label.utf8
      guard let first = bytes.first, let last = bytes.last else { return false }
      return first.isLowercaseOrDigit && last.isLowercaseOrDigit
        && bytes.allSatisfy { $0.isLowercaseOrDigit || $0 == UInt8(ascii: "-") }
    }
  }
}

extension LabelSelector {
  /// The selector in canonical form, with expressions and their values sorted and empty parts removed.
  var normalized: LabelSelector {
    let expressions = (matchExpressions ?? []).map(\.normalized).sorted {
      $0.sortKey.lexicographicallyPrecedes($1.sortKey)
    }
    return LabelSelector(
      matchLabels: (matchLabels ?? [:]).isEmpty ? nil : matchLabels,
      matchExpressions: expressions.isEmpty ? nil : expressions)
  }
}

extension LabelSelector.Requirement {
  fileprivate var sortKey: [String] { [key, `operator`.rawValue] + (values ?? []) }

  fileprivate var normalized: LabelSelector.Requirement {
    let values = (values ?? []).sorted()
    return LabelSelector.Requirement(
      key: key, operator: `operator`, values: values.isEmpty ? nil : values)
  }
}

extension UInt8 {
  fileprivate var isLowercaseOrDigit: Bool {
    UInt8(ascii: "a")...UInt8(ascii: "z") ~= self || UInt8(ascii: "0")...UInt8(ascii: "9") ~= self
  }

  fileprivate var isLetterOrDigit: Bool {
    isLowercaseOrDigit || UInt8(ascii: "A")...UInt8(ascii: "Z") ~= self
  }
}
