package import ChangePlanning
import KubernetesAPI
package import KubernetesClient
import LegacyConfiguration
import MetalLBAPI

extension ConversionInput {
  /// Reads the ConfigMap (unless the operator rendered it), the AddressPools, the existing BGPPeers and all Services
  /// from a live cluster.
  package init(reading client: APIClient, namespace: String) async throws {
    let addressPools = try await client.listIfServed(AddressPool.self, in: namespace)
    let bgpPeers = try await client.listIfServed(BGPPeer.self, in: namespace)
    let services = try await client.list(Service.self).items
    let configMaps: [ConfigMap]
    do {
      configMaps = try await client.list(ConfigMap.self, namespace: namespace).items
    } catch let error as KubernetesError where error.isForbidden {
      // The command-line tools' RBAC role can read this ConfigMap only under its default name.
      let name = LegacyDocument.configMapName
      let configMap = try await client.find(ConfigMap.self, name, namespace: namespace)
      // The configuration may be in a ConfigMap with another name.
      if configMap == nil, addressPools.isEmpty { throw error }
      configMaps = configMap.map { [$0] } ?? []
    }
    try self.init(
      namespace: namespace, configMaps: configMaps, addressPools: addressPools, bgpPeers: bgpPeers,
      services: services)
  }
}

extension APIClient {
  /// Lists the objects, or returns an empty array if the kind is confirmed to be missing.
  fileprivate func listIfServed<R: KubernetesResource>(
    _ type: R.Type, in namespace: String
  ) async throws -> [R] {
    try await unlessAbsent(R.resource) { try await list(type, namespace: namespace).items } ?? []
  }
}
