import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import Logging

/// The Secret with the key that encrypts the speakers' gossip. It is created if missing, and the key is never changed.
///
/// It is owned by both the controller's Deployment and the Deployment's owner, the MetalLB object. It therefore
/// survives replacement of the Deployment, which matters because a new key would partition new speakers from those with
/// the old key. Deleting the MetalLB object also deletes the Secret.
struct MemberlistSecret: Sendable {
  /// The data key that speakers mount as a file.
  static let dataKey = "secretkey"
  private static let byteCount = 16

  var options: ControllerOptions
  var client: APIClient
  var logger: Logger

  /// Creates the Secret if a name is configured and the Secret is missing.
  func ensure() async throws {
    let name = options.memberlistSecretName
    guard !name.isEmpty else { return }
    if let present = try await client.find(Secret.self, name, namespace: options.namespace) {
      try await complete(present)
    } else {
      try await create(name)
    }
  }

  private func create(_ name: String) async throws {
    guard let owners = try await owners() else {
      // The Secret was deleted because MetalLB is being uninstalled.
      logger.info(
        "not creating the memberlist Secret because the controller Deployment does not exist")
      return
    }
    var secret = Secret(metadata: ObjectMeta(name: name, namespace: options.namespace))
    secret.metadata.ownerReferences = owners
    // The key is itself Base64 text, and `data` encodes it again.
    secret.data = [Self.dataKey: Data(Self.newKey().utf8).base64EncodedString()]
    do {
      _ = try await client.create(secret)
      logger.info("created the memberlist Secret", metadata: ["secret": "\(name)"])
    } catch let error as KubernetesError where error.isAlreadyExists {
      return
    }
  }

  /// Adds missing owners to a Secret that a controller created with only the Deployment as its owner. A user-created
  /// Secret is left unchanged.
  private func complete(_ secret: Secret) async throws {
    let present = secret.metadata.ownerReferences
    guard present.contains(where: { $0.kind == "Deployment" && $0.name == options.deploymentName }),
      let owners = try await owners()
    else { return }
    let missing = owners.filter { owner in
      owner.kind != "Deployment" && !present.contains { $0.uid == owner.uid }
    }
    guard !missing.isEmpty else { return }
    let references = try (present + missing).map { try JSONValue(encoding: $0) }
    _ = try await client.patch(
      Secret.resource, secret.metadata.name, namespace: options.namespace,
      .merge([
        "metadata": [
          "resourceVersion": .string(secret.metadata.resourceVersion ?? ""),
          "ownerReferences": .array(references),
        ]
      ]))
  }

  /// Returns references to the Deployment and its owners. The result is empty if no Deployment is configured, and `nil`
  /// if the Deployment is deleted or terminating.
  private func owners() async throws -> [OwnerReference]? {
    guard !options.deploymentName.isEmpty else { return [] }
    guard
      let deployment = try await client.find(
        Deployment.self, options.deploymentName, namespace: options.namespace),
      deployment.metadata.deletionTimestamp == nil
    else { return nil }
    let above = deployment.metadata.ownerReferences.map {
      OwnerReference(apiVersion: $0.apiVersion, kind: $0.kind, name: $0.name, uid: $0.uid)
    }
    return [deployment.ownerReference(controller: false, blockOwnerDeletion: false)] + above
  }

  /// 16 random bytes in standard base64 without padding: 22 characters.
  static func newKey() -> String {
    var generator = SystemRandomNumberGenerator()
    let bytes = (0..<byteCount).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
    return String(Data(bytes).base64EncodedString().prefix { $0 != "=" })
  }
}
