package import NetworkAddresses

/// The translations that keep new connections away from the Pods of failed nodes, until kube-proxy has stopped using
/// those Pods.
///
/// A port is translated only if it has endpoints both on a failed node and elsewhere. A translation chooses among a
/// subset of kube-proxy's endpoints, so a node that is wrongly considered failed only receives no new connections.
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

  package struct Translation: Hashable, Sendable {
    /// The endpoints on working nodes. There is at least one.
    package var backends: Set<Backend>
    /// The `loadBalancerSourceRanges` in the frontend's family, or nil if all clients are allowed. Other clients are
    /// left to kube-proxy.
    package var allowedSources: Set<CIDRBlock>?
  }

  package private(set) var translations: [Frontend: Translation] = [:]
  /// The addresses of the endpoints that the translations avoid, keyed by node.
  package private(set) var avoidedPods: [String: Set<IPAddress>] = [:]
  /// The lowest TCP port on which each avoided Pod serves, if it has one.
  package private(set) var tcpPorts: [IPAddress: UInt16] = [:]

  package init() {}

  package var isEmpty: Bool { translations.isEmpty }

  /// Adds the translations that a Service needs.
  ///
  /// - Parameters:
  ///   - ports: The Service's `bypassablePorts`.
  ///   - removed: Endpoints that have left the slices, but that kube-proxy may still use. They never become backends.
  package mutating func addService(
    addresses: [IPAddress], ports: [NamedPort], sourceRanges: [String], slices: [BackendSlice],
    removed: [BackendSlice], failedNodes: Set<String>
  ) {
    for address in addresses {
      let ranges = sourceRanges.compactMap { CIDRBlock($0.trimmingSpaces) }
        .filter { $0.family == address.family }
      for port in ports {
        var translation = Translation(
          backends: [], allowedSources: sourceRanges.isEmpty ? nil : Set(ranges))
        var avoided: [(node: String, address: IPAddress, port: UInt16)] = []
        for (endpoint, number) in Self.endpoints(of: port, family: address.family, in: slices) {
          if let node = endpoint.node, failedNodes.contains(node) {
            avoided.append((node, endpoint.address, number))
          } else {
            translation.backends.insert(Backend(address: endpoint.address, port: number))
          }
        }
        for (endpoint, number) in Self.endpoints(of: port, family: address.family, in: removed) {
          guard let node = endpoint.node, failedNodes.contains(node) else { continue }
          avoided.append((node, endpoint.address, number))
        }
        guard !avoided.isEmpty, !translation.backends.isEmpty else { continue }
        translations[Frontend(address, port.port)] = translation
        for (node, pod, number) in avoided {
          avoidedPods[node, default: []].insert(pod)
          if port.port.transport == .tcp { tcpPorts[pod] = min(tcpPorts[pod] ?? number, number) }
        }
      }
    }
  }

  /// Returns the endpoints that kube-proxy uses for a port: the ready ones, or else the terminating ones.
  private static func endpoints(
    of port: NamedPort, family: AddressFamily, in slices: [BackendSlice]
  ) -> [(endpoint: BackendSlice.Endpoint, number: UInt16)] {
    var serving: [(endpoint: BackendSlice.Endpoint, number: UInt16)] = []
    for slice in slices {
      for target in slice.ports
      where target.name == port.name && target.port.transport == port.port.transport {
        for endpoint in slice.endpoints where endpoint.address.family == family {
          serving.append((endpoint, target.port.number))
        }
      }
    }
    let ready = serving.filter(\.endpoint.isReady)
    return ready.isEmpty ? serving : ready
  }
}
