package import KubernetesAPI

extension EndpointSlice {
  /// The endpoints, whether or not they are ready.
  package var allEndpoints: [Endpoint] { endpoints ?? [] }

  /// The ports of the endpoints.
  package var allPorts: [Port] { ports ?? [] }
}

extension EndpointSlice.Port {
  /// The protocol, which is TCP by default.
  package var effectiveProtocol: PortProtocol { self.protocol ?? .tcp }
}

extension [EndpointSlice.Endpoint] {
  /// Returns the endpoint addresses that kube-proxy uses on a node. kube-proxy honors node or zone topology hints
  /// only if every endpoint has that kind of hint.
  package func preferredAddresses(on node: String, zone: String?) -> [String] {
    let hintKinds: [(EndpointSlice.Endpoint) -> [String]] = [
      { ($0.hints?.forNodes ?? []).map(\.name) }, { ($0.hints?.forZones ?? []).map(\.name) },
    ]
    for (names, location) in zip(hintKinds, [node, zone]) {
      guard let location, allSatisfy({ !names($0).isEmpty }) else { continue }
      let preferred = filter { names($0).contains(location) }
      if !preferred.isEmpty { return preferred.compactMap(\.addresses.first) }
    }
    return compactMap(\.addresses.first)
  }
}
