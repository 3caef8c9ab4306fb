import KubernetesAPI

/// Selects the parts of a value that are known to be harmless. Everything that a filter does not list is left out.
///
/// A filter that is applied to an array is applied to each element.
struct FieldFilter: Sendable {
  private let select: @Sendable (JSONValue) -> JSONValue?

  init(_ select: @escaping @Sendable (JSONValue) -> JSONValue?) { self.select = select }

  func apply(to value: JSONValue) -> JSONValue? {
    guard let items = value.arrayValue else { return select(value) }
    return .array(items.compactMap { apply(to: $0) })
  }

  /// Keeps a string, a number or a Boolean.
  static let scalar = FieldFilter { $0.objectValue == nil ? $0 : nil }
  /// Keeps everything. It is only for Kubernetes types that have no place for a secret, such as a label selector.
  static let whole = FieldFilter { $0 }
  /// Shows only that a value is set.
  static let hidden = FieldFilter { $0 == "" ? $0 : .string(BundleText.replacement) }

  /// Replaces a string, and leaves out any other value.
  static func text(_ transform: @escaping @Sendable (String) -> String) -> FieldFilter {
    FieldFilter { value in value.stringValue.map { .string(transform($0)) } }
  }

  /// Keeps the members of an object for whose names there is a filter.
  static func members(_ filter: @escaping @Sendable (String) -> FieldFilter?) -> FieldFilter {
    FieldFilter { value in
      guard let members = value.objectValue else { return nil }
      var selected = JSONObject()
      for (name, member) in members { selected[name] = filter(name)?.apply(to: member) }
      return .object(selected)
    }
  }

  /// Keeps the listed members of an object.
  ///
  /// - Parameters:
  ///   - scalars: The members that are scalars or arrays of scalars, separated by whitespace.
  ///   - whole: The members to which ``whole`` applies, separated by whitespace.
  ///   - others: The filters of other members.
  static func fields(
    _ scalars: String = "", whole: String = "", with others: [String: FieldFilter] = [:]
  ) -> FieldFilter {
    var filters = others
    for name in names(scalars) { filters[name] = .scalar }
    for name in names(whole) { filters[name] = .whole }
    return .members { [filters] in filters[$0] }
  }

  /// Splits a list at whitespace.
  static func names(_ list: String) -> Set<String> {
    Set(list.split(whereSeparator: \.isWhitespace).map { String($0) })
  }
}
