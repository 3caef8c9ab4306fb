import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import OperatorRendering
import Synchronization

/// Deletes objects that only upstream's operator creates.
///
/// They have no inventory label, so they are looked up by name. The cleanup runs once each time the operator starts. It
/// deletes only objects that a MetalLB resource owns, because users may have objects with the same names.
final class UpstreamObjectCleaner: Sendable {
  private let client: APIClient
  private let platform: Platform
  private let logger: Logger
  private let hasCleanedUp = Mutex(false)

  init(client: APIClient, platform: Platform, logger: Logger) {
    self.client = client
    self.platform = platform
    self.logger = logger
  }

  func removeObsoleteObjects(namespace: String, keeping kept: Set<ObjectKey>) async throws {
    guard !hasCleanedUp.withLock({ $0 }) else { return }
    for (kind, names) in Self.upstreamObjectNames(on: platform) {
      for name in names {
        let key = ObjectKey(kind, name, namespace: namespace)
        if !kept.contains(key) { try await remove(key) }
      }
    }
    hasCleanedUp.withLock { $0 = true }
  }

  private func remove(_ key: ObjectKey) async throws {
    let namespace = key.name.namespace
    do {
      let object = try LiveObject(
        await client.get(key.resource, key.name.name, namespace: namespace))
      // Upstream's operator sets no owner on its SecurityContextConstraints. Deleting the object is still safe, because
      // nothing else uses this name.
      let isManaged =
        object.isOwnedByMetalLB || key.resource == SecurityContextConstraints.resource
      guard isManaged, object.metadata.deletionTimestamp == nil else { return }
      try await client.delete(
        key.resource, key.name.name, namespace: namespace,
        options: DeleteOptions(propagation: .background, uid: object.metadata.uid))
      logger.info("deleted object left by a previous operator", metadata: ["object": "\(key)"])
    } catch let error as KubernetesError where error.isNotFound || error.isConflict {
      return
    } catch let error as KubernetesError where error.isForbidden {
      logger.warning(
        "cannot clean up object left by a previous operator: missing RBAC permissions",
        metadata: ["object": "\(key)", "error": "\(error.plainText)"])
    }
  }

  private static func upstreamObjectNames(on platform: Platform) -> [(ResourceKind, [String])] {
    var names: [(ResourceKind, [String])] = [
      // Delete the webhook configuration first. If it outlived the webhook server, the API server would reject every
      // FRRConfiguration.
      (FRRK8sWebhook.resource, [ObjectName.frrK8sWebhookConfiguration]),
      (Monitors.serviceMonitor, ["controller-monitor", "speaker-monitor", "frr-k8s-monitor"]),
      (Monitors.podMonitor, ["controller", "speaker"]),
      (Deployment.resource, ["statuscleaner"]),
      (DaemonSet.resource, ["frr-k8s"]),
      (
        Service.resource,
        [
          "controller-monitor-service", "speaker-monitor-service", "frr-k8s-webhook-service",
          "frr-k8s-monitor-service",
        ]
      ),
      (ConfigMap.resource, ["frr-startup"]),
      (Secret.resource, ["metrics-token", "frr-k8s-webhook-server-cert"]),
      (ServiceAccount.resource, ["metrics-reader"]),
      (NetworkPolicy.resource, ["controller"]),
    ]
    if platform == .openshift {
      let constraints = ObjectName.speakerSecurityContextConstraints
      names.append((SecurityContextConstraints.resource, [constraints]))
    }
    return names
  }
}
