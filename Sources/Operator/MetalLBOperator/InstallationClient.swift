import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorPlanning
import OperatorRendering

/// Sends the requests of a `Reconciliation` to the API server.
struct InstallationClient: InstallationCluster, Sendable {
  let client: APIClient
  let objects: OwnedObjects
  let environment: OperatorEnvironment
  let recorder: EventRecorder
  let logger: Logger

  func object(_ key: ObjectKey) async throws -> LiveObject? {
    try await client.find(key.resource, key.name.name, namespace: key.name.namespace).map(
      LiveObject.init)
  }

  func pods(matching selector: String) async throws -> [Pod] {
    try await client.list(
      Pod.self, namespace: environment.namespace, options: ListOptions(labelSelector: selector)
    ).items
  }

  func node(_ name: String) async throws -> Node? {
    // The operator has permission to list Nodes, but not to get them.
    try await client.list(Node.self, options: ListOptions(fieldSelector: "metadata.name=\(name)"))
      .items.first
  }

  func nodeLabels() async throws -> [[String: String]] {
    var labels: [[String: String]] = []
    // Use a short timeout, because the workloads wait for the result.
    try await client.withTimeout(.seconds(3)).forEach(
      Node.resource, options: ListOptions(limit: 100, representation: .metadata)
    ) { labels.append(try $0.value()["metadata"]?.decode(ObjectMeta.self).labels ?? [:]) }
    return labels
  }

  func daemonSets() async throws -> [DaemonSet] {
    try await client.list(DaemonSet.self, namespace: environment.namespace).items
  }

  func resourceQuotas() async throws -> [JSONValue] {
    let kind = ResourceKind(
      group: "", version: "v1", kind: "ResourceQuota", plural: "resourcequotas")
    return try await client.list(kind, namespace: environment.namespace).items
  }

  func frrConfigurations(in namespace: String) async throws -> [FRRConfiguration] {
    try await client.unlessAbsent(FRRConfiguration.resource) {
      try await client.listSeparately(FRRConfiguration.self, namespace: namespace).objects
    } ?? []
  }

  func clusterOwner() async throws -> OwnerReference? {
    var reader = ClusterInfo.Reader(client: client, environment: environment)
    return try await reader.clusterOwner()
  }

  func admit(pod: JSONValue) async throws {
    _ = try await client.create(pod, Pod.resource, options: WriteOptions(dryRun: true))
  }

  func admit(_ object: RenderedObject) async throws {
    _ = try await client.patch(
      object.resource, object.name.name, namespace: object.name.namespace,
      .apply(AppliedAnnotations.annotated(object), force: true),
      options: WriteOptions(fieldManager: FieldManager.renderedObjects, dryRun: true))
  }

  func perform(_ write: ClusterWrite, updating snapshot: inout ReconcileSnapshot) async throws {
    try await perform(write.action, on: write.key)
    snapshot.lastApplied = objects.lastApplied
    snapshot.writeConflicts = objects.conflicts
    try snapshot.setObject(objects.object(write.key), for: write.key)
  }

  private func perform(_ action: ClusterWrite.Action, on key: ObjectKey) async throws {
    switch action {
    case .apply(let object): try await objects.apply(object)
    case .prune(let object): try await objects.delete(object, key)
    case .delete(let uid, let reason): try await delete(key, uid: uid, reason: reason)
    case .installCRD(let definition):
      _ = try await client.apply(
        definition, key.resource, fieldManager: FieldManager.renderedObjects, force: true)
      logger.info("installed frr-k8s CRD", metadata: ["object": "\(key.name)"])
    case .createGossipSecret(let owner, let copiedKey):
      try await createGossipSecret(key.name, owner: owner, copiedKey: copiedKey)
    case .adoptGossipSecret(let owner):
      do {
        _ = try await client.patch(
          key.resource, key.name.name, namespace: key.name.namespace,
          .merge(["metadata": ["ownerReferences": JSONValue(encoding: [owner])]]))
      } catch let error as KubernetesError where error.isNotFound {
        try await createGossipSecret(key.name, owner: owner, copiedKey: nil)
      }
    case .enableFRRK8s(let patch):
      _ = try await client.patch(
        key.resource, key.name.name, .merge(patch),
        options: WriteOptions(fieldManager: FieldManager.renderedObjects))
      logger.info("enabled frr-k8s in the Cluster Network Operator")
    case .retryPodCreation(let token):
      _ = try await client.patch(
        key.resource, key.name.name, namespace: key.name.namespace,
        .merge(["metadata": ["annotations": .strings([PodDiagnosis.retryAnnotation: token])]]),
        options: WriteOptions(fieldManager: FieldManager.status))
    case .recordImagePullTimeout(let metalLB, let message):
      recorder.record(
        .warning, reason: EventReason.imagePullTimedOut.rawValue, message, on: metalLB)
    }
  }

  private func delete(_ key: ObjectKey, uid: String?, reason: ClusterWrite.Deletion)
    async throws
  {
    do {
      try await client.delete(
        key.resource, key.name.name, namespace: key.name.namespace,
        options: DeleteOptions(propagation: .background, uid: uid))
      logger.info("\(reason.rawValue)", metadata: ["object": "\(key)"])
    } catch let error as KubernetesError where error.isNotFound || error.isConflict {
      // The object is already gone or has been replaced.
    }
  }

  private func createGossipSecret(_ name: NamespacedName, owner: OwnerReference, copiedKey: String?)
    async throws
  {
    let metadata = ObjectMeta(name: name.name, namespace: name.namespace, ownerReferences: [owner])
    // The key is itself Base64 text, and `data` encodes it again.
    let key = copiedKey ?? encodeBase64(Array(GossipSecret.generateKey().utf8))
    do {
      _ = try await client.create(Secret(metadata: metadata, data: [GossipSecret.dataKey: key]))
      logger.info(
        copiedKey == nil
          ? "generated the gossip key" : "copied the gossip key of the existing speakers",
        metadata: ["secret": "\(name)"])
    } catch let error as KubernetesError where error.isAlreadyExists {
      // A running controller has created the Secret in the meantime.
    }
  }
}
