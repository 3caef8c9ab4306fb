package import KubernetesAPI
package import MetalLBAPI
package import OperatorRendering

/// A change that a ``Reconciliation`` makes to one object.
package struct ClusterWrite: Sendable, Hashable {
  package var key: ObjectKey
  package var action: Action

  package enum Action: Sendable, Hashable {
    /// Applies an object with the inventory label.
    case apply(RenderedObject)
    /// Deletes an object with the inventory label.
    case prune(LiveObject)
    /// Deletes any other object, unless it has been replaced.
    case delete(uid: String?, Deletion)
    case installCRD(JSONValue)
    /// Creates the gossip Secret with a Base64-encoded key, or with a random key if `copiedKey` is `nil`.
    case createGossipSecret(owner: OwnerReference, copiedKey: String?)
    /// Replaces the owners of the gossip Secret, or creates the Secret if it has been deleted in the meantime.
    case adoptGossipSecret(owner: OwnerReference)
    case enableFRRK8s(patch: JSONValue)
    /// Changes an annotation, so that the workload's controller creates the missing Pods now. After repeated failures,
    /// the controller would otherwise wait for up to 17 minutes.
    case retryPodCreation(token: String)
    case recordImagePullTimeout(MetalLB, message: String)
  }

  /// The reason for a deletion. The raw value is the log message.
  package enum Deletion: String, Sendable {
    case stalePod = "restarted Pod because its ServiceAccount was recreated"
    case outdatedWebhookServer = "restarted webhook server to apply new TLS settings"
    case unusedFRRConfiguration = "deleted unused speaker FRRConfiguration"
    case previousInstallation = "deleted object left by a previous installation"
  }
}
