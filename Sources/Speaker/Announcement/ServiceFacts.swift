package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The properties of a Service that affect announcement decisions, extracted from the object once.
package struct ServiceFacts: Sendable, Hashable {
  package var key: NamespacedName
  package var labels: [String: String]
  package var isLoadBalancer: Bool
  package var loadBalancerClass: String?
  /// The addresses in `status.loadBalancer.ingress`, in its order.
  package var addresses: [IPAddress]
  /// The hostnames or invalid strings of the ingress entries that have no valid address.
  package var entriesWithoutAddress: [String]
  /// Whether `externalTrafficPolicy` is `Local`, so that only nodes with a local endpoint receive traffic.
  package var isLocal: Bool
  /// Whether a sharing annotation is present, whatever its value.
  package var hasSharingAnnotation: Bool
  /// Whether the Service requests several addresses per family, which are placed on different nodes.
  package var hasSeveralAddresses = false

  package init(
    key: NamespacedName, labels: [String: String] = [:], isLoadBalancer: Bool = true,
    loadBalancerClass: String? = nil, addresses: [IPAddress] = [],
    entriesWithoutAddress: [String] = [], isLocal: Bool = false, hasSharingAnnotation: Bool = false
  ) {
    self.key = key
    self.labels = labels
    self.isLoadBalancer = isLoadBalancer
    self.loadBalancerClass = loadBalancerClass
    self.addresses = addresses
    self.entriesWithoutAddress = entriesWithoutAddress
    self.isLocal = isLocal
    self.hasSharingAnnotation = hasSharingAnnotation
  }

  package init(_ service: Service) {
    key = service.namespacedName
    labels = service.metadata.labels
    isLoadBalancer = service.spec?.type == "LoadBalancer"
    loadBalancerClass = service.spec?.loadBalancerClass
    isLocal = service.spec?.externalTrafficPolicy == "Local"
    let annotations = ServiceAnnotations(service.metadata)
    hasSharingAnnotation = annotations.hasSharingKey
    hasSeveralAddresses = !hasSharingAnnotation && annotations.count ?? 1 > 1
    addresses = []
    entriesWithoutAddress = []
    for entry in service.status?.loadBalancer?.ingress ?? [] {
      if let address = entry.ip.flatMap({ IPAddress($0) })?.unmapped {
        addresses.append(address)
      } else {
        entriesWithoutAddress.append(entry.ip ?? entry.hostname ?? "")
      }
    }
  }
}
