import ErrorText
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import Logging
import MetalLBAPI
import OperatorRendering
import Synchronization

/// Installs the CRDs of frr-k8s if the operator deploys frr-k8s.
///
/// Other backends get no CRDs, because Helm rejects the frr-k8s chart if its CRDs already exist. The CRDs are never
/// deleted, because a separate frr-k8s installation may use them.
final class FRRK8sCRDInstaller: Sendable {
  private let client: APIClient
  private let logger: Logger
  /// Whether the CRDs have been installed since the `frr-k8s` backend was selected.
  private let isInstalled = Mutex(false)

  init(client: APIClient, logger: Logger) {
    self.client = client
    self.logger = logger
  }

  /// Creates missing CRDs and updates outdated ones, once each time that the `frr-k8s` backend is selected.
  ///
  /// - Parameter backend: The backend in use, or `nil` if there is no MetalLB resource.
  func install(for backend: BGPBackend?) async throws {
    guard backend == .frrK8s else { return isInstalled.withLock { $0 = false } }
    guard !isInstalled.withLock({ $0 }) else { return }
    for (plural, text) in CustomResourceDefinitions.frrK8s {
      let name = "\(plural).\(frrK8sGroup)"
      do {
        try await installCRD(named: name, definition: try JSONValue(yaml: text))
      } catch let error as KubernetesError where !error.isTransient {
        // A policy engine may reject the CRD with any status code. Log the error and continue, so that the other
        // objects are still installed.
        logger.warning(
          "cannot install frr-k8s CRD",
          metadata: ["object": "\(name)", "error": "\(error.plainText)"])
      }
    }
    isInstalled.withLock { $0 = true }
  }

  private func installCRD(named name: String, definition: JSONValue) async throws {
    let resource = CustomResourceDefinitions.resource
    do {
      let live = try await client.get(resource, name)
      let versions = ["spec", "versions"]
      guard live[path: versions] != definition[path: versions] else { return }
      let bundled = CRDSchema.all(in: definition)
      let keepsAllFields = CRDSchema.all(in: live).allSatisfy { schema in
        bundled.contains { $0.covers(schema) }
      }
      guard keepsAllFields else {
        logger.info(
          "keeping frr-k8s CRD that is newer than the bundled CRD", metadata: ["object": "\(name)"])
        return
      }
    } catch let error as KubernetesError where error.isNotFound {
      // The CRD is created below.
    }
    _ = try await client.apply(
      definition, resource, fieldManager: FieldManager.renderedObjects, force: true)
    logger.info("installed frr-k8s CRD", metadata: ["object": "\(name)"])
  }
}
