import KubernetesAPI
import KubernetesYAML

/// Provides typed access to one mapping of a document, and reports each key that was not read with its line and path.
///
/// Every `read…` method returns nil if the key is absent, null or an empty string, because tools write unset values
/// that way (`hold-time: ""`). It throws ``LegacyProblem`` if the value has the wrong type.
struct LegacyMapping {
  let entry: LegacyProblem.Entry
  /// The path of the mapping in the document, such as `address-pools[0]`.
  let path: String
  let line: Int?
  private let members: [String: YAMLNode]
  /// In the order written.
  private let keys: [(name: String, line: Int?)]
  private var known: Set<String> = []
  /// The collector of unknown keys. Nil if they are errors.
  private let unknown: UnknownKeys?

  init(
    _ node: YAMLNode, entry: LegacyProblem.Entry, path: String, unknown: UnknownKeys? = nil
  ) throws(LegacyProblem) {
    self.unknown = unknown
    guard case .mapping(let mapping) = node.content else {
      throw LegacyProblem(
        .wrongType, entry: entry, path: path, line: node.line,
        message: "expected a mapping, found \(node.kindName)")
    }
    self.entry = entry
    self.path = path
    line = node.line
    var members: [String: YAMLNode] = [:]
    var keys: [(String, Int?)] = []
    for (key, value) in mapping {
      guard let name = key.text else {
        throw LegacyProblem(
          .wrongType, entry: entry, path: path, line: key.line,
          message: "a key must be a string")
      }
      members[name] = value
      keys.append((name, key.line))
    }
    self.members = members
    self.keys = keys
  }

  func contains(_ key: String) -> Bool { members[key].map { !$0.isUnset } ?? false }

  func problem(
    _ reason: LegacyProblem.Reason, _ key: String, _ message: String
  ) -> LegacyProblem {
    LegacyProblem(
      reason, entry: entry, path: place(key), line: members[key]?.line ?? line,
      message: message)
  }

  /// Throws for the first key that no `read…` call has read, or collects all of them.
  func finish() throws(LegacyProblem) {
    for key in keys where !known.contains(key.name) {
      let meant = known.first { Self.bare($0) == Self.bare(key.name) }
      let hint = meant.map { ": did you mean \($0)?" } ?? ": remove it"
      let problem = LegacyProblem(
        .unknownKey, entry: entry, path: place(key.name), line: key.line,
        message: "unknown key \"\(key.name)\"\(hint)")
      guard let unknown else { throw problem }
      unknown.problems.append(problem)
    }
  }

  mutating func readString(_ key: String) throws(LegacyProblem) -> String? {
    guard let node = read(key) else { return nil }
    return try string(node, place(key))
  }

  mutating func readRequiredString(_ key: String) throws(LegacyProblem) -> String {
    guard let text = try readString(key), !text.isEmpty else {
      throw problem(.missingKey, key, "\(key) is required")
    }
    return text
  }

  mutating func readBool(_ key: String) throws(LegacyProblem) -> Bool? {
    guard let node = read(key) else { return nil }
    // YAML 1.1 booleans, which all versions accepted.
    switch try string(node, place(key)).lowercased() {
    case "true", "yes", "on", "y": return true
    case "false", "no", "off", "n": return false
    default: throw wrongType(node, place(key), "true or false")
    }
  }

  mutating func readInteger<Value: FixedWidthInteger>(
    _ key: String, as type: Value.Type = Value.self
  ) throws(LegacyProblem) -> Value? {
    guard let node = read(key) else { return nil }
    guard let value = Value(try string(node, place(key))) else {
      throw wrongType(node, place(key), "an integer between \(Value.min) and \(Value.max)")
    }
    return value
  }

  mutating func readRequiredInteger<Value: FixedWidthInteger>(
    _ key: String, as type: Value.Type = Value.self
  ) throws(LegacyProblem) -> Value {
    guard let value = try readInteger(key, as: type) else {
      throw problem(.missingKey, key, "\(key) is required")
    }
    return value
  }

  /// A duration in Go's text form.
  mutating func readDuration(_ key: String) throws(LegacyProblem) -> Duration? {
    guard let node = read(key) else { return nil }
    guard let value = Duration(goText: try string(node, place(key))), value >= .zero else {
      throw wrongType(node, place(key), "a duration such as 90s or 1m30s")
    }
    return value
  }

  mutating func readStrings(_ key: String) throws(LegacyProblem) -> [String]? {
    guard let nodes = try readNodes(key) else { return nil }
    var strings: [String] = []
    for (index, node) in nodes.enumerated() {
      strings.append(try string(node, "\(place(key))[\(index)]"))
    }
    return strings
  }

  /// Reads a string-to-string mapping, in the order written.
  mutating func readPairs(_ key: String) throws(LegacyProblem) -> [(key: String, value: String)]? {
    guard let node = read(key) else { return nil }
    var mapping = try LegacyMapping(node, entry: entry, path: place(key))
    var pairs: [(String, String)] = []
    for name in mapping.keys.map(\.name) {
      pairs.append((name, try mapping.readString(name) ?? ""))
    }
    return pairs
  }

  /// The items of a list, for the caller to read.
  mutating func readNodes(_ key: String) throws(LegacyProblem) -> [YAMLNode]? {
    guard let node = read(key) else { return nil }
    guard case .sequence(let items) = node.content else {
      throw wrongType(node, place(key), "a list")
    }
    return items
  }

  /// The items of a list, each read as a mapping; an item with unknown keys throws.
  mutating func readItems<Item>(
    _ key: String, _ read: (inout LegacyMapping) throws(LegacyProblem) -> Item
  ) throws(LegacyProblem) -> [Item]? {
    guard let nodes = try readNodes(key) else { return nil }
    var items: [Item] = []
    for (index, node) in nodes.enumerated() {
      var mapping = try LegacyMapping(
        node, entry: entry, path: "\(place(key))[\(index)]", unknown: unknown)
      items.append(try read(&mapping))
      try mapping.finish()
    }
    return items
  }

  private mutating func read(_ key: String) -> YAMLNode? {
    known.insert(key)
    guard let node = members[key], !node.isUnset else { return nil }
    return node
  }

  private func place(_ key: String) -> String { path.isEmpty ? key : "\(path).\(key)" }

  private func string(_ node: YAMLNode, _ place: String) throws(LegacyProblem) -> String {
    guard let text = node.text else { throw wrongType(node, place, "a scalar value") }
    return text
  }

  /// Creates an error that includes the value's type but never its text, which could be a password.
  private func wrongType(_ node: YAMLNode, _ place: String, _ expected: String) -> LegacyProblem {
    LegacyProblem(
      .wrongType, entry: entry, path: place, line: node.line,
      message: "expected \(expected), found \(node.kindName)")
  }

  /// Normalizes a key so that `autoAssign`, `auto_assign` and `auto-assign` compare equal.
  private static func bare(_ key: String) -> String {
    key.lowercased().filter { $0 != "-" && $0 != "_" }
  }
}

/// Collects the keys that no version of the format defines while a document is read.
final class UnknownKeys {
  var problems: [LegacyProblem] = []
}

extension YAMLNode {
  /// Whether the value is null or empty.
  fileprivate var isUnset: Bool { isNull || text?.isEmpty == true }

  var isNull: Bool {
    guard case .scalar(let scalar) = content else { return false }
    return scalar.value == .null
  }

  fileprivate var kindName: String {
    switch content {
    case .scalar: isNull ? "no value" : "a different value"
    case .mapping: "a mapping"
    case .sequence: "a list"
    }
  }
}
