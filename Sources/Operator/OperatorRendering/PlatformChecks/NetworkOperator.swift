package import KubernetesAPI

/// OpenShift's Cluster Network Operator. Recent versions can deploy frr-k8s on request. The MetalLB operator uses this
/// feature if the backend is `frr-k8s-external` and `DEPLOY_FRRK8S_FROM_CNO` is set.
package enum NetworkOperator {
  /// The kind that reports the network operator's running version.
  package static let clusterOperatorResource = ResourceKind(
    group: "config.openshift.io", version: "v1", kind: "ClusterOperator",
    plural: "clusteroperators", isNamespaced: false)
  package static let clusterOperatorName = "network"
  /// The kind that configures the network operator.
  package static let networkResource = ResourceKind(
    group: "operator.openshift.io", version: "v1", kind: "Network", plural: "networks",
    isNamespaced: false)
  package static let networkName = "cluster"

  /// Returns a user-facing message if the network operator is too old to deploy frr-k8s, or its version is unknown.
  ///
  /// - Parameters:
  ///   - object: The ClusterOperator, or `nil` if it does not exist.
  ///   - minimumVersion: The oldest version that can deploy frr-k8s, or `nil` to accept any version.
  package static func frrK8sProblem(
    of object: JSONValue?, minimumVersion: SemanticVersion?
  ) -> String? {
    guard let minimumVersion else { return nil }
    let versions = object?[path: ["status", "versions"]]?.arrayValue ?? []
    guard let text = versions.first(where: { $0["name"] == "operator" })?["version"]?.stringValue
    else { return "ClusterOperator \(clusterOperatorName) does not report a version" }
    guard let version = SemanticVersion(text) else {
      return "ClusterOperator \(clusterOperatorName) reports an invalid version \"\(text)\""
    }
    guard version < minimumVersion else { return nil }
    return """
      Cluster Network Operator \(version) cannot deploy frr-k8s, which requires version \
      \(minimumVersion) or later; upgrade the cluster, or choose a different spec.bgpBackend
      """
  }

  /// Returns the merge patch that enables FRR in the network operator, or `nil` if FRR is already enabled.
  package static func enableFRRPatch(for network: JSONValue) -> JSONValue? {
    let path = ["spec", "additionalRoutingCapabilities", "providers"]
    let providers = network[path: path]?.arrayValue ?? []
    guard !providers.contains("FRR") else { return nil }
    var patch: JSONValue = [:]
    patch[path: path] = .array(providers + ["FRR"])
    // The patch replaces the whole list, so include the `resourceVersion` to detect concurrent changes.
    if let version = network[path: ["metadata", "resourceVersion"]] {
      patch[path: ["metadata", "resourceVersion"]] = version
    }
    return patch
  }
}
