import ErrorText
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import Logging
import MetalLBAPI
import OperatorRendering
import Synchronization

/// Installs the CRDs of frr-k8s. It never deletes them, because a separate frr-k8s installation may use them.
final class FRRK8sCRDInstaller: Sendable {
  private let client: APIClient
  private let logger: Logger
  /// Whether the CRDs have been installed, and the backend that was in use at the time.
  private let installationState = Mutex<(isDone: Bool, backend: BGPBackend?)>((false, nil))

  init(client: APIClient, logger: Logger) {
    self.client = client
    self.logger = logger
  }

  /// Creates missing CRDs and updates outdated ones. Does nothing if the CRDs have already been installed for
  /// `backend`.
  ///
  /// - Parameter backend: The backend in use, or `nil` if there is no MetalLB resource.
  func install(for backend: BGPBackend?) async throws {
    guard !installationState.withLock({ $0.isDone && $0.backend == backend }) else { return }
    for (plural, text) in CustomResourceDefinitions.frrK8s {
      let name = "\(plural).\(frrK8sGroup)"
      do {
        try await installCRD(
          named: name, definition: try JSONValue(yaml: text),
          force: Self.needsBundledSchema(forResource: plural, backend: backend))
      } catch let error as KubernetesError where error.isConflict {
        // Another installation has taken over the CRD.
      } catch let error as KubernetesError where !error.isTransient {
        // A policy engine may reject the CRD with any status code. Log the error and continue, so that the other
        // objects are still installed.
        logger.warning(
          "cannot install frr-k8s CRD",
          metadata: ["object": "\(name)", "error": "\(error.plainText)"])
      }
    }
    installationState.withLock { $0 = (true, backend) }
  }

  /// Returns whether the backend needs the bundled schema for this kind. It does if operator-managed Pods write
  /// objects of this kind.
  private static func needsBundledSchema(forResource plural: String, backend: BGPBackend?) -> Bool {
    switch backend {
    case .frrK8s: true
    case .native, .frr: plural == BGPSessionState.resource.plural
    case .frrK8sExternal, nil: false
    }
  }

  /// - Parameter force: Whether to update the CRD even if the operator did not install it.
  private func installCRD(named name: String, definition: JSONValue, force: Bool) async throws {
    let resource = CustomResourceDefinitions.resource
    do {
      let live = try await client.get(resource, name)
      let versions = ["spec", "versions"]
      guard live[path: versions] != definition[path: versions],
        force || ManagedFields(live).fieldsApplied(by: FieldManager.renderedObjects) != nil
      else { return }
    } catch let error as KubernetesError where error.isNotFound {
      // The CRD is created below.
    }
    _ = try await client.apply(
      definition, resource, fieldManager: FieldManager.renderedObjects, force: force)
    logger.info("installed frr-k8s CRD", metadata: ["object": "\(name)"])
  }
}
