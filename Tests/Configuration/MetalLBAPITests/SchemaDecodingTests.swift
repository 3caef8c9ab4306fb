import ErrorText
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import Testing

/// Checks that no Swift type requires more than the schema of its kind, or rejects an enum value of a later version.
@Suite struct SchemaDecodingTests {
  typealias Row = CustomResourceDefinitionsTests.Row

  static let builtInKinds: [any KubernetesResource.Type] = [
    ClusterRole.self, ClusterRoleBinding.self, ConfigMap.self, DaemonSet.self, Deployment.self,
    EndpointSlice.self, KubernetesAPI.Event.self, Lease.self, Namespace.self, NetworkPolicy.self,
    Node.self, Pod.self, Role.self, RoleBinding.self, Secret.self, Service.self,
    ServiceAccount.self, ServiceCIDR.self, SubjectAccessReview.self, TokenReview.self,
  ]

  static let configurationRows = CustomResourceDefinitionsTests.rows.filter {
    $0.kind is any ConfigurationResource.Type || $0.resource == MetalLB.resource
  }

  /// Returns the sparsest objects of a kind. They have metadata, which the API server always sends.
  static func objects(of schema: JSONValue, definitions: JSONValue = [:]) -> [JSONValue] {
    SchemaExamples(definitions: definitions).values(of: schema).map { value in
      var object = value
      object["metadata"] = value["metadata"] ?? .object([:])
      return object
    }
  }

  static func objects(of row: Row) throws -> [JSONValue] {
    let definition = try CustomResourceDefinitionsTests.definition(of: row.resource.plural)
    let version = definition["spec"]?["versions"]?.arrayValue?.first { $0["storage"] == true }
    return objects(of: try #require(version?["schema"]?["openAPIV3Schema"]))
  }

  /// Decodes an object and encodes it again.
  static func roundTrip<Kind: KubernetesResource>(_ object: JSONValue, as kind: Kind.Type) throws
    -> JSONValue
  {
    try object.decode(kind).jsonValue()
  }

  static func errors(decoding objects: [JSONValue], as kind: any KubernetesResource.Type)
    -> Set<String>
  {
    var errors: Set<String> = []
    for object in objects {
      do {
        _ = try roundTrip(object, as: kind)
      } catch {
        errors.insert(error.plainText)
      }
    }
    return errors
  }

  @Test(arguments: CustomResourceDefinitionsTests.rows)
  func `A custom resource needs only the fields that its schema requires`(row: Row) throws {
    let errors = Self.errors(decoding: try Self.objects(of: row), as: row.kind)
    #expect(errors == [])
  }

  @Test func `A built-in kind needs only the fields that its schema requires`() async throws {
    try await withTestCluster { cluster in
      for (version, kinds) in Dictionary(
        grouping: Self.builtInKinds, by: { $0.resource.apiVersion })
      {
        let root = version == "v1" ? "api" : "apis"
        let document = try await cluster.client.send(
          APIRequest(.get, "/openapi/v3/\(root)/\(version)"))
        let definitions = try #require(document["components"]?["schemas"]?.objectValue)
        for kind in kinds {
          let name = kind.resource.kind
          guard let schema = definitions.first(where: { $0.key.hasSuffix(".\(name)") })?.value
          else {
            #expect(name == "ServiceCIDR", "only this kind is missing before Kubernetes 1.33")
            continue
          }
          let objects = Self.objects(of: schema, definitions: .object(definitions))
          let errors = Self.errors(decoding: objects, as: kind)
          #expect(errors == [], "\(name)")
        }
      }
    }
  }

  @Test func `Protobuf objects keep the enum values of a later Kubernetes`() throws {
    func field(_ number: UInt8, _ parts: [UInt8]...) -> [UInt8] {
      let tag: [UInt8] = number < 16 ? [number << 3 | 2] : [number << 3 | 2, 1]
      let content = Array(parts.joined())
      return tag + [UInt8(content.count)] + content
    }
    func later(_ numbers: UInt8...) -> [UInt8] {
      numbers.flatMap { field($0, Array("Later".utf8)) }
    }
    func count<Kind: KubernetesResource>(in kind: Kind.Type, _ fields: [UInt8]...) throws -> Int {
      let bytes = Array("k8s\0".utf8) + field(2, field(1), Array(fields.joined()))
      return try EncodedObject(parsing: bytes).decode(kind).jsonValue().jsonText.ranges(of: "Later")
        .count
    }
    // The protocol of a port, type, externalTrafficPolicy, ipFamilyPolicy and ipFamilies.
    #expect(try count(in: Service.self, field(2, field(1, later(2)), later(4, 11, 17, 19))) == 5)
    // The protocol of a port, and addressType.
    #expect(try count(in: EndpointSlice.self, field(3, later(2)), later(4)) == 2)
    // The effect of a taint, the type and the status of a condition, and the type of an address.
    let status = field(3, field(4, later(1, 2)), field(5, later(1)))
    #expect(try count(in: Node.self, field(2, field(5, later(3))), status) == 4)
  }

  @Test(arguments: configurationRows)
  func `A status that matches the schema is kept`(row: Row) throws {
    for object in try Self.objects(of: row) {
      let decoded = try Self.roundTrip(object, as: row.kind)
      #expect(decoded["status"] == object["status"])
    }
  }

  @Test(arguments: configurationRows)
  func `An unreadable status counts as absent`(row: Row) throws {
    var object = try Self.objects(of: row)[0]
    let expected = try Self.roundTrip(object, as: row.kind)
    var statuses: [JSONValue] = ["Ready", ["observedGeneration": "1"], ["conditions": [[:]]]]
    if row.resource == IPAddressPool.resource { statuses.append([:]) }
    for status in statuses {
      object["status"] = status
      let decoded = try Self.roundTrip(object, as: row.kind)
      #expect(decoded == expected)
    }
  }

  @Test func `A Service is readable with a condition that lacks required fields`() async throws {
    try await withTestCluster { cluster in
      let service: JSONValue = [
        "metadata": ["name": "web", "namespace": .string(cluster.namespace)],
        "spec": ["clusterIP": "None"],
      ]
      _ = try await cluster.client.create(service, Service.resource)
      let stored = try await cluster.client.patch(
        Service.resource, "web", namespace: cluster.namespace,
        .merge(["status": ["conditions": [["type": "Other"]]]]), subresource: "status")
      #expect(try stored.decode(Service.self).status?.conditions?.map(\.type) == ["Other"])
    }
  }
}
