import Announcement
import ClusterModel
import KubernetesAPI
import KubernetesClient

extension ClusterReader {
  /// The maximum number of Services to fetch EndpointSlices for individually. Above this limit, the reader lists
  /// all EndpointSlices in the cluster instead.
  private static let maximumIndividualRequests = 50

  /// Returns the endpoint nodes of each Service whose `externalTrafficPolicy` is `Local`.
  func endpoints(
    ofLocalPolicyServices services: [Service]
  ) async throws -> [NamespacedName: UsableEndpoints] {
    let local = services.filter { $0.spec?.externalTrafficPolicy == .local }
    return try await endpoints(of: local.map(\.namespacedName))
  }

  /// Reads the endpoints of the Services that use `localSharing`, and ranks the nodes for their addresses.
  func rankSharedAddresses(of services: [Service], in cluster: inout ClusterSnapshot) async throws {
    let sharing = services.filter(cluster.usesLocalSharing)
    let usable = try await endpoints(of: sharing.map(\.namespacedName))
    cluster.rankSharedAddresses(of: sharing, endpoints: usable)
  }

  /// Returns the endpoint nodes of each Service. A Service whose endpoints cannot be read is assumed to have endpoints.
  func endpoints(
    of services: [NamespacedName]
  ) async throws -> [NamespacedName: UsableEndpoints] {
    let unknown = UsableEndpoints(hasAny: true, nodes: [])
    guard services.count > Self.maximumIndividualRequests else {
      return try await withThrowingTaskGroup(of: (NamespacedName, UsableEndpoints).self) { group in
        for name in services {
          group.addTask {
            (name, try await self.endpointSlices(of: name).map { UsableEndpoints($0) } ?? unknown)
          }
        }
        return try await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
      }
    }
    let wanted = Set(services)
    var found: [NamespacedName: UsableEndpoints] = [:]
    let result = try await read(EndpointSlice.resource, in: nil) {
      let options = ListOptions(representation: .protobuf)
      try await client.forEach(EndpointSlice.resource, options: options) { item in
        let slice = try item.decode(EndpointSlice.self)
        let name = NamespacedName(
          namespace: slice.metadata.namespace ?? "",
          name: slice.metadata.labels[EndpointSlice.serviceNameLabel] ?? "")
        guard wanted.contains(name) else { return }
        let usable = UsableEndpoints([slice])
        var known = found[name] ?? .none
        known.hasAny = known.hasAny || usable.hasAny
        known.nodes.formUnion(usable.nodes)
        found[name] = known
      }
    }
    return result.isUnreadable
      ? Dictionary(uniqueKeysWithValues: wanted.map { ($0, unknown) }) : found
  }
}
