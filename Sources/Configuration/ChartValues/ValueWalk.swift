import KubernetesAPI

/// One documented value of a chart, with its path and its effect.
struct ChartValueRow: Sendable {
  /// A function that reads a value, and throws an error with a user-facing message if the value is invalid.
  typealias Reader =
    @Sendable (inout ChartReading, JSONValue, _ path: String) throws(ValueFault) -> Void

  enum Effect: Sendable {
    case read(Reader)
    /// The value has no effect here. A value other than the default is reported with this text.
    case none(default: JSONValue, String)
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
struct ValueFault: Error {
  var message: String

  init(_ message: String) { self.message = message }
}

/// Walks a tree of values and looks up each value in a table of known values.
struct ValueWalk {
  private let rows: [[String]: ChartValueRow.Effect]
  /// All prefixes of known paths. These are not reported as unknown values.
  private let branches: Set<[String]>
  /// Groups of values that have no effect unless their `enabled` member is true.
  private let switches: Set<[String]>
  /// The subcharts, each with the message to report for values that have no row.
  private let subcharts: [String: String]

  init(
    _ rows: [ChartValueRow], switches: [String] = [], subcharts: [String: String] = [:]
  ) {
    self.switches = Set(switches.map { $0.split(separator: ".").map(String.init) })
    self.subcharts = subcharts
    self.rows = Dictionary(rows.map { ($0.path, $0.effect) }, uniquingKeysWith: { $1 })
    branches = Set(rows.flatMap { row in row.path.indices.map { Array(row.path[..<$0]) } })
  }

  /// - Parameter prefix: the path of the tree in the file.
  func walk(_ values: JSONValue, prefix: [String], into reading: inout ChartReading) {
    visit(values, [], prefix, &reading)
  }

  private func visit(
    _ value: JSONValue, _ path: [String], _ prefix: [String], _ reading: inout ChartReading
  ) {
    guard !value.isNull else { return }
    let place = (prefix + path).joined(separator: ".")
    if let effect = rows[path] {
      apply(effect, value, place, &reading)
    } else if branches.contains(path) {
      guard let members = value.objectValue else {
        reading.note(.invalid, place, "expected a YAML mapping")
        return
      }
      let known = reading.problems.count
      for (key, member) in members { visit(member, path + [key], prefix, &reading) }
      if switches.contains(path), members["enabled"] != true {
        let said = reading.problems[known...].filter { $0.reason != .withoutEffect }
        reading.problems.replaceSubrange(known..., with: said)
      }
    } else if let subchart = path.first, let reason = subcharts[subchart] {
      if value.asksForSomething { reading.note(.withoutEffect, place, reason) }
    } else {
      reading.note(.unknown, place)
    }
  }

  private func apply(
    _ effect: ChartValueRow.Effect, _ value: JSONValue, _ place: String,
    _ reading: inout ChartReading
  ) {
    switch effect {
    case .none(let standard, let reason):
      guard value != standard, !value.isHollow else { return }
      reading.note(.withoutEffect, place, reason)
    case .read(let reader):
      do throws(ValueFault) {
        try reader(&reading, value, place)
      } catch {
        reading.note(.invalid, place, error.message)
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
  var isHollow: Bool {
    guard let members = objectValue else { return isEmptyValue }
    return members.allSatisfy { $0.value.isHollow }
  }

  /// Whether it contains a value that is neither empty nor off.
  var asksForSomething: Bool {
    switch self {
    case .bool(let isOn): isOn
    case .array(let items): items.contains(where: \.asksForSomething)
    case .object(let members): members.contains { $0.value.asksForSomething }
    case .null, .string, .integer, .double: !isEmptyValue
    }
  }

  func text() throws(ValueFault) -> String {
    switch self {
    case .string(let text): return text
    case .integer, .double: return jsonText
    case .null, .bool, .array, .object: throw ValueFault("expected a string")
    }
  }

  func flag() throws(ValueFault) -> Bool {
    guard let value = boolValue else { throw ValueFault("expected true or false") }
    return value
  }

  func port() throws(ValueFault) -> Int {
    guard let number = integerValue ?? stringValue.flatMap({ Int64($0) }), 1...65535 ~= number
    else {
      throw ValueFault("expected a port number from 1 to 65535")
    }
    return Int(number)
  }

  func typed<Value: Decodable>(_ type: Value.Type, _ expected: String) throws(ValueFault) -> Value {
    do {
      return try decode(type)
    } catch {
      throw ValueFault("expected \(expected)")
    }
  }

  /// Reads a list of strings, or a comma-separated string.
  func texts() throws(ValueFault) -> [String] {
    if let text = stringValue {
      return text.split(separator: ",").map { String($0.filter { $0 != " " }) }
    }
    return try typed([String].self, "a list of strings")
  }
}
