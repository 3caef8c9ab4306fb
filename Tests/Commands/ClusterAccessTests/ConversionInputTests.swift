import ClusterConfiguration
import GoldenFiles
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import LegacyConfiguration
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterAccess

extension ConversionInput {
  fileprivate init(manifests text: String) throws {
    try self.init(objects: JSONValue.objects(manifest: text))
  }

  fileprivate init(data: String) { self.init(data: Array(data.utf8)) }
}

struct ConversionInputTests {
  static let legacyConfiguration = """
    peers:
    - {my-asn: 64512, peer-asn: 64513, peer-address: 192.0.2.1, password: hunter2}
    bgp-communities: {vpn: "1:1"}
    address-pools:
    - name: Gold_Pool
      protocol: bgp
      addresses: [10.0.0.0/24]
      bgp-advertisements: [{communities: [vpn]}]
    - {name: silver, protocol: layer2, addresses: [10.0.1.0/24], auto-assign: false}
    """

  static func manifest(_ data: String, name: String = "config") -> String {
    let indented = data.split(separator: "\n").map { "    \($0)\n" }.joined()
    return """
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: \(name), namespace: lb}
      data:
        config: |
      \(indented)
      """
  }

  static let serviceManifest = """
    apiVersion: v1
    kind: Service
    metadata:
      name: web
      namespace: shop
      annotations: {metallb.universe.tf/address-pool: Gold_Pool}
    """

