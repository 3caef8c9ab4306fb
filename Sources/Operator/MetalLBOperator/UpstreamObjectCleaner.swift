import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorRendering
import Synchronization

/// Deletes objects that only a previous installation needs.
///
/// They have no inventory label, so they are looked up by name. The cleanup runs once each time the operator starts. It
/// checks that each object belongs to MetalLB, because users may have objects with the same names.
final class UpstreamObjectCleaner: Sendable {
  private let client: APIClient
  private let platform: Platform
  private let logger: Logger
  private let hasCleanedUp = Mutex(false)
  private let hasRemovedBindings = Mutex(false)

  init(client: APIClient, platform: Platform, logger: Logger) {
    self.client = client
    self.platform = platform
    self.logger = logger
  }

  /// Deletes the objects that only upstream's operator creates.
  func removeObsoleteObjects(namespace: String, keeping kept: Set<ObjectKey>) async throws {
    guard !hasCleanedUp.withLock({ $0 }) else { return }
    for (kind, names) in Self.upstreamObjectNames(on: platform) {
      for name in names {
        let key = ObjectKey(kind, name, namespace: namespace)
        guard !kept.contains(key) else { continue }
        // Upstream's operator sets no owner on its SecurityContextConstraints.
        try await remove(key) { $0.isOwnedByMetalLB || $0.isSpeakerSCC }
      }
    }
    hasCleanedUp.withLock { $0 = true }
  }

  /// Revokes the permissions that a previous installation granted to the controller and the speakers. Call this only
  /// after its Pods have been replaced.
  func removeSupersededBindings(namespace: String) async throws {
    guard !hasRemovedBindings.withLock({ $0 }) else { return }
    let keys =
      SupersededBindings.roleBindings.map {
        ObjectKey(RoleBinding.resource, $0, namespace: namespace)
      }
      + SupersededBindings.clusterRoleBindings.map { ObjectKey(ClusterRoleBinding.resource, $0) }
    for key in keys {
      try await remove(key) { binding in
        let subjects = (try? binding.value["subjects"]?.decode([Subject].self)) ?? []
        let isForComponents = subjects.allSatisfy {
          $0.kind == "ServiceAccount" && ($0.namespace ?? key.name.namespace) == namespace
            && [ComponentName.controller, ComponentName.speaker].contains($0.name)
        }
        guard isForComponents else { return false }
        guard key.resource.isNamespaced else {
          let role = binding.value[path: ["roleRef", "name"]]?.stringValue
          return role?.hasPrefix("metallb-system:") == true
        }
        if binding.isMarkedAsMetalLB
          || subjects.contains(where: { $0.name == ComponentName.speaker })
        {
          return true
        }
        // Another application may share the ServiceAccount `controller`, so check what the role is for.
        let role = try await client.find(Role.self, ComponentName.controller, namespace: namespace)
        return role?.rules?.contains { $0.apiGroups?.contains(metalLBGroup) == true } ?? false
      }
    }
    hasRemovedBindings.withLock { $0 = true }
  }

  private func remove(_ key: ObjectKey, if isLeftover: (LiveObject) async throws -> Bool)
    async throws
  {
    let namespace = key.name.namespace
    do {
      let object = try LiveObject(
        await client.get(key.resource, key.name.name, namespace: namespace))
      guard object.metadata.deletionTimestamp == nil, try await isLeftover(object) else { return }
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
