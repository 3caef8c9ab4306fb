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
    switch openShift.capability(minimum: minimum) {
    case .tooOld(let text), .unknown(let text):
      return .init(reason: .waitingForNetworkOperator, message: text)
    case .supported: break
    }
    switch openShift.network {
    case .missing:
      return .init(
        reason: .waitingForNetworkOperator,
        message: """
          cannot enable frr-k8s in the Cluster Network Operator: Network \
          \(NetworkOperator.networkName) (operator.openshift.io) was not found
          """)
    case .requested: return nil
    case .notRequested(let patch):
      _ = try await client.patch(
        NetworkOperator.networkResource, NetworkOperator.networkName, .merge(patch),
        options: WriteOptions(fieldManager: FieldManager.objects))
      logger.info("enabled frr-k8s in the Cluster Network Operator")
      return nil
    }
  }
}
