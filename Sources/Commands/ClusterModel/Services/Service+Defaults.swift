package import KubernetesAPI
package import NetworkAddresses

extension Service {
  /// The load balancer class, or an empty string if the Service has none.
  package var className: String { spec?.loadBalancerClass ?? "" }

  /// The type, which is `ClusterIP` by default.
  package var effectiveType: ServiceType { spec?.type ?? .clusterIP }

  /// The ports of all protocols.
  package var allPorts: [Port] { spec?.ports ?? [] }

  /// The valid addresses in `externalIPs`.
  package var externalAddresses: [IPAddress] {
    (spec?.externalIPs ?? []).compactMap { IPAddress($0) }
  }

  /// The `loadBalancerSourceRanges`, trimmed because the API server allows surrounding spaces.
  package var trimmedSourceRanges: [String] {
    (spec?.loadBalancerSourceRanges ?? []).map(\.trimmingSpaces)
  }
}

extension ContainerPort {
  /// The protocol, which is TCP by default.
  package var effectiveProtocol: PortProtocol { self.protocol ?? .tcp }
}
