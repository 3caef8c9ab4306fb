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

  /// Creates the rendered SCC if it is missing, and returns whether RBAC has denied that. Other errors are reported when
  /// all objects are applied.
  func isCreationOfSCCDenied(in rendered: [RenderedObject]) async -> Bool {
    guard snapshot.objects[sccKey] == nil,
      let scc = rendered.first(where: { ObjectKey($0) == sccKey })
    else { return false }
    do {
      try await apply(scc)
      return false
    } catch {
      return error.asKubernetesError?.isRBACDenied == true
    }
  }
}
