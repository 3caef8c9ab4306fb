import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

/// Generates `values.schema.json`, which lets Helm reject misspelled or wrongly typed values before it installs
/// anything.
///
/// The schema of the MetalLB resource comes from its CRD. Upstream chart values that map to fields of that resource
/// refer to this schema.
extension HelmChart {
  /// The schema for a string value. Integers are also accepted, because Helm parses `--set image.tag=7` as an integer.
  static let stringSchema: JSONValue = ["type": ["string", "integer", "null"]]
  static let booleanSchema: JSONValue = ["type": ["boolean", "null"]]
  private static let labelsSchema: JSONValue = [
    "type": ["object", "null"], "additionalProperties": ["type": ["string", "number", "boolean"]],
  ]
  private static let stringListSchema: JSONValue = [
    "type": ["string", "array", "null"], "items": ["type": ["string", "integer"]],
  ]
  private static let portSchema: JSONValue = [
    "type": ["integer", "string", "null"], "minimum": 1, "maximum": 65535, "pattern": "^[0-9]+$",
  ]
  private static let quantitiesSchema: JSONValue = [
    "type": ["object", "null"], "additionalProperties": ["type": ["string", "number", "null"]],
  ]
  private static let resourcesSchema: JSONValue = [
    "type": ["object", "null"], "additionalProperties": false,
    "properties": [
      "limits": quantitiesSchema, "requests": quantitiesSchema,
      "claims": ["type": ["array", "null"]],
    ],
  ]
  /// The schema for a number of seconds, or a duration such as `1m30s`.
  private static let intervalSchema: JSONValue = [
    "type": ["integer", "string", "null"], "minimum": 0, "pattern": "^([0-9]*|([0-9]+[hms])+)$",
  ]

  static func schema(settings: [ChartSetting]) throws -> JSONValue {
    let object = try specSchema(of: MetalLB.resource)
    var schema: JSONValue = [:]
    for value in UpstreamChart.values {
      let path = value.path.split(separator: ".").flatMap { ["properties", String($0)] }
      schema[path: path] =
        value.ignored.map {
          let effect = value.isRestriction ? "Must keep its default" : "Has no effect"
          return ["description": .string("\(effect): \($0.reason).")]
        }
        ?? valueSchema(for: value.path, in: object)
    }
    schema = declaringGroupsAsObjects(in: schema, allowsUnknownKeys: false)
    // A top-level key may only hold a YAML anchor, or come from a parent chart. The installation notes list such keys.
    schema["additionalProperties"] = nil
    for setting in settings {
      var own = setting.schemaIncludingMembers
      // If upstream's chart has a group with the same name, add its members to the schema.
      for (name, member) in schema[path: ["properties", setting.name, "properties"]]?.objectValue
        ?? [:]
      where own[path: ["properties", name]] == nil {
        own[path: ["properties", name]] = member
      }
      schema[path: ["properties", setting.name]] = own
    }
    for (key, value) in object.objectValue ?? [:] where key != "description" {
      schema[path: ["properties", "spec", key]] = value
    }
    for kind in configurationKinds {
      let path = ["properties", "configuration", "properties", kind.plural, "additionalProperties"]
      schema[path: path] = try configurationEntrySchema(of: kind)
    }
    schema["type"] = "object"
    schema["required"] = .strings(settings.filter(\.isRequired).map(\.name))
    schema["$schema"] = "http://json-schema.org/draft-07/schema#"
    schema["title"] = "MetalLB chart values"
    return schema.withSortedKeys
  }

  /// Returns the schema of one named resource in the `configuration` value.
  private static func configurationEntrySchema(of kind: ResourceKind) throws -> JSONValue {
    let strings: JSONValue = [
      "type": ["object", "null"], "additionalProperties": ["type": "string"],
    ]
    let spec = try specSchema(of: kind)
    return [
      "type": ["object", "null"], "additionalProperties": false,
      "properties": ["labels": strings, "annotations": strings, "spec": spec],
    ]
  }

  private static func specSchema(of kind: ResourceKind) throws -> JSONValue {
    nullable(strictSchema(try openAPISchema(of: kind)[path: ["properties", "spec"]] ?? [:]))
  }

