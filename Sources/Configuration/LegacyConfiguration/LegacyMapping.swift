import KubernetesAPI
import KubernetesYAML

/// Provides typed access to one YAML mapping. Unread keys are reported as unknown, with their line and path.
///
/// Every `read…` method returns nil if the key is absent, null or an empty string, because tools write unset values
/// that way (`hold-time: ""`). It throws ``LegacyProblem`` if the value has the wrong type.
struct LegacyMapping {
  let entry: LegacyProblem.Entry
  /// The path of the mapping in the document, such as `address-pools[0]`.
  let path: String
  let line: Int?
  private let members: [String: YAMLNode]
  /// The keys, in the order written.
  private let keys: [(name: String, line: Int?)]
  private var readKeys: Set<String> = []
  /// Collects unknown keys. If nil, an unknown key is an error.
  private let unknownKeyCollector: UnknownKeyCollector?

  init(
    _ node: YAMLNode, entry: LegacyProblem.Entry, path: String,
    unknownKeyCollector: UnknownKeyCollector? = nil
  ) throws(LegacyProblem) {
    self.unknownKeyCollector = unknownKeyCollector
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
      reason, entry: entry, path: keyPath(key), line: members[key]?.line ?? line,
      message: message)
  }

  /// Returns a problem if a key is set under both its current and its former name.
  func conflict(of key: String, withFormer former: String) -> LegacyProblem? {
    guard contains(key), contains(former) else { return nil }
    return problem(
      .conflictingKeys, former,
      "both '\(key)' and its former name '\(former)' are set: move all entries to '\(key)'")
  }

  /// Throws for the first unread key. If `unknownKeyCollector` is set, adds all unread keys to it instead.
  func checkForUnknownKeys() throws(LegacyProblem) {
    for key in keys where !readKeys.contains(key.name) {
      let suggestion = readKeys.first { Self.normalized($0) == Self.normalized(key.name) }
      let hint = suggestion.map { ": did you mean \($0)?" } ?? ": remove it"
      let problem = LegacyProblem(
        .unknownKey, entry: entry, path: keyPath(key.name), line: key.line,
        message: "unknown key \"\(key.name)\"\(hint)")
      guard let unknownKeyCollector else { throw problem }
      unknownKeyCollector.problems.append(problem)
    }
  }

  mutating func readString(_ key: String) throws(LegacyProblem) -> String? {
    guard let node = read(key) else { return nil }
    return try string(node, keyPath(key))
  }

  mutating func readRequiredString(_ key: String) throws(LegacyProblem) -> String {
    guard let text = try readString(key) else {
      throw problem(.missingKey, key, "\(key) is required")
    }
    return text
  }

  mutating func readBool(_ key: String) throws(LegacyProblem) -> Bool? {
    guard let node = read(key) else { return nil }
    // Accept the YAML 1.1 Boolean spellings, as every MetalLB version with a ConfigMap did.
    switch try string(node, keyPath(key)).lowercased() {
    case "true", "yes", "on", "y": return true
    case "false", "no", "off", "n": return false
    default: throw typeMismatch(node, at: keyPath(key), expected: "true or false")
    }
  }

  mutating func readInteger<Value: FixedWidthInteger>(_ key: String) throws(LegacyProblem) -> Value?
  {
    guard let node = read(key) else { return nil }
    let yamlNumber: Value? =
      switch node.value {
      case .integer(let number)?: Value(exactly: number)
      case .double(let number)?: Value(exactly: number)
      default: nil
      }
    // Digits are always decimal. The other YAML spellings, such as `64_512` and `0xb3`, are also accepted.
    guard let value = Value(try string(node, keyPath(key))) ?? yamlNumber else {
      throw typeMismatch(
        node, at: keyPath(key), expected: "an integer between \(Value.min) and \(Value.max)")
    }
    return value
  }

  mutating func readRequiredInteger<Value: FixedWidthInteger>(_ key: String) throws(LegacyProblem)
    -> Value
  {
    guard let value: Value = try readInteger(key) else {
      throw problem(.missingKey, key, "\(key) is required")
    }
    return value
  }

  /// Reads a duration in Go's format, such as `1m30s`.
  mutating func readDuration(_ key: String) throws(LegacyProblem) -> Duration? {
    guard let node = read(key) else { return nil }
    let text = try string(node, keyPath(key))
    guard let value = Duration(goDuration: text), value >= .zero else {
      throw typeMismatch(node, at: keyPath(key), expected: "a duration such as 90s or 1m30s")
    }
    return value
  }

  mutating func readStrings(_ key: String) throws(LegacyProblem) -> [String]? {
    guard let nodes = try readNodes(key) else { return nil }
    return try nodes.enumerated().map { (index, node) throws(LegacyProblem) in
      try string(node, "\(keyPath(key))[\(index)]")
    }
  }

  /// Reads a string-to-string mapping, in the order written.
  mutating func readPairs(_ key: String) throws(LegacyProblem) -> [(key: String, value: String)]? {
    guard let node = read(key) else { return nil }
    var mapping = try LegacyMapping(node, entry: entry, path: keyPath(key))
    return try mapping.keys.map(\.name).map { (name) throws(LegacyProblem) in
      (name, try mapping.readString(name) ?? "")
    }
  }

  /// Returns the unparsed items of a list.
  mutating func readNodes(_ key: String) throws(LegacyProblem) -> [YAMLNode]? {
    guard let node = read(key) else { return nil }
    guard case .sequence(let items) = node.content else {
      throw typeMismatch(node, at: keyPath(key), expected: "a list")
    }
    return items
  }

  /// Reads each item of a list as a mapping. Throws if an item has an unknown key.
  mutating func readItems<Item>(
    _ key: String, _ read: (inout LegacyMapping) throws(LegacyProblem) -> Item
  ) throws(LegacyProblem) -> [Item]? {
    guard let nodes = try readNodes(key) else { return nil }
    var items: [Item] = []
    for (index, node) in nodes.enumerated() {
      var mapping = try LegacyMapping(
        node, entry: entry, path: "\(keyPath(key))[\(index)]",
        unknownKeyCollector: unknownKeyCollector)
      items.append(try read(&mapping))
      try mapping.checkForUnknownKeys()
    }
    return items
  }

  private mutating func read(_ key: String) -> YAMLNode? {
    readKeys.insert(key)
    guard let node = members[key], !node.isUnset else { return nil }
    return node
  }

  private func keyPath(_ key: String) -> String { path.isEmpty ? key : "\(path).\(key)" }

  private func string(_ node: YAMLNode, _ location: String) throws(LegacyProblem) -> String {
    guard let text = node.text else {
      throw typeMismatch(node, at: location, expected: "a scalar value")
    }
    return text
  }

  /// Creates an error that includes the value's type but never its text, which could be a password.
  private func typeMismatch(_ node: YAMLNode, at location: String, expected: String)
    -> LegacyProblem
  {
    LegacyProblem(
      .wrongType, entry: entry, path: location, line: node.line,
      message: "expected \(expected), found \(node.kindName)")
  }

  /// Normalizes a key so that `autoAssign`, `auto_assign` and `auto-assign` compare equal.
  private static func normalized(_ key: String) -> String {
    key.lowercased().filter { $0 != "-" && $0 != "_" }
  }
}

/// Collects the keys that are not defined in any version of the format.
final class UnknownKeyCollector {
  var problems: [LegacyProblem] = []
}

extension YAMLNode {
  /// Whether the value is null or empty.
  fileprivate var isUnset: Bool { value == .null || text?.isEmpty == true }

  fileprivate var kindName: String {
    switch content {
    case .scalar: value == .null ? "no value" : "a different value"
    case .mapping: "a mapping"
    case .sequence: "a list"
    }
  }
}
