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
      configMaps =
        try await client.find(ConfigMap.self, name, namespace: namespace).map { [$0] } ?? []
    }
    try self.init(
      namespace: namespace, configMaps: configMaps, addressPools: addressPools, bgpPeers: bgpPeers,
      services: services)
  }
}

extension APIClient {
  /// Lists the objects, or returns an empty array if the API server does not serve the kind.
  fileprivate func listIfServed<R: KubernetesResource>(
    _ type: R.Type, in namespace: String
  ) async throws -> [R] {
    do {
      return try await list(type, namespace: namespace).items
    } catch let error as KubernetesError where error.isNotFound {
      return []
    }
  }
}
