package import NetworkAddresses

/// The rules that one feature should have in the kernel.
package enum RuleSet: Sendable, Hashable {
  case bypass(Bypass, masqueradeMark: UInt32)
  case handover(HandoverRules)
  /// Kernels before 5.9 cannot reject packets before routing. Their table only replies to ping, and only for Services
  /// that do not restrict their clients.
  case ping([IPAddress: Set<PingElement>], rejectsClosedPorts: Bool)
  case returnPaths(ReturnPathRules)

  /// The interval at which unchanged rules are checked, repaired and renewed, or nil if there is nothing to maintain.
  package var refreshInterval: Duration? {
    switch self {
    case .bypass(let bypass, _): bypass.isEmpty ? nil : .seconds(2)
    // Each check of the paths also refreshes the rules, so that an idle node wakes up only once.
    case .handover: PathVerifier.intervals.upperBound + .seconds(5)
    case .ping: .seconds(1)
    case .returnPaths(let rules): rules.requests.isEmpty ? nil : ReturnPathPlanner.interval
    }
  }
}

/// The conntrack entries to delete, so that the next packet of each flow meets the current rules. Only entries without a
/// reply and translated UDP flows are ever deleted.
package enum FlowSelection: Sendable, Hashable {
  /// The flows that lead from these frontends to these Pods.
  case translated(Set<Bypass.Route>)
  /// The flows to these ports and addresses that nothing has translated.
  case untranslated([IPAddress: Set<PingElement>])
}
