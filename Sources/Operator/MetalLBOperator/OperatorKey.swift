import KubernetesAPI

/// The keys of the operator's work queue.
enum OperatorKey: Sendable, Hashable, CustomStringConvertible {
  /// The effective MetalLB resource and everything that it installs.
  case installation
  /// All AddressPools and the ConfigMap that is rendered from them.
  case addressPools
  /// A MetalLB resource that is ignored.
  case refusal(NamespacedName)

  var description: String {
    switch self {
    case .installation: "installation"
    case .addressPools: "addressPools"
    case .refusal(let name): "ignored MetalLB \(name)"
    }
  }
}
