import ClusterConfiguration
import ErrorText
import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

/// Decodes, validates and renders the extremes of every field in every version of every CRD.
@Suite struct SchemaExtremesTests {
  typealias Row = CustomResourceDefinitionsTests.Row

  /// The result of validating an object in an otherwise valid cluster.
  private struct Outcome {
    var output: AnyHashable
    var errors: [String]
    var warnings: [String]
  }

  private static let validSpecs: [String: JSONValue] = [
    "AddressPool": ["protocol": "bgp", "addresses": ["198.51.100.0/24"]],
    "IPAddressPool": ["addresses": ["203.0.113.0/24", "2001:db8::/64"]],
    "BGPPeer": ["myASN": 64500, "peerASN": 64501, "peerAddress": "192.0.2.1"],
  ]

  /// The enums that have no default, so that an unknown value is an error.
  private static let requiredEnums = ["spec.protocol", "spec.dynamicASN"]

  /// The enums whose default could take an address or its announcement away, and the value that applies instead.
  private static let safeValues: [String: JSONValue] = [
    "spec.extensions.exclusionLabelPolicy": "Ignore", "spec.extensions.localSharing": "Enabled",
  ]

  private static func validObject(of kind: ResourceKind) -> JSONValue {
    var object: JSONValue = [
      "kind": .string(kind.kind),
      "metadata": ["name": "metallb", "namespace": "metallb-system", "uid": "1"],
    ]
    object["spec"] = validSpecs[kind.kind]
    return object
  }

  /// Returns the extremes of all versions, converted to the storage version.
  private static func extremes(of row: Row) throws -> [SchemaExtreme] {
    let definition = try CustomResourceDefinitionsTests.definition(of: row.resource.plural)
    let versions = try #require(definition["spec"]?["versions"]?.arrayValue)
    return try versions.flatMap { version in
      var schema = try #require(version["schema"]?["openAPIV3Schema"])
      for name in ["apiVersion", "kind", "metadata"] { schema[path: ["properties", name]] = .none }
      var base = validObject(of: row.resource)
      base["apiVersion"] = .string("\(row.resource.group)/\(version["name"]?.stringValue ?? "")")
      return try SchemaExtreme.all(of: schema, base: base).map { extreme in
        guard row.resource == BGPPeer.resource else { return extreme }
        var converted = extreme
        converted.value = try BGPPeerConversion.convert(extreme.value, to: row.resource.apiVersion)
        return converted
      }
    }
  }

  /// Returns the extremes of one category in the spec.
  private static func specExtremes(of row: Row, _ category: SchemaExtreme.Category) throws
    -> [SchemaExtreme]
  {
    try extremes(of: row).filter { $0.category == category && $0.field.hasPrefix("spec.") }
  }

  @Test(arguments: CustomResourceDefinitionsTests.rows)
  func `Whatever a schema accepts can be decoded, and unknown enum values are kept`(row: Row) throws
  {
    let extremes = try Self.extremes(of: row)
    #expect(!extremes.isEmpty)
    var failures: [String] = []
    for extreme in extremes where extreme.category != .outOfRange {
      do {
        let decoded = try SchemaDecodingTests.roundTrip(extreme.value, as: row.kind)
        let losesStatus =
          extreme.field.hasPrefix("status.") && decoded["status"]?.objectValue == nil
        let losesValue =
          extreme.category == .unknown && row.isInType(extreme.field)
          && !decoded.jsonText.contains(extreme.fieldValue.jsonText)
        if losesStatus || losesValue { failures.append("\(extreme): the value is dropped") }
      } catch {
        failures.append("\(extreme): \(error.plainText)")
      }
    }
    #expect(failures == [])
  }

