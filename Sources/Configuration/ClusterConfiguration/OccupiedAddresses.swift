package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// The addresses that belong to exactly one Node. If another host answered for such an address, that Node would
/// become unreachable.
///
/// Addresses listed by several Nodes are ignored. kube-proxy adds some addresses to every node, and some clouds
/// report those as node addresses.
package struct NodeAddresses: Sendable, Hashable {
  /// The Node names, keyed by address.
  package private(set) var nodeByAddress: [IPAddress: String] = [:]

  package init() {}

  package init(_ nodes: some Sequence<Node>) {
    var duplicates: Set<IPAddress> = []
    for node in nodes {
      let addresses = (node.status?.addresses ?? []).filter {
        ["InternalIP", "ExternalIP"].contains($0.type)
      }
      for address in Set(addresses.compactMap { IPAddress($0.address) }) {
        if nodeByAddress.updateValue(node.metadata.name, forKey: address) != nil {
          duplicates.insert(address)
        }
      }
    }
    for address in duplicates { nodeByAddress[address] = nil }
  }

  package subscript(address: IPAddress) -> String? { nodeByAddress[address] }
}

/// The cluster's own addresses and networks, which pools should not contain.
///
/// An overlap is only a warning, because some clusters rely on it. Except for the Pod network, these addresses are
/// assigned only on explicit request. The Pod network is exempt because many CNI plugins ignore the Pod CIDRs of the
/// Nodes.
package struct OccupiedAddresses: Sendable, Hashable {
  /// The field selector and namespace of the EndpointSlice that lists the API servers.
  package static let apiServerSlice = (namespace: "default", selector: "metadata.name=kubernetes")

  package var nodes = NodeAddresses()
  package var interfaceAddresses = NodeInterfaceAddresses()
  /// The Pod networks of all Nodes.
  package var podNetworks: [CIDRBlock] = []
  /// The cluster IPs of Services.
  package var clusterIPs: Set<IPAddress> = []
  /// The Service CIDRs, sorted. Empty before Kubernetes 1.33.
  package var serviceNetworks: [CIDRBlock] = []
  /// The addresses that nodes use to reach the API server.
  package var apiServers: Set<IPAddress> = []
  /// The egress IPs and virtual IPs that the platform declares, each with a description such as `an ingress VIP of
  /// OpenShift`. Duplicate address detection cannot replace this list, because OVN stops replying to ARP requests for
  /// an address as soon as a Service has it.
  package var platformAddresses: [IPAddress: String] = [:]

  package init() {}

  /// - Parameter apiServerSlices: The EndpointSlices that ``apiServerSlice`` selects.
  package init(
    _ nodes: some Collection<Node>, services: some Sequence<Service> = [],
    serviceCIDRs: [ServiceCIDR] = [], apiServerSlices: [EndpointSlice] = [],
    egressIPs: [EgressIP] = [], infrastructures: [Infrastructure] = [],
    speakerStates: [ConfigurationState] = []
  ) {
    self.nodes = NodeAddresses(nodes)
    interfaceAddresses = NodeInterfaceAddresses(speakerStates, nodes: nodes)
    podNetworks = nodes.flatMap { node in
      (node.spec?.podCIDRs ?? node.spec?.podCIDR.map { [$0] } ?? []).compactMap { CIDRBlock($0) }
    }
    clusterIPs = Set(services.flatMap(\.parsedClusterIPs))
    serviceNetworks = serviceCIDRs.flatMap { $0.spec?.cidrs ?? [] }.compactMap { CIDRBlock($0) }
      .sorted()
    let endpoints = apiServerSlices.flatMap { $0.endpoints ?? [] }
    apiServers = Set(endpoints.flatMap(\.addresses).compactMap { IPAddress($0) })
    for egressIP in egressIPs.sorted(by: { $0.metadata.name < $1.metadata.name }) {
      declare(egressIP.addresses, as: "an address of EgressIP \(egressIP.metadata.name)")
    }
    declare(infrastructures.flatMap(\.dnsVIPs), as: "a DNS VIP of OpenShift")
    declare(infrastructures.flatMap(\.ingressVIPs), as: "an ingress VIP of OpenShift")
    declare(infrastructures.flatMap(\.apiVIPs), as: "an API VIP of OpenShift")
  }

  private mutating func declare(_ addresses: some Sequence<String>, as description: String) {
    for address in addresses.compactMap({ IPAddress($0) }) {
      platformAddresses[address] = description
    }
  }

  /// Returns only the addresses that affect allocation. This omits the Pod networks, and the cluster IPs that are not
  /// in any pool.
  func relevant(to configuration: ValidatedConfiguration) -> OccupiedAddresses {
    var relevant = self
    relevant.podNetworks = []
    relevant.clusterIPs = clusterIPs.filter { configuration.pool(containing: $0) != nil }
    return relevant
  }

  /// Returns warnings for pools that contain the cluster's own addresses: one per pool and kind of address, sorted by
  /// pool.
  func warnings(about configuration: ValidatedConfiguration) -> [ConfigurationWarning] {
    let interfaceOwners = interfaceAddresses.nodesByAddress.compactMapValues { $0.min() }
    let owners = nodes.nodeByAddress.merging(interfaceOwners) { node, _ in node }
      .filter { platformAddresses[$0.key] == nil }
    let nodePoolException = " unless the pool consists of node addresses"
    let hosts: [(String, String, [(IPAddress, String)])] = [
      (
        "node addresses", nodePoolException,
        owners.map { ($0.key, "\($0.key) of node \($0.value)") }
      ),
      ("API server addresses", nodePoolException, apiServers.map { ($0, "\($0)") }),
      ("platform addresses", "", platformAddresses.map { ($0.key, "\($0.key) (\($0.value))") }),
    ]
    var warnings: [ConfigurationWarning] = []
    for (kind, exception, descriptions) in hosts {
      var found: [ConfigurationObject: [String]] = [:]
      for (address, description) in descriptions {
        guard let pool = configuration.pool(containing: address) else { continue }
        found[pool.source, default: []].append(description)
      }
      warnings += found.map { pool, addresses in
        let shown = addresses.sorted().prefix(3).joined(separator: ", ")
        return ConfigurationWarning(
          object: pool, reason: .occupiedAddresses,
          "the pool contains \(kind), which are assigned only on explicit request\(exception): \(shown)\(addresses.count > 3 ? ", and others" : "")"
        )
      }
    }
    let pooledClusterIPs = relevant(to: configuration).clusterIPs.sorted().map { CIDRBlock($0) }
    let networks: [(String, [CIDRBlock], String)] = [
      ("the Pod network", podNetworks, "the nodes route these addresses to Pods"),
      (
        "the Service network", serviceNetworks + pooledClusterIPs,
        "these addresses can collide with cluster IPs and are assigned only on explicit request"
      ),
    ]
    for (name, blocks, consequence) in networks {
      let overlapping = blocks.filter { configuration.pool(overlapping: AddressRange($0)) != nil }
      for pool in configuration.pools {
        let block = overlapping.first { pool.ranges.contains(where: AddressRange($0).overlaps) }
        guard let block else { continue }
        warnings.append(
          ConfigurationWarning(
            object: pool.source, reason: .occupiedAddresses,
            "the pool overlaps \(name) at \(block): \(consequence); use a different range"))
      }
    }
    return warnings.sorted { ("\($0.object)", $0.message) < ("\($1.object)", $1.message) }
  }
}

extension Service {
  /// The cluster IPs of the Service. Empty for a headless Service.
  package var parsedClusterIPs: [IPAddress] {
    (spec?.clusterIPs ?? []).compactMap { IPAddress($0) }
  }
}
