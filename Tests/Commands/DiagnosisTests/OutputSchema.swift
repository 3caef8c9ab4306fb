import KubernetesAPI

@testable import Diagnosis
@testable import Reports

/// The documented shape of an object in the JSON output of the commands.
struct OutputSchema: Sendable {
  typealias Field = (key: String, type: ValueType, description: String)

  indirect enum ValueType: Sendable {
    case string, integer, boolean
    /// The raw value of a `FindingReason`.
    case reason
    /// A string from a fixed set.
    case values([String])
    /// An object with arbitrary keys.
    case openObject
    case object(OutputSchema)
    case list(ValueType)

    static func values<Value: CaseIterable & RawRepresentable<String>>(of type: Value.Type) -> Self
    {
      .values(type.allCases.map(\.rawValue))
    }

    var markdown: String {
      switch self {
      case .string, .values: "string"
      case .integer: "integer"
      case .boolean: "boolean"
      case .reason: "[reason](#reasons)"
      case .openObject: "object"
      case .object(let schema):
        "[\(schema.title)](#\(schema.title.lowercased().replacing(" ", with: "-")))"
      case .list(let element): "list of \(element.markdown)"
      }
    }

    /// The allowed strings. Empty unless the type, or its element type, is a fixed set.
    var allowedValues: [String] {
      switch self {
      case .values(let values): values
      case .list(let element): element.allowedValues
      case .string, .integer, .boolean, .reason, .openObject, .object: []
      }
    }

    /// Returns a description of each part of `value` that this type does not allow.
    func violations(in value: JSONValue, at path: String = "") -> [String] {
      switch (self, value) {
      case (_, .null), (.string, .string), (.integer, .integer), (.boolean, .bool),
        (.openObject, .object):
        return []
      case (.reason, .string(let text)) where FindingReason(rawValue: text) != nil: return []
      case (.values(let values), .string(let text)) where values.contains(text): return []
      case (.list(let element), .array(let items)):
        return items.flatMap { element.violations(in: $0, at: "\(path)[]") }
      case (.object(let schema), .object(let object)):
        return object.flatMap { key, member -> [String] in
          let field = schema.fields.first { $0.key == key }
          return field?.type.violations(in: member, at: "\(path).\(key)") ?? [
            "\(path).\(key) is not documented"
          ]
        }
      case (_, _): return ["\(path) has the unexpected value \(value.jsonText)"]
      }
    }
  }

  let title: String
  let summary: String
  /// The keys of the `ReportRow` type that produces the object, if there is one.
  let rowKeys: [String]
  let fields: [Field]

  init(_ title: String, _ summary: String, rowKeys: [String] = [], _ fields: [Field]) {
    self.title = title
    self.summary = summary
    self.rowKeys = rowKeys
    self.fields = fields
  }

  var markdown: String {
    let entries = fields.map { key, type, description in
      let values = type.allowedValues.map { "`\($0)`" }.joined(separator: ", ")
      return "- **`\(key)`** (\(type.markdown)): \(description)"
        + (values.isEmpty ? "" : " Values: \(values).")
    }
    return "### \(title)\n\n\(summary)\n\n\(entries.joined(separator: "\n"))"
  }
}

extension ReportRow {
  static var keys: [String] { fields.compactMap(\.key) }
}
