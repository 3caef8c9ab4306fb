import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import Testing

/// Checks that an API server accepts every object in `samples/`, and that the Swift types decode all of its fields.
@Suite struct SamplesTests {
  static let directory = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../samples").standardizedFileURL

  /// Returns the paths of the manifests. Helm values are not included.
  static func files() throws -> [String] {
    try ["", "legacy/"].flatMap { subdirectory in
      try FileManager.default.contentsOfDirectory(
        atPath: directory.appending(path: subdirectory).path
      )
      .filter { $0.hasSuffix(".yaml") }.map { subdirectory + $0 }
    }.sorted()
  }

  /// The Swift type for each kind. Both versions of AddressPool use the same type.
  static let kinds: [String: any KubernetesResource.Type] = [
    "MetalLB": MetalLB.self, "AddressPool": AddressPool.self, "IPAddressPool": IPAddressPool.self,
    "L2Advertisement": L2Advertisement.self, "Service": KubernetesAPI.Service.self,
    "BGPPeer": BGPPeer.self, "BGPAdvertisement": BGPAdvertisement.self,
    "BFDProfile": BFDProfile.self, "Community": Community.self, "ConfigMap": ConfigMap.self,
    "Deployment": Deployment.self,
  ]

  @Test(arguments: try files())
  func `A sample is valid, and its type decodes all of its fields`(file: String) async throws {
    let text = try String(contentsOf: Self.directory.appending(path: file), encoding: .utf8)
    let documents = try JSONValue.documents(yaml: text)
    #expect(!documents.isEmpty)
    // Disable CRD conversion for the v1beta1 sample, because it would need the webhook server. The API versions differ
    // only in fields that no sample uses.
    let needsConversion = file == "legacy/bgppeer-v1beta1.yaml"
    if needsConversion, !TestCluster.supportsExclusiveAccess {
      try Test.cancel("the cluster is shared with other tests")
    }
    let crds = try CustomResourceDefinitions.yaml.map { definition in
      guard needsConversion, definition.plural == "bgppeers" else { return definition.text }
      var document = try JSONValue(yaml: definition.text)
      document[path: ["spec", "conversion"]] = nil
      return try document.yamlText()
    }
    try await withTestCluster(isExclusive: needsConversion, crds: crds) { cluster in
      for var document in documents {
        let kind = try #require(document["kind"]?.stringValue.flatMap { Self.kinds[$0] })
        var resource = kind.resource
        resource.version =
          document["apiVersion"]?.stringValue?.split(separator: "/").last.map(String.init) ?? ""
        document[path: ["metadata", "namespace"]] = .string(cluster.namespace)
        let stored = try await cluster.client.create(
          document, resource, options: WriteOptions(fieldValidation: "Strict"))
        let written = try Self.roundTrip(document, as: kind)
        let expected = document["spec"] ?? .null
        #expect(written["spec"] ?? .null == expected)
        let read = try Self.roundTrip(stored, as: kind)
        #expect(read["metadata"]?["name"] == document["metadata"]?["name"])
      }
    }
  }

  static func roundTrip<Kind: KubernetesResource>(
    _ document: JSONValue, as kind: Kind.Type
  ) throws -> JSONValue {
    try document.decode(kind).jsonValue()
  }
}
