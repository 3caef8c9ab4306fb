import ClusterConfiguration
import Foundation
import KubernetesAPI
import KubernetesYAML
import LegacyConfiguration
import MetalLBAPI
import OperatorRendering
import Testing

/// Checks that the current samples are valid when applied together, and that each legacy sample is valid on its own.
@Suite struct SamplesTests {
  private static let directory = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../samples").standardized

  private static func documents(_ path: String) throws -> [JSONValue] {
    try FileManager.default.contentsOfDirectory(atPath: directory.appending(path: path).path)
      .filter { $0.hasSuffix(".yaml") }.sorted()
      .flatMap { try documents(file: path + $0) }
  }

  private static func documents(file: String) throws -> [JSONValue] {
    try JSONValue.documents(
      yaml: String(contentsOf: directory.appending(path: file), encoding: .utf8))
  }

  private static func objects<R: KubernetesResource>(_ documents: [JSONValue]) throws -> [R] {
    try documents.filter { $0["kind"]?.stringValue == R.resource.kind }.map {
      try $0.decode(R.self)
    }
  }

  private static func sources(_ documents: [JSONValue]) throws -> ConfigurationSources {
    let configMaps: [ConfigMap] = try objects(documents)
    return ConfigurationSources(
      ipAddressPools: try objects(documents), l2Advertisements: try objects(documents),
      bgpAdvertisements: try objects(documents), bgpPeers: try objects(documents),
      bfdProfiles: try objects(documents), communities: try objects(documents),
      legacy: configMaps.first, addressPools: try objects(documents))
  }

  @Test func `All samples together configure a cluster without errors or warnings`() throws {
    let documents = try Self.documents("")
    var assembler = ConfigurationAssembler()
    let assessment = assembler.assemble(try Self.sources(documents))
    #expect(assessment.problems.map(\.description) == [])
    #expect(assessment.warnings.map(\.description) == [])
    #expect(assessment.configuration.pools.count == 8)
    let admission = AddressPoolAdmission(
      pools: try Self.objects(documents), ipAddressPools: try Self.objects(documents),
      rendered: [])
    #expect(admission.decisions.allSatisfy { $0.error == nil && $0.entry != nil })
  }

  @Test func `The basic sample assigns any Service an address that any node can announce`() throws {
    let documents = try Self.documents(file: "ipaddresspool.yaml")
    let pools: [IPAddressPool] = try Self.objects(documents)
    let advertisements: [L2Advertisement] = try Self.objects(documents)
    #expect(pools.count == 1 && documents.count == 2)
    #expect(pools.first?.spec == IPAddressPool.Spec(addresses: ["192.0.2.240-192.0.2.250"]))
    var spec = L2Advertisement.Spec()
    spec.ipAddressPools = ["default"]
    #expect(advertisements.map(\.spec) == [spec])
    let manifests = try Self.documents(file: "service.yaml")
    let service = try #require(try (Self.objects(manifests) as [Service]).first)
    let deployment = try #require(try (Self.objects(manifests) as [Deployment]).first)
    #expect(service.metadata.annotations.isEmpty && service.spec?.loadBalancerClass == nil)
    #expect(service.spec?.externalTrafficPolicy == nil)
    #expect(service.spec?.selector == deployment.spec?.template.metadata.labels)
  }

  @Test func `Every sample MetalLB object can be rendered`() throws {
    let image = try ImageReference("example.org/metallb:v1")
    let environment = OperatorEnvironment(
      namespace: "metallb-system", images: .init(controller: image, speaker: image))
    let objects: [MetalLB] = try Self.objects(Self.documents(""))
    #expect(objects.count == 3)
    for object in objects {
      #expect(object.metadata.name == MetalLB.singletonName)
      #expect(
        MetalLBValidation.problems(in: object.spec ?? .init(), environment: environment).isEmpty)
    }
  }

  @Test(arguments: [
    ("addresspool-bgp.yaml", 1), ("addresspools-v1alpha1.yaml", 3), ("config-bgp.yaml", 1),
    ("config-production.yaml", 2),
  ])
  func `Every legacy sample is accepted unchanged`(
    file: String, pools: Int
  ) throws {
    var assembler = ConfigurationAssembler()
    let assessment = assembler.assemble(
      try Self.sources(Self.documents(file: "legacy/\(file)")))
    #expect(assessment.problems.map(\.description) == [])
    #expect(assessment.configuration.pools.count == pools)
  }
}
