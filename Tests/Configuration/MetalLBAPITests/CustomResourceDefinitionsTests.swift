import Foundation
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import Testing

@Suite struct CustomResourceDefinitionsTests {
  /// A kind, the fields of its Swift type, and the names of the schema fields that intentionally have no Swift counterpart.
  struct Row: CustomTestStringConvertible, Sendable {
    var kind: any KubernetesResource.Type
    var resource: ResourceKind
    var fields: @Sendable () throws -> Set<String>
    var schemaOnlyFields: Set<String> = []
    var testDescription: String { resource.kind }

    func isInType(_ field: String) -> Bool {
      !schemaOnlyFields.contains { field.contains(".\($0)") }
    }

    init<Kind: KubernetesResource>(_ kind: Kind.Type, schemaOnlyFields: Set<String> = []) {
      self.kind = kind
      resource = Kind.resource
      fields = { try FieldProbe.fields(of: kind) }
      self.schemaOnlyFields = schemaOnlyFields
    }
  }

  static let rows = [
    Row(MetalLB.self), Row(AddressPool.self), Row(IPAddressPool.self), Row(L2Advertisement.self),
    Row(BGPPeer.self), Row(BGPAdvertisement.self), Row(BFDProfile.self), Row(Community.self),
    Row(ServiceL2Status.self), Row(ServiceBGPStatus.self), Row(ConfigurationState.self),
    Row(
      FRRConfiguration.self, schemaOnlyFields: ["evpn", "addressFamilies", "allowAsIn", "nextHop"]),
    Row(FRRNodeState.self), Row(BGPSessionState.self),
    Row(FRRK8sConfiguration.self),
  ]

  static func definition(of plural: String) throws -> JSONValue {
    let text = try #require(CustomResourceDefinitions.yaml.first { $0.plural == plural }?.text)
    return try JSONValue(yaml: text)
  }

