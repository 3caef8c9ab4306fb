import KubernetesAPI
import KubernetesClient
import Logging
import OperatorRendering
import MetalLBAPI

/// Asks OpenShift's Cluster Network Operator to run frr-k8s, when that operator is responsible for it.
struct NetworkOperatorClient: Sendable {
  let openShift: OpenShiftSettings
  let client: APIClient
  let logger: Logger

  /// - Returns: The reason to keep waiting, or nil if frr-k8s has been requested.
  func requestFRRK8s(minimum: SemanticVersion?) async throws -> MetalLBConditions.Problem? {
    switch NetworkOperator.capability(openShift.networkOperator, minimum: minimum) {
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
      options: WriteOptions(fieldManager: FieldManager.objects))
    logger.info("enabled frr-k8s in the Cluster Network Operator")
    return nil
  }
}
