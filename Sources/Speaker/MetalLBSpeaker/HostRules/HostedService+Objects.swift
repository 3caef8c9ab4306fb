import Announcement
import HostRules
import KubernetesAPI
import NetworkAddresses

extension HostedService {
  /// Nil for a Service that clients from outside cannot use.
  ///
  /// - Parameters:
  ///   - isAnnounced: whether this node announces it.
  ///   - node: this node.
  init?(
    _ service: KubernetesAPI.Service, _ situation: ServiceSituation, isAnnounced: Bool, node: String
  ) {
    guard let facts = situation.facts, let spec = service.spec else { return nil }
    let external = (spec.externalIPs ?? []).compactMap { IPAddress($0)?.unmapped }
    let addresses = Set(facts.addresses + external)
    guard !addresses.isEmpty else { return nil }
    let ports = (spec.ports ?? []).compactMap { port in
      HostPort.Transport(name: port.protocol).flatMap { transport in
        UInt16(exactly: port.port).map { HostPort(transport, $0) }
      }
    }
    let ranges = (spec.loadBalancerSourceRanges ?? []).map { CIDRBlock($0.trimmed) }
    // A range that cannot be read admits no client.
    let sources = Set(ranges.map { $0 ?? Self.nobody })
    let endpoints = situation.endpoints
    self.init(
      addresses: addresses,
      announced: isAnnounced ? Set((try? situation.eligibility.get())?.addresses ?? []) : [],
      ports: Set(ports), sources: sources, hasEndpoints: endpoints.exist,
      isServed: facts.isLocal ? endpoints.count(on: node) > 0 : endpoints.exist)
  }

  private static let nobody = CIDRBlock(.v4(IPv4Address(rawValue: 0)))
}

extension String {
  fileprivate var trimmed: Substring {
    var text = self[...]
    while text.first?.isWhitespace == true { text.removeFirst() }
    while text.last?.isWhitespace == true { text.removeLast() }
    return text
  }
}
