import Announcement
import HostRules
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension HostedService {
  /// Extracts the fields that host rules need from a Service. Returns nil if the Service has no external addresses.
  ///
  /// - Parameters:
  ///   - isAnnounced: Whether this node announces the Service.
  ///   - node: The name of this node.
  init?(
    _ service: CachedService, _ snapshot: ServiceSnapshot, isAnnounced: Bool, node: String
  ) {
    guard let info = snapshot.info else { return nil }
    let external = service.externalIPs.prefix(KubernetesAPI.Service.maximumExternalIPs)
      .compactMap { IPAddress($0)?.unmapped }
    let addresses = Set(info.addresses + external)
    guard !addresses.isEmpty else { return nil }
    let ranges = service.info.ports.sourceRanges.map { CIDRBlock($0.trimmingSpaces) }
    // A range that cannot be parsed allows no clients.
    let sources = Set(ranges.map { $0 ?? Self.unmatchableRange })
    self.init(
      addresses: addresses,
      announcedAddresses: isAnnounced
        ? Set((try? snapshot.eligibility.get())?.addresses ?? []) : [],
      ports: Set(service.hostPorts), sourceRanges: sources, hasEndpoints: snapshot.endpoints.hasAny,
      hasUsableEndpoint: snapshot.hasEndpoint(reachableFrom: node))
  }

  private static let unmatchableRange = CIDRBlock(.v4(IPv4Address(rawValue: 0)))
}
