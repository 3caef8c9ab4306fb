package import KubernetesAPI
import LegacyConfiguration
package import MetalLBAPI

/// The input of a conversion: the legacy configuration in a ConfigMap and AddressPools, read from files or from a
/// cluster.
package struct ConversionInput: Sendable {
  /// The namespace of the legacy configuration, or nil if the input does not specify one.
  package private(set) var namespace: String?
  /// The ConfigMap that contains the legacy configuration. It is empty if only its data was provided.
  private(set) var configMap: ConfigMap?
  /// The value of the ConfigMap's data key, if only that was provided.
  private(set) var data: [UInt8]?
  /// Whether an unknown key in the legacy configuration is only reported, instead of being an error.
  package var skipsUnknownKeys = false
  package private(set) var addressPools: [AddressPool] = []
  package private(set) var bgpPeers: [BGPPeer] = []
  package private(set) var services: [Service] = []
  private(set) var informationalMessages: [String] = []

  /// Creates the input from the objects of manifests, which may be a dump of an entire namespace. Reads the ConfigMap
  /// with the configuration, AddressPools, and Services that may request pools by name.
  package init(objects: [JSONValue]) throws {
    guard objects.allSatisfy({ $0["kind"] != nil }) else { throw ConversionError.noObject }
    let configMapDecoder = try StrictDecoder<ConfigMap>()
    let poolDecoder = try StrictDecoder<AddressPool>()
    let serviceDecoder = try StrictDecoder<Service>()
    var configMaps: [ConfigMap] = []
    for object in objects {
      switch object["kind"]?.stringValue {
      case "ConfigMap": configMaps.append(try configMapDecoder.decode(object))
      case "AddressPool": addressPools.append(try poolDecoder.decode(object))
      case "Service": services.append(try serviceDecoder.decode(object))
      case let kind:
        let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
        informationalMessages.append(
          "skipping \(kind ?? "object") \(name): only ConfigMaps and AddressPools are converted")
      }
    }
    configMap = try Self.selectConfigMap(from: configMaps, hasAddressPools: !addressPools.isEmpty)
    namespace = (configMap?.metadata ?? addressPools.first?.metadata)?.namespace
    try requireConvertibleContent()
  }

  /// Creates the input from the value of the ConfigMap's data key.
  package init(data: [UInt8]) {
    configMap = ConfigMap(metadata: ObjectMeta(), data: [:])
    self.data = data
  }

  /// Creates the input from the objects of a cluster.
  package init(
    namespace: String, configMaps: [ConfigMap], addressPools: [AddressPool], bgpPeers: [BGPPeer],
    services: [Service]
  ) throws {
    self.addressPools = addressPools
    self.bgpPeers = bgpPeers
    self.services = services
    skipsUnknownKeys = true
    let named = configMaps.first { $0.metadata.name == LegacyDocument.configMapName }
    // If the operator rendered the ConfigMap, the AddressPools already contain its entire configuration.
    configMap = try Self.selectConfigMap(
      from: named.map { [$0] } ?? configMaps, hasAddressPools: true)
    self.namespace = namespace
    try requireConvertibleContent()
    if let configMap, named == nil {
      informationalMessages.append("using ConfigMap \(configMap.namespacedName)")
    }
  }

  /// Returns the ConfigMap that configures MetalLB, or nil if there is none.
  ///
  /// - Parameter hasAddressPools: Whether the input includes AddressPools. If true, ConfigMaps rendered by the
  ///   operator are ignored, and a missing data key is an error only if the ConfigMap has the default name.
  private static func selectConfigMap(
    from configMaps: [ConfigMap], hasAddressPools: Bool
  ) throws(ConversionError) -> ConfigMap? {
    let relevant = configMaps.filter { !$0.isRendered || !hasAddressPools }
    let documents = relevant.filter(\.containsLegacyDocument)
    // A lone ConfigMap is used regardless of its contents, so that its errors are reported.
    let candidates = documents.isEmpty ? relevant.filter { $0.legacyText != nil } : documents
    guard candidates.count <= 1 else {
      throw .multipleConfigMaps(candidates.map { "\($0.namespacedName)" }.sorted())
    }
    if let chosen = candidates.first { return chosen }
    if let single = relevant.first, relevant.count == 1,
      !hasAddressPools || single.metadata.name == LegacyDocument.configMapName
    {
      throw .missingKey(configMap: single.metadata.name)
    }
    return nil
  }

  private func requireConvertibleContent() throws(ConversionError) {
    guard configMap != nil || !addressPools.isEmpty else { throw .nothingToConvert }
  }
}
