package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The properties of a Service that affect announcement decisions, extracted from the object once.
package struct ServiceInfo: Sendable, Hashable {
  package var key: NamespacedName
  package var labels: [String: String]
  package var creationTimestamp: Timestamp?
  package var isLoadBalancer: Bool
  package var loadBalancerClass: String?
  /// The addresses in `status.loadBalancer.ingress`, in their original order.
  package var addresses: [IPAddress]
  /// The ingress entries that are not valid IP addresses, such as hostnames.
  package var nonIPIngressEntries: [String]
  /// Whether `externalTrafficPolicy` is `Local`, so that only nodes with a local endpoint receive traffic.
  package var hasLocalTrafficPolicy: Bool
  /// Whether a sharing annotation is present, whatever its value.
  package var hasSharingAnnotation: Bool
  /// Whether the controller has recorded a pool for the Service, which shows that MetalLB assigned its addresses.
  package var hasPoolAnnotation = false
  /// Whether the Service requests several addresses per family, which are placed on different nodes.
  package var hasMultipleAddresses = false
  package var ports = Ports()
  /// Whether `sessionAffinity` is `ClientIP`.
  package var hasSessionAffinity = false
  package var hasOnlyTCPPorts = true

  /// The ports that speakers use to probe the Service.
  package struct Ports: Sendable, Hashable {
    /// The first TCP port.
    package var tcp: UInt16?
    /// The `healthCheckNodePort`, which exists only with `externalTrafficPolicy: Local`.
    package var healthCheck: UInt16?
    /// The `loadBalancerSourceRanges`, which may prevent other nodes from reaching the TCP port.
    package var sourceRanges: [String] = []

    package init(tcp: UInt16? = nil, healthCheck: UInt16? = nil) {
      self.tcp = tcp
      self.healthCheck = healthCheck
    }
  }

  package init(
    key: NamespacedName, labels: [String: String] = [:], isLoadBalancer: Bool = true,
    loadBalancerClass: String? = nil, addresses: [IPAddress] = [],
    nonIPIngressEntries: [String] = [], hasLocalTrafficPolicy: Bool = false,
    hasSharingAnnotation: Bool = false
  ) {
    self.key = key
    self.labels = labels
    self.isLoadBalancer = isLoadBalancer
    self.loadBalancerClass = loadBalancerClass
    self.addresses = addresses
    self.nonIPIngressEntries = nonIPIngressEntries
    self.hasLocalTrafficPolicy = hasLocalTrafficPolicy
    self.hasSharingAnnotation = hasSharingAnnotation
  }

  package init(_ service: Service) {
    key = service.namespacedName
    labels = service.metadata.labels
    creationTimestamp = service.metadata.creationTimestamp
    isLoadBalancer = service.spec?.type == .loadBalancer
    loadBalancerClass = service.spec?.loadBalancerClass
    hasLocalTrafficPolicy = service.spec?.externalTrafficPolicy == .local
    hasSessionAffinity = service.spec?.sessionAffinity == "ClientIP"
    let annotations = ServiceAnnotations(service.metadata)
    hasSharingAnnotation = annotations.hasSharingKey
    hasPoolAnnotation = annotations.allocatedFromPool != nil
    hasMultipleAddresses = !hasSharingAnnotation && annotations.addressCount ?? 1 > 1
    let tcp = service.spec?.ports?.first { $0.effectiveProtocol == .tcp }
    ports = Ports(
      tcp: tcp.flatMap { UInt16(exactly: $0.port) },
      healthCheck: service.spec?.healthCheckNodePort.flatMap { UInt16(exactly: $0) })
    hasOnlyTCPPorts = (service.spec?.ports ?? []).allSatisfy { $0.effectiveProtocol == .tcp }
    addresses = []
    nonIPIngressEntries = []
    ports.sourceRanges = service.spec?.loadBalancerSourceRanges ?? []
    for entry in service.status?.loadBalancer?.ingress ?? [] {
      if let address = entry.ip.flatMap({ IPAddress($0) })?.unmapped {
        addresses.append(address)
      } else {
        nonIPIngressEntries.append(entry.ip ?? entry.hostname ?? "")
      }
    }
  }
}
