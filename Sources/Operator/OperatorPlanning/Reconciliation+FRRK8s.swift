import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

extension Reconciliation {
  /// Creates or updates the CRDs of frr-k8s, once each time that the `frr-k8s` backend is selected.
  ///
  /// Other backends get no CRDs, because Helm rejects the frr-k8s chart if its CRDs already exist. The CRDs are never
  /// deleted, because a separate frr-k8s installation may use them.
  func installFRRK8sCRDs(for backend: BGPBackend) async throws {
    if backend != .frrK8s { history.hasInstalledFRRK8sCRDs = false }
    guard backend == .frrK8s, !history.hasInstalledFRRK8sCRDs else { return }
    for definition in CustomResourceDefinitions.frrK8s {
      let key = ObjectKey(CustomResourceDefinitions.resource, "\(definition.plural).\(frrK8sGroup)")
      do {
        try await installCRD(JSONValue(yaml: definition.text), key: key)
      } catch let error as KubernetesError where !error.isTransient {
        // A policy engine may reject the CRD with any status code. The other objects are still installed.
        skippedWrites[key] = error.description
      }
    }
    history.hasInstalledFRRK8sCRDs = true
  }

  private func installCRD(_ definition: JSONValue, key: ObjectKey) async throws {
    if let live = try await storedObject(key)?.value {
      let versions = ["spec", "versions"]
      guard live[path: versions] != definition[path: versions] else { return }
      let bundled = CRDSchema.all(in: definition)
      let keepsAllFields = CRDSchema.all(in: live).allSatisfy { schema in
        bundled.contains { $0.covers(schema) }
      }
      guard keepsAllFields else {
        skippedWrites[key] = "the installed CRD is newer than the bundled CRD"
        return
      }
    }
    try await write(.installCRD(definition), to: key)
  }

  /// Enables frr-k8s in OpenShift's Cluster Network Operator, on clusters where that operator deploys frr-k8s.
  ///
  /// - Returns: The reason why frr-k8s cannot be enabled yet, if any.
  func enableFRRK8sInNetworkOperator() async throws -> MetalLBConditions.Problem? {
    guard snapshot.cluster.platform == .openshift, environment.usesNetworkOperatorFRRK8s else {
      return nil
    }
    let minimum = environment.minimumNetworkOperatorVersion
    if let text = NetworkOperator.frrK8sProblem(
      of: snapshot.networkOperator, minimumVersion: minimum)
    {
      return .init(reason: .waitingForNetworkOperator, message: text)
    }
    guard let network = snapshot.network else {
      return .init(
        reason: .waitingForNetworkOperator,
        message: """
          cannot enable frr-k8s in the Cluster Network Operator: Network \
          \(NetworkOperator.networkName) (operator.openshift.io) was not found
          """)
    }
    guard let patch = NetworkOperator.enableFRRPatch(for: network) else { return nil }
    try await write(
      .enableFRRK8s(patch: patch),
      to: ObjectKey(NetworkOperator.networkResource, NetworkOperator.networkName))
    return nil
  }
}
