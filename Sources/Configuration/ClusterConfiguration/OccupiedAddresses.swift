package import KubernetesAPI
package import NetworkAddresses

/// The addresses that belong to exactly one Node. If another host answered for such an address, that Node would become
/// unreachable.
///
/// Addresses that several Nodes report are ignored, because some clouds report addresses that kube-proxy adds to every
/// node.
package struct NodeAddresses: Sendable, Hashable {
  /// The name of the Node with each address.
  package private(set) var nodes: [IPAddress: String] = [:]

  package init() {}

  package init(_ all: some Sequence<Node>) {
    var several: Set<IPAddress> = []
    for node in all {
      let own = (node.status?.addresses ?? []).filter {
        ["InternalIP", "ExternalIP"].contains($0.type)
      }
      for address in Set(own.compactMap { IPAddress($0.address) }) {
        if nodes.updateValue(node.metadata.name, forKey: address) != nil { several.insert(address) }
      }
    }
    for address in several { nodes[address] = nil }
  }

  package subscript(address: IPAddress) -> String? { nodes[address] }
}

/// The cluster addresses that pools should not contain. An overlap is only a warning, because some small clusters rely
/// on it.
package struct OccupiedAddresses: Sendable, Hashable {
  package var nodes = NodeAddresses()
  /// The Pod networks of all Nodes.
  package var podNetworks: [CIDRBlock] = []
  /// The cluster IPs of Services.
  package var clusterIPs: [IPAddress] = []

  package init() {}

  package init(_ nodes: some Collection<Node>, services: some Sequence<Service> = []) {
    self.nodes = NodeAddresses(nodes)
    podNetworks = nodes.flatMap { node in
      (node.spec?.podCIDRs ?? node.spec?.podCIDR.map { [$0] } ?? []).compactMap { CIDRBlock($0) }
    }
    clusterIPs = services.flatMap { service in
      (service.spec?.clusterIPs ?? []).compactMap { IPAddress($0) }
    }
  }

  /// One warning for each pool and kind of address, by pool.
  func warnings(about configuration: ValidatedConfiguration) -> [ConfigurationWarning] {
    var own: [ConfigurationObject: [String]] = [:]
    for (address, node) in nodes.nodes {
      guard let pool = configuration.pool(containing: address) else { continue }
      own[pool.source, default: []].append("\(address) of node \(node)")
    }
    var warnings = own.map { pool, addresses in
      let shown = addresses.sorted().prefix(3).joined(separator: ", ")
      return ConfigurationWarning(
        object: pool, reason: .occupiedAddresses,
        "the pool contains node addresses, which are assigned only to Services that request them explicitly: \(shown)\(addresses.count > 3 ? ", and others" : "")"
      )
    }
    let networks: [(String, [AddressRange])] = [
      ("the Pod network", podNetworks.map { AddressRange($0) }),
      ("the Service network", clusterIPs.map { AddressRange(CIDRBlock($0)) }),
    ]
    for (name, ranges) in networks {
      var seen: Set<ConfigurationObject> = []
      for range in ranges {
        guard let pool = configuration.pool(overlapping: range)?.source, seen.insert(pool).inserted
        else { continue }
        warnings.append(
          ConfigurationWarning(
            object: pool, reason: .occupiedAddresses,
            "the pool overlaps \(name) at \(range.first): external clients cannot reach addresses in that network, so use a different range"
          ))
      }
    }
    return warnings.sorted { ("\($0.object)", $0.message) < ("\($1.object)", $1.message) }
  }
}
