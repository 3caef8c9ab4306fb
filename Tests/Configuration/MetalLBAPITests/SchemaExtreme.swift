import KubernetesAPI

/// A value in which one field is at or beyond a limit of its schema.
struct SchemaExtreme: CustomStringConvertible {
  enum Category {
    /// The schema accepts the value, apart from patterns and CEL rules.
    case accepted
    /// Only the enum of a later version has the value.
    case unknown
    /// Only a schema with wider bounds accepts the value.
    case outOfRange
  }

  /// The path of the field, such as `spec.addresses[0]`.
  var field: String
  var fieldValue: JSONValue
  var category: Category
  /// The whole value.
  var value: JSONValue

  var description: String { "\(field) = \(fieldValue.jsonText)" }

  /// Returns the extremes of every field at any depth.
  ///
  /// - Parameter base: A valid value that provides the other fields, so that validation reaches the changed field.
  static func all(of schema: JSONValue, base: JSONValue?, field: String = "") -> [Self] {
    var extremes = values(of: schema, field: field).map {
      Self(field: field, fieldValue: $0.value, category: $0.category, value: $0.value)
    }
    if let items = schema["items"] {
      for var extreme in all(of: items, base: base?[0], field: "\(field)[0]") {
        extreme.value = .array([extreme.value])
        extremes.append(extreme)
      }
    }
    var properties = schema["properties"]?.objectValue ?? [:]
    if let element = schema["additionalProperties"] { properties["key"] = element }
    if schema["x-kubernetes-preserve-unknown-fields"] == true { properties["later"] = [:] }
    guard !properties.isEmpty else { return extremes }
    let object = base ?? SchemaExamples().values(of: schema)[0]
    for (name, property) in properties {
      let path = field.isEmpty ? name : "\(field).\(name)"
      for var extreme in all(of: property, base: object[name], field: path) {
        var changed = object
        changed[name] = .some(extreme.value)
        extreme.value = changed
        extremes.append(extreme)
      }
    }
    return extremes
  }

  private typealias Value = (value: JSONValue, category: Category)

  private static func values(of schema: JSONValue, field: String) -> [Value] {
    var accepted: [JSONValue] = schema["nullable"] == true ? [.null] : []
    var others: [Value] = []
    switch schema["type"]?.stringValue {
    case "integer":
      // The API server does not enforce `format: int32`, and accepts a number that is almost an integer.
      let minimum = schema["minimum"]?.integerValue ?? .min
      let maximum = schema["maximum"]?.integerValue ?? .max
      accepted += [.integer(minimum), .integer(maximum), .double(Double(max(minimum, 1)) + 1e-10)]
      if minimum > .min { others.append((.integer(.min), .outOfRange)) }
      if maximum < .max { others.append((.integer(.max), .outOfRange)) }
    case "number":
      accepted += [.double(-.greatestFiniteMagnitude), .double(.leastNonzeroMagnitude)]
    case "boolean": accepted += [false, true]
    case "array": accepted.append([])
    case "object": break
    case "string":
      accepted += schema["enum"]?.arrayValue ?? strings(of: schema, field: field)
      if schema["enum"]?.arrayValue != nil { others.append((SchemaExamples.laterValue, .unknown)) }
    default:
      let isQuantity = schema["x-kubernetes-int-or-string"] == true
      accepted += isQuantity ? quantities : [.null, 1e300, "", [[:]]]
    }
    return accepted.map { value -> Value in (value, .accepted) } + others
  }

  private static let quantities: [JSONValue] = [
    .integer(.min), .integer(.max), "-.0", "1e-9223372036854775808", "999999999999999999999999Ei",
  ]

  private static func strings(of schema: JSONValue, field: String) -> [JSONValue] {
    if schema["format"] == "date-time" {
      // The API server accepts any character before the fraction, and ignores everything from a second `T` on.
      return [
        "0000-01-01T00:00:00+99:99", "9999-12-31t23:59:59.99999999999999999999-99:99",
        "2026-01-01T00:00:00,5z", "2026-01-01T00:00:0005Z", "2026-01-01T00:00:00ZText",
      ]
    }
    let isDuration = field.contains(/([tT]ime|Interval|For)$/)
    let durations: [JSONValue] = [
      "1ns", "9223372036854775807ns", "-9223372036854775807ns", "9999999h",
    ]
    return ["", "\u{0}é\n"] + (isDuration ? durations : [])
  }
}
