import OperatorRendering

/// The administrator's settings: the operator's environment and, on OpenShift, the cluster-wide TLS settings.
struct OperatorSettings: Sendable {
  private let initialEnvironment: OperatorEnvironment
  private let openShift: OpenShiftSettings?

  /// - Parameter openShift: `nil` on Kubernetes.
  init(_ environment: OperatorEnvironment, openShift: OpenShiftSettings?) {
    initialEnvironment = environment
    self.openShift = openShift
  }

  var namespace: String { initialEnvironment.namespace }

  /// The environment, updated with any settings that have changed since the operator started.
  var environment: OperatorEnvironment {
    var current = initialEnvironment
    if let tls = openShift?.tls { current.tls = tls }
    return current
  }
}
