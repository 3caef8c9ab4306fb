import KubernetesAPI

/// The subjects of reconciliation.
enum OperatorKey: Sendable, Hashable, CustomStringConvertible {
  /// The MetalLB object that is in force, and everything that it installs.
  case installation
  /// All AddressPools, and the ConfigMap from them.
  case addressPools
  /// A MetalLB object without an effect.
  case refusal(NamespacedName)

  var description: String {
    switch self {
    case .installation: "installation"
    case .addressPools: "addressPools"
    case .refusal(let name): "ignored MetalLB \(name)"
    }
  }
}
