package import Announcement
import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The properties of a Service that ``PingPlanner`` depends on.
package struct PingService: Hashable, Sendable {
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

extension PingService {
  private static let unmatchableRange = CIDRBlock(.v4(IPv4Address(rawValue: 0)))

  /// Returns nil if the Service has no external addresses.
  ///
  /// - Parameters:
  ///   - isAnnounced: Whether this node announces the Service.
  ///   - node: The name of this node.
  package init?(
    _ objects: ServiceObjects, _ snapshot: ServiceSnapshot, isAnnounced: Bool, node: String
  ) {
    guard let info = snapshot.info else { return nil }
    let external = objects.externalIPs.prefix(Service.maximumExternalIPs)
      .compactMap { IPAddress($0)?.unmapped }
    let addresses = Set(info.addresses + external)
    guard !addresses.isEmpty else { return nil }
    // A range that cannot be parsed allows no clients.
    let sources = info.ports.sourceRanges.map {
      CIDRBlock($0.trimmingSpaces) ?? Self.unmatchableRange
    }
    self.init(
      addresses: addresses,
      announcedAddresses: isAnnounced
        ? Set((try? snapshot.eligibility.get())?.addresses ?? []) : [],
      ports: Set(objects.ports), sourceRanges: Set(sources),
      hasEndpoints: snapshot.endpoints.hasAny,
      hasUsableEndpoint: snapshot.hasEndpoint(reachableFrom: node))
  }
}
