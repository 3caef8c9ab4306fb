import KubernetesAPI
import KubernetesClient
import Logging
import OperatorRendering
import MetalLBAPI

/// Enables frr-k8s in OpenShift's Cluster Network Operator, on clusters where that operator deploys frr-k8s.
struct NetworkOperatorClient: Sendable {
  let openShift: OpenShiftSettings
  let client: APIClient
  let logger: Logger

  /// Enables frr-k8s if the network operator's version is at least `minimum`.
  ///
  /// - Returns: The reason why frr-k8s cannot be enabled yet, or `nil` if it is enabled.
  func enableFRRK8s(minimum: SemanticVersion?) async throws -> MetalLBConditions.Problem? {
    switch NetworkOperator.frrK8sSupport(of: openShift.networkOperator, minimumVersion: minimum) {
    case .tooOld(let text), .unknown(let text):
      return .init(reason: .waitingForNetworkOperator, message: text)
    case .supported: break
    }
    guard let network = openShift.network else {
      return .init(
        reason: .waitingForNetworkOperator,
        message: """
          cannot enable frr-k8s in the Cluster Network Operator: Network \
          \(NetworkOperator.networkName) (operator.openshift.io) was not found
          """)
    }
    guard let patch = NetworkOperator.enableFRRPatch(for: network) else { return nil }
    _ = try await client.patch(
      NetworkOperator.networkResource, NetworkOperator.networkName, .merge(patch),
      options: WriteOptions(fieldManager: FieldManager.renderedObjects))
    logger.info("enabled frr-k8s in the Cluster Network Operator")
    return nil
  }
}
