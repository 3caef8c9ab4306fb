import OperatorRendering

/// The administrator's settings: the operator's environment and, on OpenShift, the cluster-wide TLS settings.
struct OperatorSettings: Sendable {
  let initialEnvironment: OperatorEnvironment
  /// The cluster-wide settings, or `nil` if the platform is not OpenShift.
  let openShift: OpenShiftSettings?

  var namespace: String { initialEnvironment.namespace }

  /// The environment, updated with any settings that have changed since the operator started.
  var environment: OperatorEnvironment {
    var current = initialEnvironment
    if let tls = openShift?.tls { current.tls = tls }
    return current
  }
}
