import KubernetesAPI
import KubernetesClient
import OperatorRendering
import Synchronization

/// The owner of the cluster-scoped objects that the operator creates.
///
/// If the owner is a webhook configuration, a user can recreate it while the operator runs. The garbage
/// collector then deletes every object that still refers to the previous UID.
final class ClusterOwner: Sendable {
  private let client: APIClient
  private let environment: OperatorEnvironment
  private let current: Mutex<OwnerReference?>

  init(_ reference: OwnerReference?, client: APIClient, environment: OperatorEnvironment) {
    current = Mutex(reference)
    self.client = client
    self.environment = environment
  }

  var reference: OwnerReference? { current.withLock { $0 } }

  /// Reads the owner from the API server again. Does nothing if the owner is the Namespace, which cannot be recreated
  /// while the operator runs in it.
  func refresh() async throws {
    guard let previous = reference, previous.kind != Namespace.resource.kind else { return }
    let owner = try await ClusterInfo.readClusterOwner(client, environment)
    // An uninstall deletes the webhook configuration first. Do not fall back to the Namespace as the owner: it
    // survives the uninstall, so the owned objects would never be garbage collected.
    if owner?.kind == previous.kind { current.withLock { $0 = owner } }
  }
}
