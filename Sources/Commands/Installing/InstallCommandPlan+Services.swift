import ClusterConfiguration
import ClusterModel
import Diagnosis
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import OperatorRendering

/// Finds the Services whose address the controller would replace.
extension InstallCommandPlan {
  private static let suggestedClass = "\(metalLBGroup)/metallb"

  /// Where the addresses of a Service come from, if no pool contains them.
  private enum Origin {
    /// A load balancer that may still run.
    case otherLoadBalancer
    case disabledServiceLB
    case deletedPool
  }

  /// The Services that still have the nodes' addresses from K3s ServiceLB, if there is a pool to replace them from. The
  /// controller would keep these addresses, because it cannot determine that their owner is gone.
  var servicesWithLeftovers: [Service] {
    ranges.isEmpty ? [] : affectedServices[.disabledServiceLB] ?? []
  }

  var serviceChecks: [Finding] {
    func list(_ services: [Service]) -> String {
      services.map { "\($0.namespacedName) (\(lostAddresses(of: $0).joined(separator: ", ")))" }
        .joined(separator: ", ")
    }
    let affected = affectedServices
    var checks: [Finding] = []
    if let services = affected[.otherLoadBalancer] {
      checks.append(
        Finding(
          .failed,
          "these Services would lose the address that another load balancer has assigned: \(list(services))",
          advice: classAdvice + replacementAdvice(for: services)))
    }
    if let services = affected[.disabledServiceLB] {
      checks.append(
        Finding(
          .warning,
          "K3s ServiceLB is disabled, so these Services will get a new address from a pool: \(list(services))"
        ))
    }
    if let services = affected[.deletedPool] {
      checks.append(
        Finding(
          .warning,
          "these Services will lose their address, because its pool no longer exists: \(list(services))"
        ))
    }
    return checks
  }

  /// Returns the merge patch that leaves only addresses from the pools in the status of a Service.
  func statusPatch(for service: Service) -> JSONValue {
    let kept: [JSONValue] = service.ingressIPs.filter(isInPool).map { ["ip": .string($0)] }
    return ["status": ["loadBalancer": ["ingress": .array(kept)]]]
  }

  private var ranges: [AddressRange] { requestedRanges + target.pools.flatMap(\.ranges) }

  private var affectedServices: [Origin: [Service]] {
    let addsPool =
      !request.addresses.isEmpty && !target.pools.contains { $0.name == Self.poolName }
    guard addsPool || target.metalLB == nil || !target.isRunning else { return [:] }
    let className = spec.loadBalancerClass ?? ""
    let services = target.loadBalancers.filter {
      ($0.spec?.loadBalancerClass ?? "") == className && !lostAddresses(of: $0).isEmpty
    }
    let replacesServiceLB =
      target.platformInfo.isK3s && !target.platformInfo.runsBuiltInLoadBalancer && className.isEmpty
    let nodeAddresses = Set(target.nodes.flatMap(\.parsedAddresses).map(\.description))
    return Dictionary(grouping: services) { service -> Origin in
      guard ServiceAnnotations(service.metadata).allocatedFromPool == nil else {
        return .deletedPool
      }
      let isLeftover = replacesServiceLB && nodeAddresses.isSuperset(of: lostAddresses(of: service))
      return isLeftover ? .disabledServiceLB : .otherLoadBalancer
    }
  }

  private func lostAddresses(of service: Service) -> [String] {
    (service.status?.loadBalancer?.ingress ?? []).compactMap { $0.ip ?? $0.hostname }
      .filter { !isInPool($0) }
  }

  private func isInPool(_ text: String) -> Bool {
    guard let address = IPAddress(text) else { return false }
    return ranges.contains { $0.contains(address) }
  }

  /// Returns the advice that moves Services to MetalLB. Empty if their load balancer is known to run.
  private func replacementAdvice(for services: [Service]) -> [Advice] {
    let hasClass = spec.loadBalancerClass?.isEmpty == false
    guard hasClass || !target.platformInfo.runsBuiltInLoadBalancer else { return [] }
    let patches = services.map {
      commands.mergePatch(
        "service \($0.metadata.name) --subresource=status", in: $0.metadata.namespace,
        statusPatch(for: $0))
    }
    return [
      .nextStep(
        "if the other load balancer is gone, add its addresses to --addresses, or remove them as follows and install again",
        command: patches.chained)
    ]
  }

  /// The advice that restricts MetalLB to a load balancer class. Empty if it already has one.
  var classAdvice: [Advice] {
    guard spec.loadBalancerClass?.isEmpty != false else { return [] }
    let description =
      "to keep the other load balancer, let MetalLB handle only the Services with spec.loadBalancerClass: \(Self.suggestedClass)"
    let fields: JSONValue = ["loadBalancerClass": .string(Self.suggestedClass)]
    guard request.metalLB == nil, target.metalLB == nil else {
      return [.nextStep("\(description), by setting that field in the MetalLB resource")]
    }
    let object = MetalLB.resource.object(MetalLB.singletonName, in: nil, spec: fields)
    var arguments: ShellCommand = "install --filename -"
    if let image = request.image { arguments = "\(arguments) --image \(image.description)" }
    for architecture in request.architectures {
      arguments = "\(arguments) --architecture \(architecture.rawValue)"
    }
    for range in request.addresses { arguments = "\(arguments) --addresses \(range)" }
    let install = commands.metallb(arguments)
    return [.nextStep(description, command: "echo \(object.jsonText) | \(install)")]
  }
}
