import KubernetesAPI

/// Generates the sparsest values that an OpenAPI schema allows, and an unknown value for each enum.
struct SchemaExamples {
  /// An enum value that a later version has added.
  static let laterValue: JSONValue = "Later"

  /// The schemas that `$ref` can refer to, by name.
  var definitions: JSONValue = [:]

  /// Returns a value with only the required fields, followed by one value for each optional field at any depth. Such a
  /// value adds only that field and its parents.
  func values(of schema: JSONValue) -> [JSONValue] {
    nonNullValues(of: schema) + (schema["nullable"] == true ? [.null] : [])
  }

  private func nonNullValues(of schema: JSONValue) -> [JSONValue] {
    if let name = schema["$ref"]?.stringValue?.split(separator: "/").last {
      return values(of: definitions[String(name)] ?? [:])
    }
    if let alternatives = (schema["allOf"] ?? schema["oneOf"] ?? schema["anyOf"])?.arrayValue {
      return alternatives.flatMap(values)
    }
    if let allowed = schema["enum"]?.arrayValue { return allowed + [Self.laterValue] }
    switch schema["type"]?.stringValue {
    case "boolean": return [true]
    case "integer", "number": return [1]
    case "string": return [schema["format"] == "date-time" ? "2026-01-01T00:00:00Z" : "text"]
    case "array": return values(of: schema["items"] ?? [:]).map { .array([$0]) }
    default: return objects(of: schema)
    }
  }

  private func objects(of schema: JSONValue) -> [JSONValue] {
    var properties = schema["properties"]?.objectValue ?? [:]
    if let element = schema["additionalProperties"] { properties["key"] = element }
    let fields = properties.map { (name: $0.key, values: values(of: $0.value)) }
    let required = schema["required"]?.arrayValue ?? []
    let minimal = JSONObject(
      fields.filter { required.contains(.string($0.name)) }.map { ($0.name, $0.values[0]) })
    var objects = [minimal]
    for (name, values) in fields {
      for value in values where value != minimal[name] {
        var object = minimal
        object[name] = value
        objects.append(object)
      }
    }
    return objects.map(JSONValue.object)
  }
}
