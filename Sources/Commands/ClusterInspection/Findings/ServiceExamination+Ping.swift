import KubernetesAPI
import MetalLBAPI

/// Checks how an announced address responds to ping and to connections to closed ports.
extension ServiceExamination {
  /// Returns nil if there is no readable MetalLB object.
  func pingCheck() -> Check? {
    guard let metalLB = cluster.metalLB else { return nil }
    guard metalLB.spec?.extensions?.hostRules == "Enabled" else {
      return Check(
        .ping, .ok,
        "the address does not reply to ping or to connections to closed ports; to change this, set spec.extensions.hostRules in the MetalLB resource"
      )
    }
    let obstacles = ConfigurationState.hostRulesObstacles(in: cluster.states.items)
    guard obstacles.isEmpty else {
      return Check(
        .ping, .warning, .withoutHostRules,
        "host rules are not active on \(obstacles.joined(separator: "; "))")
    }
    let ranges = service.service.spec?.loadBalancerSourceRanges ?? []
    let clients =
      ranges.isEmpty ? "" : " (only for clients in \(ranges.inWords()); other clients get no reply)"
    return Check(
      .ping, .ok, "the address replies to ping and refuses connections to closed ports\(clients)")
  }
}