  /// If validation or rendering traps, the test process crashes.
  @Test(arguments: SchemaDecodingTests.configurationRows)
  func `Whatever a schema accepts can be validated and rendered`(row: Row) throws {
    #expect(try outcome(of: Self.validObject(of: row.resource)).errors == [])
    for extreme in try Self.specExtremes(of: row, .accepted) {
      // Rendering is slow, and only copies an affinity.
      let isCopied = extreme.field.contains(".affinity.")
      #expect(throws: Never.self, "\(extreme)") {
        _ = try outcome(of: extreme.value, renders: !isCopied)
      }
    }
  }

  @Test(arguments: SchemaDecodingTests.configurationRows)
  func `An unknown enum value is reported, and the object keeps working`(row: Row) throws {
    for extreme in try Self.specExtremes(of: row, .unknown) {
      let actual = try outcome(of: extreme.value)
      if Self.requiredEnums.contains(extreme.field) {
        #expect(actual.errors.contains { $0.contains(extreme.field) }, "\(extreme)")
        continue
      }
      var equivalent = extreme.value
      let path = extreme.field.replacing("[0]", with: "").split(separator: ".").map(String.init)
      equivalent[path: path] = Self.safeValues[extreme.field]
      let isEquivalent = try actual.output == outcome(of: equivalent).output
      #expect(isEquivalent, "\(extreme)")
      #expect(actual.errors == [], "\(extreme)")
      #expect(actual.warnings.count { $0.hasPrefix(extreme.field) } == 1, "\(extreme)")
    }
  }

  /// Fields as wide as their counterpart in a packet, such as an ASN, are rejected when they are decoded.
  @Test(arguments: SchemaDecodingTests.configurationRows)
  func `A number that is out of range is an error that names the field`(row: Row) throws {
    for extreme in try Self.specExtremes(of: row, .outOfRange) {
      var errors: [String] = []
      do {
        errors = try outcome(of: extreme.value).errors
      } catch {
        errors = [error.plainText]
        #expect(row.resource != MetalLB.resource, "\(extreme)")
      }
      #expect(errors.contains { $0.contains(extreme.field) }, "\(extreme): \(errors)")
    }
  }

  @Test(arguments: CustomResourceDefinitionsTests.rows)
  func `Every number in an extension of the spec has bounds`(row: Row) throws {
    for (path, schema) in try CustomResourceDefinitionsTests.fields(of: row.resource.plural)
    where path.contains(".spec.extensions.") && schema["type"] == "integer" {
      #expect(schema["minimum"]?.integerValue != nil, "\(path)")
      #expect(schema["maximum"]?.integerValue != nil, "\(path)")
    }
  }

  private func outcome(of object: JSONValue, renders: Bool = true) throws -> Outcome {
    guard object["kind"] == "MetalLB" else { return try assemble(object) }
    let metalLB = try object.decode(MetalLB.self)
    let environment = try OperatorEnvironment(variables: [
      "OPERATOR_NAMESPACE": "metallb-system", "CONTROLLER_IMAGE": "example.org/metallb:1",
      "SPEAKER_IMAGE": "example.org/metallb:1",
    ])
    let backend = BGPBackend.effective(for: metalLB, environment: environment, speaker: nil)
    let input = RenderingInput(
      metalLB: metalLB, environment: environment, platform: .kubernetes, backend: backend)
    let errors = MetalLBValidation.problems(in: metalLB.spec ?? .init(), environment: environment)
    let rendered: [RenderedObject] = try renders && errors.isEmpty ? Workloads.render(input) : []
    return Outcome(
      output: rendered, errors: errors.map(\.description),
      warnings: MetalLBValidation.warnings(about: metalLB, backend: backend).map(\.message))
  }

  private func assemble(_ object: JSONValue) throws -> Outcome {
    var sources = ConfigurationSources()
    func add(_ kind: some AnyConfigurationKind) throws {
      let isTested = object["kind"]?.stringValue == kind.resource.kind
      var value = isTested ? object : Self.validObject(of: kind.resource)
      value[path: ["metadata", "name"]] = .string(kind.resource.plural)
      sources[keyPath: kind.objects] = [try value.decode()]
    }
    for kind in ConfigurationSources.currentKinds { try add(kind) }
    try add(ConfigurationKind(\.addressPools))
    var assembler = ConfigurationAssembler()
    let assessment = assembler.assemble(sources)
    return Outcome(
      output: assessment.configuration, errors: assessment.problems.map(\.description),
      warnings: assessment.warnings.map(\.message))
  }
}
