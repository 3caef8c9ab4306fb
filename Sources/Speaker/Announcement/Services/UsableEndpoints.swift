package import KubernetesAPI
package import NetworkAddresses

/// The endpoints that can receive a Service's traffic, counted per node.
package struct UsableEndpoints: Sendable, Hashable {
  /// The part of an EndpointSlice that determines the usable endpoints.
  package struct Slice: Sendable, Hashable {
    fileprivate struct Endpoint: Hashable {
      var nodeName: String?
      var isReady: Bool
      /// Nil for a domain name.
      var family: AddressFamily?
    }

    fileprivate let firstAddress: String?
    fileprivate let usableEndpoints: [Endpoint]

    package init(_ slice: EndpointSlice) {
      let family = AddressFamily.allCases.first { $0.description == slice.addressType }
      firstAddress = slice.endpoints?.first?.addresses.min()
      usableEndpoints = (slice.endpoints ?? []).filter(\.isUsable).map {
        Endpoint(nodeName: $0.nodeName, isReady: $0.conditions?.ready ?? true, family: family)
      }
    }
  }

  /// Whether the Service has a usable endpoint anywhere.
  package var hasAny: Bool
  /// The number of usable endpoints on each node. Nodes without any are omitted.
  private var countsByNode: [String: Int]
  /// The nodes whose usable endpoints are all terminating.
  private(set) var terminatingNodes: Set<String> = []
  /// The address of one Pod, which shows the network that the Pods use. Nil if an endpoint is not on a node.
  package var podAddress: IPAddress?

  /// - Parameter nodes: The nodes that host one endpoint each.
  package init(hasAny: Bool, nodes: Set<String>) {
    self.hasAny = hasAny
    countsByNode = Dictionary(uniqueKeysWithValues: nodes.map { ($0, 1) })
  }

  /// - Parameter slices: All slices of the Service, of either family.
  package init(_ slices: some Sequence<EndpointSlice>) {
    self.init(merging: slices.map(Slice.init))
  }

  package init(merging slices: [Slice]) {
    hasAny = false
    // A dual-stack Pod is in one slice of each family.
    var families: [AddressFamily?: [String: Int]] = [:]
    var readyNodes: Set<String> = []
    var addresses: [String] = []
    var hasExternalEndpoint = false
    for slice in slices {
      if let address = slice.firstAddress { addresses.append(address) }
      for endpoint in slice.usableEndpoints {
        hasAny = true
        guard let node = endpoint.nodeName else {
          hasExternalEndpoint = true
          continue
        }
        families[endpoint.family, default: [:]][node, default: 0] += 1
        if endpoint.isReady { readyNodes.insert(node) }
      }
    }
    if hasAny, !hasExternalEndpoint { podAddress = addresses.min().flatMap { IPAddress($0) } }
    countsByNode = families.values.reduce(into: [:]) { $0.merge($1, uniquingKeysWith: max) }
    if readyNodes.count < countsByNode.count { terminatingNodes = nodes.subtracting(readyNodes) }
  }

  /// The nodes that host at least one usable endpoint. A node that is added to this set gets an endpoint count of 1.
  package var nodes: Set<String> {
    get { Set(countsByNode.keys) }
    set {
      countsByNode = Dictionary(uniqueKeysWithValues: newValue.map { ($0, countsByNode[$0] ?? 1) })
    }
  }

  package static let none = UsableEndpoints(hasAny: false, nodes: [])

  var nodeCount: Int { countsByNode.count }

  package func count(on node: String) -> Int { countsByNode[node, default: 0] }

  /// Returns whether there are endpoints, and none of them is on another node or outside the cluster.
  package func areAll(on node: String) -> Bool { podAddress != nil && nodes == [node] }
}

extension EndpointSlice.Endpoint {
  /// Whether the endpoint is ready, has unknown readiness, or is still serving while it terminates. The `terminating`
  /// condition is not considered.
  package var isUsable: Bool {
    (conditions?.ready ?? true) || conditions?.serving == true
  }
}