  @Test(arguments: rows)
  func `The schema and the Swift type have the same fields`(row: Row) throws {
    let definition = try Self.definition(of: row.resource.plural)
    #expect(definition["spec"]?["group"]?.stringValue == row.resource.group)
    #expect(definition["spec"]?["names"]?["kind"]?.stringValue == row.resource.kind)
    #expect(
      definition["spec"]?["scope"] == (row.resource.isNamespaced ? "Namespaced" : "Cluster"))
    let version = try #require(
      definition["spec"]?["versions"]?.arrayValue?.first { $0["storage"] == true })
    #expect(version["name"]?.stringValue == row.resource.version)
    #expect(version["subresources"]?["status"] != nil)
    var inSchema: Set<String> = []
    Self.collectFields(
      of: try #require(version["schema"]?["openAPIV3Schema"]), at: "", into: &inSchema)
    inSchema = inSchema.filter(row.isInType)
    let inType = try row.fields()
    let free = inType.filter { $0.hasSuffix(": any") }.map { $0.dropLast(5) }
    inSchema = inSchema.filter { field in
      !free.contains {
        field.hasPrefix($0 + ".") || field.hasPrefix($0 + "[") || field.hasPrefix($0 + ":")
      }
    }
    inSchema.formUnion(free.map { "\($0): any" })
    #expect(inSchema == inType)
  }

  /// Collects the leaves of a schema in the notation of `FieldProbe`. Empty objects do not count as fields.
  static func collectFields(of schema: JSONValue, at path: String, into fields: inout Set<String>) {
    if schema["x-kubernetes-preserve-unknown-fields"] == true && schema["properties"] == nil
      || schema["x-kubernetes-int-or-string"] == true
    {
      fields.insert("\(path): any")
      return
    }
    switch schema["type"]?.stringValue {
    case "object":
      for (name, property) in schema["properties"]?.objectValue ?? [:]
      where !(path.isEmpty && ["apiVersion", "kind", "metadata"].contains(name)) {
        collectFields(of: property, at: path.isEmpty ? name : "\(path).\(name)", into: &fields)
      }
      if let value = schema["additionalProperties"] {
        collectFields(of: value, at: "\(path).*", into: &fields)
      }
    case "array":
      if let items = schema["items"] { collectFields(of: items, at: "\(path)[]", into: &fields) }
    case let type: fields.insert("\(path): \(type ?? "any")")
    }
  }

  @Test func `The two versions of AddressPool differ only in the ignored name field`() throws {
    let versions = try #require(
      try Self.definition(of: "addresspools")["spec"]?["versions"]?.arrayValue)
    #expect(versions.map { $0["name"]?.stringValue } == ["v1beta1", "v1alpha1"])
    #expect(versions.map { $0["storage"]?.boolValue } == [true, false])
    var schemas = versions.compactMap { $0["schema"]?["openAPIV3Schema"] }
    schemas[1][path: ["properties", "spec", "properties", "name"]] = nil
    #expect(schemas[0] == schemas[1])
  }

  @Test(arguments: [
    "addresspools", "bfdprofiles", "bgpadvertisements", "bgppeers", "communities", "ipaddresspools",
    "l2advertisements",
  ])
  func `Every version of a configuration kind shows its readiness`(plural: String) throws {
    let spec = try #require(try Self.definition(of: plural)["spec"])
    #expect(spec["names"]?["categories"] == ["metallb-config"])
    let versions = try #require(spec["versions"]?.arrayValue)
    let status = ["schema", "openAPIV3Schema", "properties", "status"]
    for version in versions {
      // A write through a version that lacks a status field would remove that field.
      #expect(version[path: status] == versions[0][path: status])
      let columns = version["additionalPrinterColumns"]?.arrayValue ?? []
      let names = columns.suffix(4).compactMap { $0["name"]?.stringValue }
      #expect(names == ["Ready", "Reason", "Message", "Age"])
    }
  }

  /// Returns every field of every version, with its path.
  static func fields(of plural: String) throws -> [(path: String, schema: JSONValue)] {
    func fields(in schema: JSONValue, at path: String) -> [(path: String, schema: JSONValue)] {
      ((schema["items"] ?? schema)["properties"]?.objectValue ?? [:]).flatMap { name, field in
        [("\(path).\(name)", field)] + fields(in: field, at: "\(path).\(name)")
      }
    }
    let versions = try #require(try definition(of: plural)["spec"]?["versions"]?.arrayValue)
    return try versions.flatMap { version in
      let name = try #require(version["name"]?.stringValue)
      let schema = try #require(version["schema"]?["openAPIV3Schema"])
      // Skip `metadata`, because Kubernetes documents it and rejects a schema that adds its own description.
      return [(name, schema)]
        + fields(in: schema, at: name).filter { $0.path != "\(name).metadata" }
    }
  }

  @Test(arguments: rows)
  func `Every field has a description that names its allowed values`(row: Row) throws {
    for (path, schema) in try Self.fields(of: row.resource.plural) {
      let description = schema["description"]?.stringValue ?? ""
      #expect(description.first?.isUppercase == true && description.hasSuffix("."), "\(path)")
      for value in schema["enum"]?.arrayValue?.compactMap(\.stringValue) ?? [] where value != "" {
        #expect(description.lowercased().contains(value.lowercased()), "\(path): \(value)")
      }
    }
  }

  @Test(arguments: rows) func `Extension fields have CamelCase values`(row: Row) throws {
    for (path, schema) in try Self.fields(of: row.resource.plural)
    where path.contains(".extensions.") {
      let allowed = (schema["items"] ?? schema)["enum"]?.arrayValue?.compactMap(\.stringValue) ?? []
      #expect(!allowed.contains { $0.first?.isLowercase == true }, "\(path)")
    }
  }

  @Test(arguments: rows)
  func `The schema accepts exactly the values that an extension's description names`(row: Row)
    throws
  {
    for (path, schema) in try Self.fields(of: row.resource.plural)
    where path.contains(".extensions.") {
      let description = schema["description"]?.stringValue ?? ""
      #expect(!description.contains(/lowercase|deprecated/), "\(path)")
      guard let allowed = (schema["items"] ?? schema)["enum"]?.arrayValue else { continue }
      let named = description.matches(of: /"(\w+)"/).map { String($0.1) }
      #expect(Set(named) == Set(allowed.compactMap(\.stringValue)), "\(path)")
    }
  }

  @Test(arguments: rows) func `Extension fields follow the API conventions`(row: Row) throws {
    for (path, schema) in try Self.fields(of: row.resource.plural)
    where path.contains(".extensions.") {
      #expect(!path.lowercased().hasSuffix("seconds"), "\(path) must be a duration string")
      if schema["format"] == "date-time" { #expect(path.hasSuffix("Time"), "\(path)") }
      guard path.contains(".spec.") else { continue }
      #expect(schema["type"] != "boolean", "\(path) must have named values")
      guard let first = schema["enum"]?[0]?.stringValue else { continue }
      let description = schema["description"]?.stringValue ?? ""
      // For this field, the operator chooses a behavior that has no value of its own.
      let defaultText =
        path.hasSuffix(".failedNodePods") ? "If omitted," : "\"\(first)\" (the default)"
      #expect(description.contains(defaultText), "\(path)")
    }
  }

  @Test func `Descriptions refer only to extension fields that exist`() throws {
    let fields = try Self.rows.flatMap { try Self.fields(of: $0.resource.plural) }
    for (path, schema) in fields {
      for match in (schema["description"]?.stringValue ?? "").matches(of: /extensions(?:\.\w+)+/) {
        let exists = fields.contains { $0.path.hasSuffix(match.output) }
        #expect(exists, "\(path): \(match.output)")
      }
    }
  }

  /// `kubectl apply` without `--server-side` copies the object into an annotation, which is limited to 256 KiB.
  @Test(arguments: rows)
  func `A definition is small enough for client-side apply`(row: Row) throws {
    #expect(try Self.definition(of: row.resource.plural).jsonText.utf8.count < 200 * 1024)
  }

  @Test func `The embedded definitions match the CRD files`() throws {
    let directory = URL(filePath: #filePath).deletingLastPathComponent().appending(
      path: "../../../crds")
    for (plural, text) in CustomResourceDefinitions.yaml {
      let file = try String(
        contentsOf: directory.appending(path: "\(plural).yaml"), encoding: .utf8)
      let isCurrent = text == file
      #expect(isCurrent, "\(plural)")
    }
  }

  @Test func `Every CRD file is embedded`() throws {
    for (plural, text) in CustomResourceDefinitions.yaml {
      let definition = try JSONValue(yaml: text)
      let group = try #require(definition["spec"]?["group"]?.stringValue)
      #expect(definition["metadata"]?["name"]?.stringValue == "\(plural).\(group)")
      #expect(definition["spec"]?["names"]?["plural"]?.stringValue == plural)
    }
    #expect(
      CustomResourceDefinitions.yaml.map(\.plural) == Self.rows.map(\.resource.plural).sorted())
  }

  @Test func `The BGPPeer conversion webhook is in the installation's namespace`() throws {
    let definitions = try CustomResourceDefinitions.packaged(namespace: "elsewhere")
      .map { try JSONValue(yaml: $0.text) }
    let services = definitions.compactMap {
      $0[path: ["spec", "conversion", "webhook", "clientConfig", "service"]]
    }
    #expect(
      services == [
        ["name": "metallb-webhook-service", "namespace": "elsewhere", "path": "/convert"]
      ])
  }

  /// If a manager applies members of an object and later applies the object empty, server-side apply sets it to null,
  /// which the schema rejects. `helm rollback` to a chart without values does exactly that.
  @Test(
    arguments: [
      "bfdprofiles", "bgpadvertisements", "communities", "l2advertisements", "metallbs",
    ])
  func `An object applied with fields can later be applied empty`(plural: String) async throws {
    let schema = try #require(
      try Self.definition(of: plural)["spec"]?["versions"]?[0]?["schema"]?["openAPIV3Schema"])
    let spec = try #require(schema[path: ["properties", "spec"]])
    #expect(spec["default"] == [:])
    func check(_ schema: JSONValue, _ path: String) {
      guard schema["x-kubernetes-map-type"] != "atomic" else { return }
      let required = schema["required"]?.arrayValue ?? []
      for (name, member) in schema["properties"]?.objectValue ?? [:] {
        let isMerged =
          member["type"] == "object" || member["x-kubernetes-list-type"] == "map"
          || member["x-kubernetes-list-type"] == "set"
        if isMerged, !required.contains(.string(name)) {
          #expect(member["nullable"] == true, "\(path).\(name)")
        }
        check(member, "\(path).\(name)")
      }
    }
    check(spec, "spec")
  }

  @Test func `The fields of BGPPeer v1beta1 are a subset of those of v1beta2`() throws {
    let versions = try #require(
      try Self.definition(of: "bgppeers")["spec"]?["versions"]?.arrayValue)
    #expect(versions.map { $0["name"]?.stringValue } == ["v1beta2", "v1beta1"])
    let fields = try versions.map { version in
      var fields: Set<String> = []
      Self.collectFields(
        of: try #require(version["schema"]?["openAPIV3Schema"]), at: "", into: &fields)
      return fields
    }
    #expect(fields[1].isStrictSubset(of: fields[0]))
  }
}

/// `frrk8s.metallb.io/v1beta1 FRRK8sConfiguration`: settings of the frr-k8s daemons.
private struct FRRK8sConfiguration: KubernetesResource {
  static let resource = ResourceKind(
    group: frrK8sGroup, version: "v1beta1", kind: "FRRK8sConfiguration",
    plural: "frrk8sconfigurations")

  var metadata: ObjectMeta
  var spec: Spec?

  struct Spec: Codable, Sendable, Hashable {
    var logLevel: String?
  }
}
