import HostRules
import KubernetesAPI
import MetalLBAPI

/// Reports whether the address is configured to reply to ping. No ping is sent, because that requires privileges.
extension ServiceChecker {
  /// Checks the ping configuration. Returns nil unless `icmpReplies` is enabled.
  func pingCheck() -> Check? {
    guard cluster.metalLB?.spec?.extensions?.icmpReplies == .enabled else { return nil }
    guard !exceedsHostRuleLimits else {
      return Check(
        .ping, .warning, .withoutHostRules,
        "the address does not reply to ping, because its Services have more than \(HostRules.maximumPortCount) ports or \(HostRules.maximumSourceRangeCount) loadBalancerSourceRanges"
      )
    }
    let failures = ConfigurationState.hostRulesFailures(in: cluster.configurationStates.items)
    guard failures.isEmpty else {
      return Check(
        .ping, .warning, .withoutHostRules,
        "host rules are not active on \(failures.joined(separator: "; "))")
    }
    let clients = sourceRanges.isEmpty ? "" : " from clients in \(sourceRanges.formattedList())"
    return Check(
      .ping, .skipped,
      "not tested; host rules are enabled, so the address should reply to ping\(clients)")
  }

  /// Whether the speakers install no rules for an address of the Service. All Services of the address count together.
  private var exceedsHostRuleLimits: Bool {
    let others = (service.otherServices ?? []).filter { $0.namespacedName != service.name }
    return service.service.ingressIPs.contains { address in
      let specs = ([service.service] + others.filter { $0.ingressIPs.contains(address) }).map(
        \.spec)
      return HostRules.exceedsLimits(
        portCounts: specs.map { $0?.ports?.count ?? 0 },
        sourceRangeCounts: specs.map { $0?.loadBalancerSourceRanges?.count ?? 0 })
    }
  }
}
