package import KubernetesAPI
package import NetworkAddresses

/// The properties of a Service that a node's rules depend on.
package struct HostedService: Hashable, Sendable {
  /// All addresses at which external clients can reach the Service.
  package var addresses: Set<IPAddress>
  /// The addresses that this node announces.
  package var announcedAddresses: Set<IPAddress>
  /// Whether the previous speaker's routes may still be in effect, because this speaker lacks their configuration.
  package var mayHaveInheritedRoutes = false
  package var ports: Set<HostPort>
  /// The allowed clients, from `loadBalancerSourceRanges`. An empty set allows all clients.
  package var sourceRanges: Set<CIDRBlock>
  /// Whether an endpoint is ready on any node.
  package var hasEndpoints: Bool
  /// Whether packets arriving at this node reach a ready endpoint. With `externalTrafficPolicy: Local`, the endpoint
  /// must be on this node.
  package var hasUsableEndpoint: Bool

  package init(
    addresses: Set<IPAddress>, announcedAddresses: Set<IPAddress> = [], ports: Set<HostPort> = [],
    sourceRanges: Set<CIDRBlock> = [], hasEndpoints: Bool = true, hasUsableEndpoint: Bool = true
  ) {
    self.addresses = addresses
    self.announcedAddresses = announcedAddresses
    self.ports = ports
    self.sourceRanges = sourceRanges
    self.hasEndpoints = hasEndpoints
    self.hasUsableEndpoint = hasUsableEndpoint
  }
}

/// A port of a Service.
package struct HostPort: Hashable, Sendable {
  /// A transport protocol. The raw value is its IP protocol number.
  package enum Transport: UInt8, Hashable, Sendable {
    case tcp = 6
    case udp = 17
    case sctp = 132

    /// Converts the `protocol` of a Service port. Returns nil for an unknown protocol.
    package init?(_ portProtocol: PortProtocol) {
      switch portProtocol {
      case .tcp: self = .tcp
      case .udp: self = .udp
      case .sctp: self = .sctp
      default: return nil
      }
    }
  }

  package var transport: Transport
  package var number: UInt16

  package init(_ transport: Transport, _ number: UInt16) {
    self.transport = transport
    self.number = number
  }
}
