import ErrorText
import KubernetesAPI
package import KubernetesClient
import KubernetesYAML
import LegacyConfiguration
import MetalLBAPI

/// The input of a conversion: the older configuration from a ConfigMap and AddressPools, read from files or from a cluster.
package struct ConversionInput: Sendable {
  /// The namespace of the ConfigMap. Nil if it has none.
  package private(set) var namespace: String?
  /// The ConfigMap with the document. Its metadata is empty if only the text was given.
  private(set) var configMap: ConfigMap?
  private(set) var addressPools: [AddressPool] = []
  private(set) var bgpPeers: [BGPPeer] = []
  private(set) var services: [Service] = []
  private(set) var notes: [String] = []

  /// Reads manifests, also whole dumps of a namespace: the ConfigMap with the configuration, AddressPools, and Services that
  /// may ask for pools by name.
  package init(manifests text: String) throws {
    var configMaps: [ConfigMap] = []
    let objects = try JSONValue.objects(manifest: text)
    guard objects.isEmpty || objects.contains(where: { $0["kind"] != nil }) else {
      throw ConversionError.noObject
    }
    for object in objects {
      switch object["kind"]?.stringValue {
      case "ConfigMap": configMaps.append(try Self.decode(object))
      case "AddressPool": addressPools.append(try Self.decode(object))
      case "Service": services.append(try Self.decode(object))
      case let kind:
        let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
        notes.append(
          "skipping \(kind ?? "object") \(name): only ConfigMaps and AddressPools are converted")
      }
    }
    configMap = try Self.choose(configMaps, hasAddressPools: !addressPools.isEmpty)
    namespace = (configMap?.metadata ?? addressPools.first?.metadata)?.namespace
    try checkContent()
  }

  /// Takes the text of the ConfigMap's key.
  package init(data: String) {
    configMap = ConfigMap(metadata: ObjectMeta(), data: [LegacyDocument.dataKey: data])
  }

  /// Reads a live cluster: the ConfigMap, unless the operator rendered it, AddressPools, the peers that are objects
  /// already, and all Services.
  package init(reading client: APIClient, namespace: String) async throws {
    addressPools = try await client.listIfKnown(AddressPool.self, namespace)
    bgpPeers = try await client.listIfKnown(BGPPeer.self, namespace)
    services = try await client.list(Service.self).items
    let configMaps: [ConfigMap]
    do {
      configMaps = try await client.list(ConfigMap.self, namespace: namespace).items
    } catch let error as KubernetesError where error.isForbidden {
      // The tools' role lets users read only the ConfigMap of the usual name.
      let name = LegacyDocument.configMapName
      configMaps =
        try await client.find(ConfigMap.self, name, namespace: namespace).map { [$0] } ?? []
    }
    let named = configMaps.first { $0.metadata.name == LegacyDocument.configMapName }
    // If the operator rendered the ConfigMap, the AddressPools contain all of it.
    configMap = try Self.choose(named.map { [$0] } ?? configMaps, hasAddressPools: true)
    self.namespace = namespace
    try checkContent()
    if let configMap, named == nil { notes.append("using ConfigMap \(configMap.namespacedName)") }
  }

  /// The only ConfigMap that configures MetalLB; nil if there is none.
  ///
  /// - Parameter hasAddressPools: whether the AddressPools exist from which the operator rendered a ConfigMap.
  private static func choose(
    _ configMaps: [ConfigMap], hasAddressPools: Bool
  ) throws(ConversionError) -> ConfigMap? {
    let own = configMaps.filter { !$0.isRendered || !hasAddressPools }
    let documents = own.filter(\.holdsLegacyDocument)
    // A single ConfigMap is used whatever it contains, so that its faults are reported.
    let candidates = documents.isEmpty ? own.filter { $0.legacyText != nil } : documents
    guard candidates.count <= 1 else {
      throw .severalConfigMaps(candidates.map { "\($0.namespacedName)" }.sorted())
    }
    if let chosen = candidates.first { return chosen }
    if let single = own.first, own.count == 1 {
      throw .missingKey(configMap: single.metadata.name)
    }
    return nil
  }

  /// - Throws: what is wrong with the object, with its name.
  private static func decode<R: KubernetesResource>(
    _ object: JSONValue
  ) throws(ConversionError) -> R {
    do {
      return try object.decode(R.self)
    } catch {
      let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
      throw .faults(["\(R.resource.kind) \(name): \(error.plainText)"])
    }
  }

  private func checkContent() throws(ConversionError) {
    guard configMap != nil || !addressPools.isEmpty else { throw .nothingToConvert }
  }
}

extension APIClient {
  /// Empty if the API server does not know the kind.
  fileprivate func listIfKnown<R: KubernetesResource>(
    _ type: R.Type, _ namespace: String
  ) async throws -> [R] {
    do {
      return try await list(type, namespace: namespace).items
    } catch let error as KubernetesError where error.isNotFound {
      return []
    }
  }
}
