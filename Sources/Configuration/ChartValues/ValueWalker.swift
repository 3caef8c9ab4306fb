import KubernetesAPI

/// One documented value of a chart, with its path and its effect.
struct ChartValueRule: Sendable {
  /// A function that reads a value, and throws an error with a user-facing message if the value is invalid.
  typealias Reader =
    @Sendable (inout ChartValuesBuilder, JSONValue, _ path: String) throws(ChartValueError) -> Void

  enum Effect: Sendable {
    case read(Reader)
    /// The value has no effect. Setting it to anything but the default produces a warning with the associated message.
    case ignored(default: JSONValue, String)
  }

  /// The path of the value, such as `["speaker", "frr", "enabled"]`. It also covers all nested values.
  var path: [String]
  var effect: Effect

  init(_ path: String, _ effect: Effect) {
    self.path = path.split(separator: ".").map(String.init)
    self.effect = effect
  }
}

/// An error for a malformed value.
struct ChartValueError: Error {
  var message: String

  init(_ message: String) { self.message = message }
}

/// Walks a tree of values and looks up each value in a table of known values.
struct ValueWalker {
  private let rules: [[String]: ChartValueRule.Effect]
  /// All prefixes of the rules' paths, such as `speaker.frr`. They are not reported as unknown values.
  private let knownPrefixes: Set<[String]>
  /// Groups of values that have no effect unless their `enabled` key is true.
  private let toggledGroups: Set<[String]>
  /// The message to report for a subchart's unsupported values, keyed by subchart name.
  private let subcharts: [String: String]

  init(
    _ rules: [ChartValueRule], toggledGroups: [String] = [], subcharts: [String: String] = [:]
  ) {
    self.toggledGroups = Set(toggledGroups.map { $0.split(separator: ".").map(String.init) })
    self.subcharts = subcharts
    self.rules = Dictionary(rules.map { ($0.path, $0.effect) }, uniquingKeysWith: { $1 })
    knownPrefixes = Set(rules.flatMap { rule in rule.path.indices.map { Array(rule.path[..<$0]) } })
  }

  /// Applies the matching rule to each value in the tree.
  ///
  /// - Parameter prefix: The path of the tree within the file.
  func walk(_ values: JSONValue, prefix: [String], into builder: inout ChartValuesBuilder) {
    visit(values, at: [], prefix: prefix, into: &builder)
  }

  private func visit(
    _ value: JSONValue, at path: [String], prefix: [String], into builder: inout ChartValuesBuilder
  ) {
    guard !value.isNull else { return }
    let location = (prefix + path).joined(separator: ".")
    if let effect = rules[path] {
      apply(effect, to: value, at: location, into: &builder)
    } else if knownPrefixes.contains(path) {
      guard let members = builder.requireMapping(value, at: location) else { return }
      let initialProblemCount = builder.problems.count
      for (key, member) in members {
        visit(member, at: path + [key], prefix: prefix, into: &builder)
      }
      if toggledGroups.contains(path), members["enabled"] != true {
        let remaining = builder.problems[initialProblemCount...].filter {
          $0.reason != .withoutEffect
        }
        builder.problems.replaceSubrange(initialProblemCount..., with: remaining)
      }
    } else if let subchart = path.first, let reason = subcharts[subchart] {
      if value.containsEnabledValue { builder.report(.withoutEffect, location, reason) }
    } else {
      builder.report(.unknown, location)
    }
  }

  private func apply(
    _ effect: ChartValueRule.Effect, to value: JSONValue, at location: String,
    into builder: inout ChartValuesBuilder
  ) {
    switch effect {
    case .ignored(let defaultValue, let reason):
      guard value != defaultValue, !value.isRecursivelyEmpty else { return }
      builder.report(.withoutEffect, location, reason)
    case .read(let reader):
      do throws(ChartValueError) {
        try reader(&builder, value, location)
      } catch {
        builder.report(.invalid, location, error.message)
      }
    }
  }
}

extension JSONValue {
  /// Whether the value is null or an empty string, list or map.
  var isEmptyValue: Bool {
    switch self {
    case .null: true
    case .string(let text): text.isEmpty
    case .array(let items): items.isEmpty
    case .object(let members): members.isEmpty
    case .bool, .integer, .double: false
    }
  }

  /// Whether the value is empty, or is a map that contains only empty values.
  var isRecursivelyEmpty: Bool {
    guard let members = objectValue else { return isEmptyValue }
    return members.allSatisfy { $0.value.isRecursivelyEmpty }
  }

  /// Whether the value contains anything that is neither empty nor `false`.
  var containsEnabledValue: Bool {
    switch self {
    case .bool(let isEnabled): isEnabled
    case .array(let items): items.contains(where: \.containsEnabledValue)
    case .object(let members): members.contains { $0.value.containsEnabledValue }
    case .null, .string, .integer, .double: !isEmptyValue
    }
  }

  func requireString() throws(ChartValueError) -> String {
    switch self {
    case .string(let text): return text
    case .integer, .double: return jsonText
    case .null, .bool, .array, .object: throw ChartValueError("expected a string")
    }
  }

  func requireBool() throws(ChartValueError) -> Bool {
    guard let value = boolValue else { throw ChartValueError("expected true or false") }
    return value
  }

  func requirePort() throws(ChartValueError) -> Int {
    guard let number = integerValue ?? stringValue.flatMap({ Int64($0) }), 1...65535 ~= number
    else {
      throw ChartValueError("expected a port number from 1 to 65535")
    }
    return Int(number)
  }

  func require<Value: Decodable>(_ type: Value.Type, _ expected: String) throws(ChartValueError)
    -> Value
  {
    guard let value = try? decode(type) else { throw ChartValueError("expected \(expected)") }
    return value
  }

  /// Reads a list of strings, or a comma-separated string.
  func requireStrings() throws(ChartValueError) -> [String] {
    if let text = stringValue {
      return text.split(separator: ",").map { String($0.filter { $0 != " " }) }
    }
    return try require([String].self, "a list of strings")
  }
}
