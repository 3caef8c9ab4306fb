import ClusterModel
import NodeRules
import KubernetesAPI
import MetalLBAPI

/// Reports whether the address is configured to reply to ping. No ping is sent, because that requires privileges.
extension ServiceChecker {
  /// Checks the ping configuration. Returns nil unless `icmpReplies` is enabled.
  func pingCheck() -> Finding? {
    guard cluster.metalLB?.spec?.extensions?.icmpReplies == .enabled else { return nil }
    guard !exceedsHostRuleLimits else {
      return Finding(
        at: .ping, .warning, .withoutHostRules,
        "the address does not reply to ping, because its Services have more than \(PingPlanner.maximumPortCount) ports or \(PingPlanner.maximumSourceRangeCount) loadBalancerSourceRanges"
      )
    }
    let failures = cluster.hostRulesFailures
    guard failures.isEmpty else {
      return Finding(
        at: .ping, .warning, .withoutHostRules,
        "host rules are not active on \(failures.joined(separator: "; "))")
    }
    var message = "not tested; host rules are enabled, so the address should reply to ping"
    if !sourceRanges.isEmpty { message += " from clients in \(sourceRanges.formattedList())" }
    return Finding(at: .ping, .skipped, message)
  }

  /// Whether the speakers install no rules for an address of the Service. All Services of the address count together.
  private var exceedsHostRuleLimits: Bool {
    let others = service.knownOtherServices.filter { $0.namespacedName != service.name }
    return service.service.ingressIPs.contains { address in
      let holders = [service.service] + others.filter { $0.ingressIPs.contains(address) }
      return PingPlanner.exceedsLimits(
        portCounts: holders.map(\.allPorts.count),
        sourceRangeCounts: holders.map(\.trimmedSourceRanges.count))
    }
  }
}
