package import KubernetesAPI

/// A webhook Service for MetalLB's objects that has no ready Pod, or that the API server cannot reach.
package struct UnavailableWebhook: Sendable, Hashable {
  package var service: NamespacedName
  /// The kinds that cannot be modified while the webhook is down, as sorted plural names.
  package var rejectedKinds: [String] = []
  /// The kinds that need the webhook for conversion. Their older API versions cannot be read or written.
  package var unconvertibleKinds: [String] = []
  /// Whether the Service has ready Pods, but a dry run showed that the API server cannot call them.
  package var isUnreachable = false
  /// The nodes of the ready Pods that the API server cannot call, sorted by name.
  package var nodes: [String] = []
  /// The name of the Deployment that should run the webhook's Pods, or nil if none was found.
  package var deployment: String?
  /// The Deployment's desired number of replicas.
  package var replicas: Int?

  package init(service: NamespacedName) {
    self.service = service
  }

}
