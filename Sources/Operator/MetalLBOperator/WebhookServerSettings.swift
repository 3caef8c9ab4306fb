import KubernetesAPI
import KubernetesClient
import Logging
import OperatorRendering
import Synchronization

/// Passes the cluster's TLS settings to the webhook server. The server runs even without a MetalLB resource.
///
/// The webhook server reads the settings only at startup. This type therefore deletes Pods that predate the last
/// change, and their Deployment replaces them.
final class WebhookServerSettings: Sendable {
  private let settings: OperatorSettings
  private let owner: OwnerReference?
  private let objects: OwnedObjects
  private let client: APIClient
  /// Whether to restart servers that have outdated settings.
  private let restartsServers: Bool
  private let logger: Logger
  /// The time of the last handled settings change. Pods older than this have already been deleted.
  private let lastHandledChangeTime = Mutex<Timestamp?>(nil)

  /// - Parameter owner: The owner of the settings ConfigMap. The ConfigMap is garbage collected when its owner is
  ///   deleted.
  init(
    settings: OperatorSettings, owner: OwnerReference?, objects: OwnedObjects, client: APIClient,
    restartsServers: Bool,
    logger: Logger
  ) {
    self.settings = settings
    self.owner = owner
    self.objects = objects
    self.client = client
    self.restartsServers = restartsServers
    self.logger = logger
  }

  /// Applies the ConfigMap with the settings, and restarts the servers that predate its last change.
  ///
  /// - Returns: The key of the ConfigMap if another application's object has its name, and otherwise nothing.
  @discardableResult
  func apply() async throws -> [ObjectKey] {
    let rendered = try TLSSettings.configMap(
      settings.environment.tls, namespace: settings.namespace, owner: owner)
    guard try await !objects.hasNameConflict(rendered) else { return [ObjectKey(rendered)] }
    try await objects.apply(rendered)
    guard restartsServers, let live = objects.object(ObjectKey(rendered)),
      let changed = Self.lastChangeTime(of: live), changed != lastHandledChangeTime.withLock({ $0 })
    else { return [] }
    try await deletePods(olderThan: changed)
    lastHandledChangeTime.withLock { $0 = changed }
    return []
  }

  /// Returns the time of the last change, or `nil` if the settings have always been empty. In that case, no server needs a
  /// restart.
  private static func lastChangeTime(of settings: LiveObject) -> Timestamp? {
    let changed = ManagedFields(settings.value).lastApplyTime(by: FieldManager.renderedObjects)
    let isEmpty = (settings.value["data"]?.objectValue ?? [:]).allSatisfy { $0.value == "" }
    guard isEmpty, let changed, let created = settings.metadata.creationTimestamp else {
      return changed
    }
    // The API server sets the apply time just before the creation time, so the apply time can be a second earlier.
    return changed <= created ? nil : changed
  }

  private func deletePods(olderThan change: Timestamp) async throws {
    let pods = try await client.list(
      Pod.self, namespace: settings.namespace,
      options: ListOptions(labelSelector: WebhookServerPods.selector))
    for pod in pods.items where pod.metadata.deletionTimestamp == nil {
      guard let created = pod.metadata.creationTimestamp, created <= change,
        try await client.deleteIfPresent(pod)
      else { continue }
      logger.info(
        "restarted webhook server to apply new TLS settings",
        metadata: ["pod": "\(pod.metadata.name)"])
    }
  }
}
