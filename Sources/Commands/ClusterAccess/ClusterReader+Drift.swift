package import ClusterModel
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering

extension ClusterReader {
  /// Compares the kinds that the user may read. Returns nil if this project's operator was not found.
  package func installationDrift(in cluster: ClusterSnapshot) async throws -> InstallationDrift? {
    guard let name = cluster.components?[.operator]?.objectName else { return nil }
    let namespace = cluster.location.namespace
    let result = try await read(Deployment.resource, in: namespace) {
      let object = try await client.get(Deployment.resource, name, namespace: namespace)
      return try Deployment.resource.decoding(object) {
        try (LiveObject($0), $0.decode(Deployment.self))
      }
    }
    guard let (deployment, decoded) = result.value,
      let expected = try ExpectedInstallation(operator: decoded)
    else { return nil }

    var live: [ResourceKind: [JSONValue]] = [:]
    try await withThrowingTaskGroup(of: (ResourceKind, [JSONValue]?).self) { group in
      for kind in expected.kinds {
        group.addTask { (kind, try await self.objectsToCompare(kind, in: namespace)) }
      }
      for try await (kind, objects) in group { live[kind] = objects }
    }
    return InstallationDrift(
      differences: try expected.differences(
        from: live, spec: cluster.metalLB?.spec, runsFRRK8s: cluster.components?[.frrK8s] != nil),
      otherVersion: deployment.otherVersion,
      isFromManifest: deployment.isOperatorFromManifest)
  }

  private func objectsToCompare(_ kind: ResourceKind, in namespace: String) async throws
    -> [JSONValue]?
  {
    let scope = kind.isNamespaced ? namespace : nil
    let options = ListOptions(representation: kind == InstalledCRD.resource ? .metadata : .json)
    return try await list(kind, in: scope, options: options).value
  }
}