  /// Returns the schema of a supported upstream chart value.
  private static func valueSchema(for path: String, in object: JSONValue) -> JSONValue {
    if let field = specFieldsByValuePath[path] { return fieldSchema(for: field, in: object) }
    if let variable = ChartConventions.variablesByValuePath[path] {
      if variable.hasSuffix("_PORT") { return portSchema }
      if variable.hasSuffix("_POOLS") { return stringSchema }
      if variable == "TLS_CURVE_PREFERENCES" {
        return ["type": ["string", "integer", "array", "null"]]
      }
      return variable.hasPrefix("TLS_") ? stringListSchema : booleanSchema
    }
    switch path.split(separator: ".").last {
    case "enabled", "external", "scrapeAnnotations", "rbacPrometheus", "defaultDeny":
      return booleanSchema
    case "repository", "tag", "serviceAccount", "namespace": return stringSchema
    case "logLevel": return fieldSchema(for: "logLevel", in: object)
    case "configInline": return ["type": ["object", "null"]]
    case "additionalLabels": return labelsSchema
    case "validationFailurePolicy":
      return ["type": ["string", "null"], "enum": ["Fail", "Ignore", .null]]
    default: return [:]
    }
  }

  private static func fieldSchema(for path: String, in object: JSONValue) -> JSONValue {
    // Upstream's chart accepts a comma-separated list here.
    if path.hasSuffix("alwaysBlock") { return stringListSchema }
    // A Pod accepts a fractional quantity such as `cpu: 0.5`. The CRD does not, so the template converts it to a string.
    if path.lowercased().hasSuffix("resources") { return resourcesSchema }
    if path.hasSuffix("Labels") { return labelsSchema }
    if path == "speakerGratuitousARPInterval" { return intervalSchema }
    let schemaPath = path.split(separator: ".").flatMap { ["properties", String($0)] }
    guard let pattern = object[path: schemaPath + ["pattern"]]?.stringValue else {
      return ["$ref": .string("#/properties/spec/\(schemaPath.joined(separator: "/"))")]
    }
    // In upstream's chart, an empty string means unset.
    return ["type": ["string", "null"], "pattern": .string("^$|\(pattern)")]
  }

  /// Declares every group of values as an object. The objects reject unknown keys unless `allowsUnknownKeys` is
  /// true. Unknown keys are always allowed under `frr-k8s`, because upstream's chart passes them to its subchart.
  /// They have no effect in this chart.
  private static func declaringGroupsAsObjects(in schema: JSONValue, allowsUnknownKeys: Bool)
    -> JSONValue
  {
    guard let members = schema["properties"]?.objectValue, schema["type"] == nil else {
      return schema
    }
    var result = schema
    result["type"] = ["object", "null"]
    if !allowsUnknownKeys { result["additionalProperties"] = false }
    for (name, member) in members {
      result[path: ["properties", name]] = declaringGroupsAsObjects(
        in: member, allowsUnknownKeys: allowsUnknownKeys || name == "frr-k8s")
    }
    return result
  }

  /// Returns the OpenAPI schema of a kind from its CRD.
  static func openAPISchema(of kind: ResourceKind) throws -> JSONValue {
    let definition = CustomResourceDefinitions.yaml.first { $0.plural == kind.plural }
    let versions = try JSONValue(yaml: definition?.text ?? "")[path: ["spec", "versions"]]
    let version = versions?.arrayValue?.first { $0["name"]?.stringValue == kind.version }
    return version?[path: ["schema", "openAPIV3Schema"]] ?? [:]
  }

  /// Converts a CRD schema to JSON Schema. Kubernetes silently prunes unknown fields, but this schema rejects them.
  private static func strictSchema(_ schema: JSONValue) -> JSONValue {
    var result: JSONValue = [:]
    for key in ["description", "enum", "maximum", "minimum", "pattern", "required", "type"] {
      result[key] = schema[key]
    }
    if schema["x-kubernetes-int-or-string"] == true { result["type"] = ["integer", "string"] }
    if let items = schema["items"] { result["items"] = strictSchema(items) }
    if let values = schema["additionalProperties"], values.objectValue != nil {
      result["additionalProperties"] = strictSchema(values)
    }
    guard let members = schema["properties"]?.objectValue else { return result }
    for (name, member) in members {
      result[path: ["properties", name]] = nullable(strictSchema(member))
    }
    if schema["x-kubernetes-preserve-unknown-fields"] != true {
      result["additionalProperties"] = false
    }
    return result
  }

  /// Returns a copy of the schema that also allows null, which both Helm and Kubernetes treat as absent.
  private static func nullable(_ schema: JSONValue) -> JSONValue {
    var result = schema
    if let type = schema["type"] { result["type"] = .array((type.arrayValue ?? [type]) + ["null"]) }
    if let values = schema["enum"]?.arrayValue { result["enum"] = .array(values + [.null]) }
    return result
  }
}
