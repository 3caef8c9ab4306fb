import KubernetesAPI
package import NetworkAddresses

/// The translations that keep new connections away from the Pods of failed nodes, until kube-proxy has stopped using
/// those Pods.
///
/// A port is translated only if kube-proxy uses an endpoint on a failed node, and has others. The backends are the
/// endpoints that kube-proxy will use once the failed ones are gone. A node that is wrongly considered failed therefore
/// only receives no new connections.
package struct Bypass: Hashable, Sendable {
  /// The destination of a client's packets.
  package struct Frontend: Hashable, Sendable {
    package var address: IPAddress
    package var port: HostPort

    package init(_ address: IPAddress, _ port: HostPort) {
      self.address = address
      self.port = port
    }
  }

  package struct Backend: Hashable, Sendable {
    package var address: IPAddress
    package var port: UInt16
  }

  /// The way of a flow from a frontend to a Pod.
  package struct Route: Hashable, Sendable {
    package var frontend: Frontend
    package var pod: IPAddress

    package init(_ frontend: Frontend, to pod: IPAddress) {
      self.frontend = frontend
      self.pod = pod
    }
  }

  package struct Translation: Hashable, Sendable {
    /// The endpoints on working nodes, sorted by address. There is at least one.
    package var backends: [Backend]
    /// The `loadBalancerSourceRanges` in the frontend's family, or nil if all clients are allowed. Other clients are
    /// left to kube-proxy.
    package var allowedSources: Set<CIDRBlock>?
    /// The Pods that kube-proxy would also use, and their failed nodes.
    package var avoidedPods: [IPAddress: String]
  }

  /// The node whose kube-proxy the bypass stands in for, as topology hints name it.
  package struct Location: Hashable, Sendable {
    let node: String
    let zone: String?

    package init(node: String, labels: [String: String]) {
      self.node = node
      zone = labels["topology.kubernetes.io/zone"]
    }
  }

  private struct Candidate {
    var backend: Backend
    var endpoint: BackendSlice.Endpoint
    var hints: EndpointSlice.Hints?
  }

  package var translations: [Frontend: Translation] = [:]

  package init() {}

  /// Creates the translations that one Service needs.
  ///
  /// - Parameters:
  ///   - ports: The Service's `bypassablePorts`.
  ///   - removed: Endpoints that have left the slices, but that kube-proxy may still use. They never become backends.
  package init(
    addresses: [IPAddress], ports: [NamedPort], sourceRanges: [String], slices: [BackendSlice],
    removed: [BackendSlice], failedNodes: Set<String>, at location: Location
  ) {
    func hasFailed(_ candidate: Candidate) -> Bool {
      candidate.endpoint.node.map(failedNodes.contains) ?? false
    }
    for address in addresses {
      let ranges = sourceRanges.compactMap { CIDRBlock($0.trimmingSpaces) }
        .filter { $0.family == address.family }
      for port in ports {
        let listed = Self.candidates(for: port, family: address.family, in: slices)
        let unlisted = Self.candidates(for: port, family: address.family, in: removed)
        let avoided = (Self.closest(listed, to: location) + unlisted).filter(hasFailed)
        guard !avoided.isEmpty else { continue }
        let backends = Set(
          Self.closest(listed.filter { !hasFailed($0) }, to: location).map(\.backend))
        guard !backends.isEmpty else { continue }
        translations[Frontend(address, port.port)] = Translation(
          backends: backends.sorted { ($0.address, $0.port) < ($1.address, $1.port) },
          allowedSources: sourceRanges.isEmpty ? nil : Set(ranges),
          avoidedPods: avoided.reduce(into: [:]) { $0[$1.backend.address] = $1.endpoint.node })
      }
    }
  }

  package var isEmpty: Bool { translations.isEmpty }

  /// Returns the endpoints that kube-proxy considers for a port: the ready ones, or else the terminating ones.
  private static func candidates(
    for port: NamedPort, family: AddressFamily, in slices: [BackendSlice]
  ) -> [Candidate] {
    var serving: [Candidate] = []
    for slice in slices {
      for target in slice.ports
      where target.name == port.name && target.port.transport == port.port.transport {
        for endpoint in slice.endpoints where endpoint.address.family == family {
          let backend = Backend(address: endpoint.address, port: target.port.number)
          let hints = endpoint.isReady ? slice.hints[endpoint.address] : nil
          serving.append(Candidate(backend: backend, endpoint: endpoint, hints: hints))
        }
      }
    }
    let ready = serving.filter(\.endpoint.isReady)
    return ready.isEmpty ? serving : ready
  }

  /// Applies topology hints as kube-proxy does. It prefers those for nodes to those for zones, and follows either kind
  /// only if every endpoint has it and one names its own location.
  private static func closest(_ candidates: [Candidate], to location: Location) -> [Candidate] {
    for (kind, name) in [
      (\EndpointSlice.Hints.forNodes, location.node), (\.forZones, location.zone),
    ]
      as [(KeyPath<EndpointSlice.Hints, [EndpointSlice.Hints.Target]?>, String?)]
    where candidates.allSatisfy({ $0.hints?[keyPath: kind]?.isEmpty == false }) {
      let hinted = candidates.filter {
        $0.hints?[keyPath: kind]?.contains { $0.name == name } == true
      }
      if !hinted.isEmpty { return hinted }
    }
    return candidates
  }
}