  @Test func `A manifest is converted, and Services that request a renamed pool are listed`() throws
  {
    let input = try ConversionInput(
      manifests: Self.manifest(Self.legacyConfiguration) + "\n---\n" + Self.serviceManifest)
    #expect(input.namespace == "lb")
    let result = try input.convert(LegacyConversion.Options())
    #expect(result.manifestYAML.contains("name: gold-pool"))
    #expect(
      result.messages.last?.mentions(
        "shop/web", "Gold_Pool", "metallb.universe.tf/address-pool", "gold-pool") == true)
  }

  @Test func `An AddressPool that duplicates a legacy pool is converted once, unless they differ`()
    throws
  {
    func input(_ addresses: String) throws -> ConversionInput {
      let pool = """
        apiVersion: metallb.io/v1beta1
        kind: AddressPool
        metadata: {name: silver, namespace: lb}
        spec: {protocol: layer2, addresses: [\(addresses)], autoAssign: false}
        """
      return try ConversionInput(
        manifests: Self.manifest(Self.legacyConfiguration) + "\n---\n" + pool)
    }
    let result = try input("10.0.1.0-10.0.1.255").convert(LegacyConversion.Options())
    #expect(result.conversion.pools.map(\.metadata.name) == ["gold-pool", "silver"])
    #expect(throws: ConversionError.self) {
      try input("10.0.2.0/24").convert(LegacyConversion.Options())
    }
  }

  @Test func `An unknown key is an error in a file, and only reported in a cluster`() throws {
    let data = "frobnicate: 1\n" + Self.legacyConfiguration
    let error = #expect(throws: ConversionError.self) {
      try ConversionInput(manifests: Self.manifest(data)).convert(LegacyConversion.Options())
    }
    #expect(error?.description.contains("frobnicate") == true)
    let stored = ConfigMap(metadata: ObjectMeta(name: "config"), data: ["config": data])
    let input = try ConversionInput(
      namespace: "lb", configMaps: [stored], addressPools: [], bgpPeers: [], services: [])
    #expect(
      try input.convert(LegacyConversion.Options()).messages.first?.contains("frobnicate") == true)
  }

  @Test(arguments: [
    ("", ConversionError.nothingToConvert), ("{kind: Pod}", .nothingToConvert),
    ("{kind: ConfigMap, metadata: {name: x}, data: {}}", .missingKey(configMap: "x")),
    (
      "{kind: ConfigMap, metadata: {name: a}, data: {config: ''}}\n---\n{kind: ConfigMap, metadata: {name: b}, data: {config: ''}}",
      .multipleConfigMaps(["a", "b"])
    ),
  ])
  func `Conversion requires exactly one ConfigMap`(text: String, error: ConversionError) {
    #expect(throws: error) { try ConversionInput(manifests: text) }
  }

  @Test func `An object that cannot be decoded is reported with its field`() {
    let error = #expect(throws: ConfigurationChangeError.self) {
      try ConversionInput(
        manifests:
          "{apiVersion: metallb.io/v1beta1, kind: AddressPool, metadata: {name: a}, spec: {protocol: bgp}}"
      )
    }
    #expect(error?.description.hasPrefix("AddressPool a: spec.addresses: ") == true)
  }

  /// `kubectl get configmaps -o yaml` prints a `List`, whereas the API server returns a `ConfigMapList`.
  @Test(arguments: ["List", "ConfigMapList"])
  func `A dump of all ConfigMaps is converted`(kind: String) throws {
    let type = kind == "List" ? "apiVersion: v1, kind: ConfigMap, " : ""
    let input = try ConversionInput(
      manifests: """
        apiVersion: v1
        kind: \(kind)
        metadata: {resourceVersion: ""}
        items:
        - {\(type)metadata: {name: kube-root-ca.crt, namespace: lb}, data: {ca.crt: x}}
        - {\(type)metadata: {name: other, namespace: lb}, data: {config: "level: debug"}}
        - \(type.isEmpty ? "" : "apiVersion: v1\n  kind: ConfigMap\n  ")metadata: {name: release-metallb, namespace: lb}
          data:
            config: "address-pools: [{name: a, protocol: layer2, addresses: [10.0.0.0/24]}]"
        - {\(type)metadata: {name: empty, namespace: lb}}
        """)
    let result = try input.convert(LegacyConversion.Options())
    #expect(input.namespace == "lb")
    #expect(result.conversion.pools.map(\.metadata.name) == ["a"])
    #expect(result.messages == [])
  }

  @Test func `A ConfigMap that the operator rendered is skipped in favor of its AddressPools`()
    throws
  {
    let rendered = """
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: config, labels: {metallb.io/rendered-by: metallb-operator}}
      data: {config: "address-pools: [{name: a, protocol: layer2, addresses: [10.0.0.0/24]}]"}
      """
    let pool = """
      apiVersion: metallb.io/v1beta1
      kind: AddressPool
      metadata: {name: a}
      spec: {protocol: layer2, addresses: [10.0.0.0/24]}
      status: {}
      """
    for text in [rendered, rendered + "\n---\n" + pool, pool] {
      let result = try ConversionInput(manifests: text).convert(LegacyConversion.Options())
      #expect(result.conversion.pools.map(\.metadata.name) == ["a"])
    }
  }

  struct ErrorCase: CustomTestStringConvertible {
    var testDescription: String
    var data: String
    /// The object, the entry and the field with which the error must start.
    var expectedPrefix: String
  }

  static let errorCases = [
    ErrorCase(
      testDescription: "a field of a peer",
      data: "peers: [{my-asn: 1, peer-asn: 2, peer-address: nowhere}]",
      expectedPrefix: "ConfigMap lb/config, peers[0]: peer-address: "),
    ErrorCase(
      testDescription: "two pools with the same addresses",
      data: """
        address-pools:
        - {name: a, protocol: layer2, addresses: [10.0.0.0/24]}
        - {name: B_1, protocol: bgp, addresses: [10.0.0.0/25]}
        """,
      expectedPrefix: "ConfigMap lb/config, pool \"B_1\": addresses[0]: "),
    ErrorCase(
      testDescription: "an aggregation length",
      data: """
        address-pools:
        - {name: a, protocol: bgp, addresses: [10.0.0.0/28], bgp-advertisements: [{aggregation-length: 24}]}
        """,
      expectedPrefix: "ConfigMap lb/config, pool \"a\": bgp-advertisements[0].aggregation-length: "),
  ]

  @Test func `Errors refer to the entries and fields of the ConfigMap`() throws {
    var text = ""
    for errorCase in Self.errorCases {
      let input = try ConversionInput(manifests: Self.manifest(errorCase.data))
      let error = try #require(throws: ConversionError.self) {
        try input.convert(LegacyConversion.Options())
      }
      #expect(error.description.hasPrefix(errorCase.expectedPrefix), "\(error)")
      text += "# \(errorCase.testDescription)\n\(error)\n"
    }
    try expectGolden(text, "convert-errors.txt")
  }

  @Test(arguments: [
    Self.legacyConfiguration,
    """
    address-pools:
    - name: gold
      protocol: bgp
      addresses: [192.0.2.0/24]
      bgp-advertisements: [{localpref: 100, communities: ["1:1"]}, {localpref: 200}, {}]
    """,
    "address-pools: [{name: My_Pool, protocol: arp, cidr: [10.0.0.0/30, 10.0.0.64/26]}]",
  ])
  func `The converted objects are valid and equivalent to the input`(data: String) throws {
    let conversion = try ConversionInput(data: data).convert(LegacyConversion.Options()).conversion
    let objects = ConfigurationSources(
      ipAddressPools: conversion.pools, l2Advertisements: conversion.l2Advertisements,
      bgpAdvertisements: conversion.bgpAdvertisements, bgpPeers: conversion.peers,
      bfdProfiles: conversion.bfdProfiles, communities: conversion.communities)
    var assembler = ConfigurationAssembler()
    #expect(assembler.assemble(objects).problems == [])
    // While the ConfigMap still exists, each object is merged with its entry.
    var both = objects
    both.legacy = ConfigMap(metadata: ObjectMeta(name: "config"), data: ["config": data])
    let assessment = assembler.assemble(both)
    #expect(assessment.problems == [])
    #expect(assessment.unmigratedEntries == [])
  }

  @Test(arguments: [
    "address-pools: [", "address-pools: [{name: a, protocol: l3, addresses: [10.0.0.0/24]}]",
    "address-pools: [{name: a, protocol: bgp, addresses: [10.0.0.0/33]}]",
    """
    address-pools:
    - {name: a, protocol: layer2, addresses: [10.0.0.0/24]}
    - {name: b, protocol: layer2, addresses: [10.0.0.0/25]}
    """,
    "peers: [{my-asn: 0, peer-asn: 2, peer-address: 192.0.2.1}]",
    """
    address-pools:
    - {name: a, protocol: bgp, addresses: [10.0.0.0/28],
       bgp-advertisements: [{aggregation-length: 24}]}
    """,
  ])
  func `An invalid configuration is not converted`(data: String) throws {
    let input = ConversionInput(data: data)
    #expect(throws: ConversionError.self) { try input.convert(LegacyConversion.Options()) }
  }

  @Test func `An unrelated ConfigMap does not prevent the conversion of AddressPools`() throws {
    let input = try ConversionInput(
      manifests: """
        {apiVersion: v1, kind: ConfigMap, metadata: {name: kube-root-ca.crt}, data: {ca.crt: PEM}}
        ---
        apiVersion: metallb.io/v1alpha1
        kind: AddressPool
        metadata: {name: gold, namespace: lb}
        spec: {protocol: layer2, addresses: [192.0.2.0/24]}
        """)
    let pools = try input.convert(LegacyConversion.Options()).conversion.pools
    #expect(pools.map(\.metadata.name) == ["gold"])
  }

  /// Converts a live cluster, applies the result, and removes the ConfigMap.
  @Test func `A conversion does not change any Service's address`() async throws {
    try await withTestCluster(crds: CustomResourceDefinitions.yaml.map(\.text)) { cluster in
      let client = cluster.client
      _ = try await client.create(
        ConfigMap(
          metadata: ObjectMeta(name: "config", namespace: cluster.namespace),
          data: ["config": Self.legacyConfiguration]))
      for (name, address) in [("a", "10.0.0.200"), ("b", "10.0.1.3"), ("c", "")] {
        var spec = Service.Spec(type: "LoadBalancer")
        spec.ports = [Service.Port(port: 80)]
        var service = try await client.create(
          Service(metadata: ObjectMeta(name: name, namespace: cluster.namespace), spec: spec))
        guard !address.isEmpty else { continue }
        service.status = Service.Status(
          loadBalancer: .init(ingress: [Service.LoadBalancerIngress(ip: address)]))
        _ = try await client.updateStatus(service)
      }
      let inspector = Inspector(client: client, metalLBNamespace: cluster.namespace)
      let before = try await inspector.readState()

      let input = try await ConversionInput(reading: client, namespace: cluster.namespace)
      var options = LegacyConversion.Options()
      options.namespace = cluster.namespace
      options.createsSecrets = true
      let conversion = try input.convert(options).conversion
      for object in conversion.secrets { _ = try await client.create(object) }
      for object in conversion.peers { _ = try await client.create(object) }
      for object in conversion.pools { _ = try await client.create(object) }
      for object in conversion.bgpAdvertisements { _ = try await client.create(object) }
      for object in conversion.l2Advertisements { _ = try await client.create(object) }
      for object in conversion.communities { _ = try await client.create(object) }
      let both = try await inspector.readState()
      // Legacy peer entries have no name, so they must be matched by content. A second BGPPeer would open a second
      // session.
      let again = try await ConversionInput(reading: client, namespace: cluster.namespace)
        .convert(options)
      #expect(again.conversion.peers == [])
      #expect(again.messages.contains { $0.mentions("192.0.2.1", "BGPPeer") })
      try await client.delete(ConfigMap.resource, "config", namespace: cluster.namespace)
      let after = try await inspector.readState()

      var assembler = ConfigurationAssembler()
      let steps = [before, both, after].map { assembler.assemble($0.sources) }
      #expect(steps.last?.problems == [])
      #expect(steps.last?.warnings == [])
      let services = after.services.filter { $0.metadata.namespace == cluster.namespace }
      for (old, new) in zip(steps, steps.dropFirst()) {
        let plan = AssignmentPlan(services: services, before: old, after: new)
        #expect(plan.changes == [])
      }
      let pools = try #require(steps.last?.configuration.pools)
      #expect(pools.map(\.bgpAdvertisements.count) == [1, 0])
      #expect(pools.map(\.l2Advertisements.count) == [0, 1])
      #expect(pools.first?.bgpAdvertisements.first?.communities == [.standard(1, 1)])
    }
  }
}
