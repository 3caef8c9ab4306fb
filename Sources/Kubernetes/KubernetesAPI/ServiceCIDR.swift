/// `networking.k8s.io/v1 ServiceCIDR`, which defines the address ranges for cluster IPs. Requires Kubernetes 1.33.
package struct ServiceCIDR: KubernetesResource {
  package static let resource = ResourceKind(
    group: "networking.k8s.io", version: "v1", kind: "ServiceCIDR", plural: "servicecidrs",
    isNamespaced: false)

  package struct Spec: Codable, Sendable, Hashable {
    /// At most one network per IP family, in CIDR notation.
    package var cidrs: [String]?
  }

  package var metadata: ObjectMeta
  package var spec: Spec?

  package init(metadata: ObjectMeta, cidrs: [String]) {
    self.metadata = metadata
    spec = Spec(cidrs: cidrs)
  }
}
