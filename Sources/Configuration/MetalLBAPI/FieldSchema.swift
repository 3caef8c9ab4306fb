import KubernetesAPI
import KubernetesYAML

/// The enum values and the numeric bounds that this version's CRDs allow in a field and in the fields below it.
///
/// A stored object can violate them. The cluster may have the CRDs of a later version, and the API server does not
/// validate existing objects when a rollback replaces a CRD.
package struct FieldSchema: Sendable {
  private var path: String
  private var allowedValues: [String]?
  private var range: ClosedRange<Int64>?
  /// The members that have a constraint at any depth. A list has the constraints of its elements.
  private var members: [String: FieldSchema] = [:]

  /// The values that replace an unknown value where the default could take an address or its only announcer away.
  private static let safeValues = [
    "spec.extensions.exclusionLabelPolicy": MetalLB.ExclusionLabelPolicy.ignore.rawValue,
    "spec.extensions.localSharing": FeatureState.enabled.rawValue,
  ]

  /// Reads the constraints of a field, such as `spec.extensions`, from the embedded CRD.
  init(of kind: ResourceKind, at path: String) {
    let text = CustomResourceDefinitions.yaml.first { $0.plural == kind.plural }?.text
    let definition = text.flatMap { try? JSONValue(yaml: $0) }
    let versions = definition?[path: ["spec", "versions"]]?.arrayValue ?? []
    let version = versions.first { $0["name"]?.stringValue == kind.version }
    let steps = path.split(separator: ".").flatMap { ["properties", String($0)] }
    self.init(version?[path: ["schema", "openAPIV3Schema"] + steps] ?? [:], at: path)
  }

  private init(_ field: JSONValue, at path: String) {
    let schema = field["items"] ?? field
    self.path = path
    allowedValues = schema["enum"]?.arrayValue?.compactMap(\.stringValue)
    if let minimum = schema["minimum"]?.integerValue, let maximum = schema["maximum"]?.integerValue
    {
      range = minimum...maximum
    }
    for (name, property) in schema["properties"]?.objectValue ?? [:] {
      let member = FieldSchema(property, at: "\(path).\(name)")
      let isConstrained =
        member.allowedValues != nil || member.range != nil || !member.members.isEmpty
      if isConstrained { members[name] = member }
    }
  }

  /// Records the violations in a value.
  /// - Returns: The value with its unknown enum values replaced or removed. `null` stands for a removed value.
  fileprivate func check(_ value: JSONValue, field: String, _ violations: inout SchemaViolations)
    -> JSONValue
  {
    switch value {
    case .string(let text):
      guard let allowedValues, !allowedValues.contains(text) else { return value }
      let replacement = Self.safeValues[path]
      let consequence = replacement.map { "is treated as \($0)" } ?? "is ignored"
      let choices = allowedValues.joined(separator: ", ")
      violations.unknownValues.append(
        "\(field) has the value \(value.jsonText), which this version does not support, so the value \(consequence): use one of \(choices), or upgrade MetalLB"
      )
      return replacement.map(JSONValue.string) ?? .null
    case .integer(let number):
      guard let range, !range.contains(number) else { return value }
      let message =
        "\(number) is out of range: must be between \(range.lowerBound) and \(range.upperBound)"
      violations.rangeErrors.append((field, message))
      return value
    case .array(let elements):
      let checked = elements.enumerated().map { check($1, field: "\(field)[\($0)]", &violations) }
      return .array(checked.filter { !$0.isNull })
    case .object(let object):
      var result = object
      for (name, member) in object {
        guard let schema = members[name] else { continue }
        result[name] = .some(schema.check(member, field: "\(field).\(name)", &violations))
      }
      return .object(result)
    case .null, .bool, .double: return value
    }
  }

  fileprivate func check(_ part: some Encodable) -> (JSONValue, SchemaViolations) {
    var violations = SchemaViolations()
    let checked = check((try? JSONValue(encoding: part)) ?? .null, field: path, &violations)
    return (checked, violations)
  }
}

/// The values in a spec that this version's CRD would reject.
package struct SchemaViolations: Sendable {
  /// A warning for each unknown enum value. It starts with the path of the field.
  package var unknownValues: [String] = []
  /// The numbers that are out of range.
  package var rangeErrors: [(field: String, message: String)] = []
}

/// A part of a spec in which every enum is optional, so that the object can work without an unknown value.
package protocol SchemaChecked: Codable {
  static var schema: FieldSchema { get }
}

extension SchemaChecked {
  package var schemaViolations: SchemaViolations { Self.schema.check(self).1 }

  /// The settings that are in effect: a field with an unknown value counts as omitted, or gets a safe value. Never
  /// write the result to the API server.
  package var withoutUnknownValues: Self {
    let (checked, violations) = Self.schema.check(self)
    guard !violations.unknownValues.isEmpty else { return self }
    return (try? checked.decode(Self.self)) ?? self
  }
}

extension MetalLB.Spec: SchemaChecked {
  package static let schema = FieldSchema(of: MetalLB.resource, at: "spec")
}

extension IPAddressPool.Extensions: SchemaChecked {
  package static let schema = FieldSchema(of: IPAddressPool.resource, at: "spec.extensions")
}

extension L2Advertisement.Extensions: SchemaChecked {
  package static let schema = FieldSchema(of: L2Advertisement.resource, at: "spec.extensions")
}

extension BGPAdvertisement.Extensions: SchemaChecked {
  package static let schema = FieldSchema(of: BGPAdvertisement.resource, at: "spec.extensions")
}

extension BGPPeer.Extensions: SchemaChecked {
  package static let schema = FieldSchema(of: BGPPeer.resource, at: "spec.extensions")
}
