import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import OperatorRendering

/// Finds the Services whose address the controller would replace.
extension InstallPlan {
  private static let suggestedClass = "\(metalLBGroup)/metallb"

  var serviceChecks: [InstallCheck] {
    let addsPool =
      !request.addresses.isEmpty && !target.pools.contains { $0.name == Self.poolName }
    guard addsPool || target.metalLB == nil || !target.isRunning else { return [] }
    let ranges = requestedRanges + target.pools.flatMap(\.ranges)
    var foreign: [String] = []
    var own: [String] = []
    for service in target.loadBalancers
    where service.spec?.loadBalancerClass ?? "" == spec.loadBalancerClass ?? "" {
      let entries = (service.status?.loadBalancer?.ingress ?? []).compactMap {
        $0.ip ?? $0.hostname
      }
      let lost = entries.filter { entry in
        guard let address = IPAddress(entry) else { return true }
        return !ranges.contains { $0.contains(address) }
      }
      guard !lost.isEmpty else { continue }
      let text = "\(service.namespacedName) (\(lost.joined(separator: ", ")))"
      if ServiceAnnotations(service.metadata).allocatedFromPool == nil {
        foreign.append(text)
      } else {
        own.append(text)
      }
    }
    let failure = InstallCheck(
      .failed,
      "these Services would lose the address that another load balancer has assigned: \(foreign.joined(separator: ", "))",
      advice: classAdvice + [
        .nextStep(
          "to move these Services to MetalLB instead, see docs/installation/cli.md#replace-another-load-balancer"
        )
      ])
    let warning = InstallCheck(
      .warning,
      "these Services will lose their address, because its pool no longer exists: \(own.joined(separator: ", "))"
    )
    return (foreign.isEmpty ? [] : [failure]) + (own.isEmpty ? [] : [warning])
  }

  /// The advice that restricts MetalLB to a load balancer class. Empty if it already has one.
  var classAdvice: [Advice] {
    guard spec.loadBalancerClass?.isEmpty != false else { return [] }
    let description =
      "let MetalLB handle only the Services with spec.loadBalancerClass: \(Self.suggestedClass)"
    let fields: JSONValue = ["loadBalancerClass": .string(Self.suggestedClass)]
    guard request.metalLB == nil, target.metalLB == nil else {
      return [.nextStep("\(description), by setting that field in the MetalLB resource")]
    }
    let object: JSONValue = [
      "apiVersion": .string(MetalLB.resource.apiVersion), "kind": "MetalLB",
      "metadata": ["name": .string(MetalLB.singletonName)], "spec": fields,
    ]
    var words = ["install --filename -"]
    if let image = request.image { words.append("--image \(image)") }
    words += request.architectures.map { "--architecture \($0.rawValue)" }
    words += request.addresses.map { "--addresses \($0.quotedForShell)" }
    let install = commands.metallb(words.joined(separator: " "))
    return [.nextStep(description, command: "echo '\(object.jsonText)' | \(install)")]
  }
}
