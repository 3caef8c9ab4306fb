import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging

/// Creates the Secret for the gossip encryption key if the Secret does not exist. The key is never changed.
///
/// The Secret has two owners: the controller's Deployment and the MetalLB object that owns the Deployment. The Secret
/// therefore survives if the Deployment is replaced. Otherwise, new speakers would get a new key and could not gossip
/// with the running speakers. Deleting the MetalLB object also deletes the Secret.
struct MemberlistSecretReconciler: SingletonReconciler {
  let options: ControllerOptions
  /// The informer for the Secret, or `nil` if no Secret name is configured.
  let informer: Informer<Secret>?
  let client: APIClient
  let logger: Logger
  let trigger: Trigger

  var watches: [Watch<Void>] {
    guard let informer else { return [] }
    // Recreate a deleted Secret immediately, because speakers wait for it at startup.
    return [.changes(of: informer) { $0.new == nil }]
  }

  func waitUntilReady() {
    if informer != nil { trigger.schedule() }
  }

  func reconcile() async throws -> ReconcileResult {
    let name = options.memberlistSecretName
    if let existing = try await client.find(Secret.self, name, namespace: options.namespace) {
      try await addMissingOwners(to: existing)
    } else {
      try await createSecret(named: name)
    }
    return .done
  }

  private func createSecret(named name: String) async throws {
    guard let owners = try await fetchOwnerReferences() else {
      // The Secret was deleted because MetalLB is being uninstalled.
      logger.info(
        "not creating the memberlist Secret because the controller Deployment does not exist")
      return
    }
    var secret = Secret(metadata: ObjectMeta(name: name, namespace: options.namespace))
    secret.metadata.ownerReferences = owners
    // The key is itself Base64 text, and `data` encodes it again.
    secret.data = [GossipSecret.dataKey: encodeBase64(Array(GossipSecret.generateKey().utf8))]
    do {
      _ = try await client.create(secret)
      logger.info("created the memberlist Secret", metadata: ["secret": "\(name)"])
    } catch let error as KubernetesError where error.isAlreadyExists {
      return
    }
  }

  /// Adds the Deployment's owners to a controller-created Secret that lists only the Deployment as its owner. A
  /// user-created Secret is left unchanged.
  private func addMissingOwners(to secret: Secret) async throws {
    let existing = secret.metadata.ownerReferences
    guard
      existing.contains(where: { $0.kind == "Deployment" && $0.name == options.deploymentName }),
      let owners = try await fetchOwnerReferences()
    else { return }
    let missing = owners.filter { owner in
      owner.kind != "Deployment" && !existing.contains { $0.uid == owner.uid }
    }
    guard !missing.isEmpty else { return }
    _ = try await client.patch(
      Secret.resource, secret.metadata.name, namespace: options.namespace,
      .merge([
        "metadata": [
          "resourceVersion": .string(secret.metadata.resourceVersion ?? ""),
          "ownerReferences": try JSONValue(encoding: existing + missing),
        ]
      ]))
  }

  /// Returns references to the Deployment and its owners. The result is empty if no Deployment is configured, and `nil`
  /// if the Deployment is deleted or terminating.
  private func fetchOwnerReferences() async throws -> [OwnerReference]? {
    guard !options.deploymentName.isEmpty else { return [] }
    guard
      let deployment = try await client.find(
        Deployment.self, options.deploymentName, namespace: options.namespace),
      deployment.metadata.deletionTimestamp == nil
    else { return nil }
    let parents = deployment.metadata.ownerReferences.map {
      OwnerReference(apiVersion: $0.apiVersion, kind: $0.kind, name: $0.name, uid: $0.uid)
    }
    return [deployment.ownerReference(controller: false, blockOwnerDeletion: false)] + parents
  }
}
