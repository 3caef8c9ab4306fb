import KubernetesAPI
import OperatorRendering

/// Determines whether the operator manages the speakers' SCC on OpenShift, which the manifest for Kubernetes does not permit.
///
/// An existing SCC remains in use if the operator loses its permissions, so that the speakers do not restart.
extension Reconciliation {
  var sccKey: ObjectKey {
    snapshot.key(SecurityContextConstraints.resource, ObjectName.speakerSecurityContextConstraints)
  }

  func mayReadSCC() async throws -> Bool {
    guard snapshot.objects[sccKey] == nil else { return true }
    do {
      _ = try await storedObject(sccKey)
      return true
    } catch let error as KubernetesError where error.isRBACDenied {
      return false
    }
  }

  /// Creates the rendered SCC if it is missing. Other errors than a denial are reported when all objects are applied.
  /// - Returns: `false` if RBAC has denied the creation.
  func createSCC(from rendered: [RenderedObject]) async -> Bool {
    guard snapshot.objects[sccKey] == nil,
      let scc = rendered.first(where: { ObjectKey($0) == sccKey })
    else { return true }
    do {
      try await apply(scc)
      return true
    } catch {
      return error.asKubernetesError?.isRBACDenied != true
    }
  }
}
