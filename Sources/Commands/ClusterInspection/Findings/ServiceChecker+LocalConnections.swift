import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses

/// Evaluates the connections from the machine that runs the command.
///
/// A failed connection does not prove that the Service is broken, because this machine may not be on the clients'
/// network. Such a failure only makes the result inconclusive.
extension ServiceChecker {
  /// Returns one check for each address.
  ///
  /// - Parameter earlier: The results of the preceding checks. They help identify why a connection failed.
  func localConnectionChecks(after earlier: [Check]) -> [Check] {
    addressChecker.addresses.compactMap { address in
      let attempts = probeReport.connectionAttempts.filter { $0.address == address }
      guard !attempts.isEmpty else { return nil }
      let failures = attempts.filter { !$0.isOpen }
      guard let failure = failures.first else { return successfulConnectionCheck(for: attempts) }
      let text = failures.map { "port \($0.port): \($0.outcome.text)" }.joined(separator: "; ")
      // An earlier check has already found the cause.
      guard !earlier.contains(where: { $0.state == .failed || $0.isInconclusive }) else {
        return Check(.localConnection, .unknown, .unreachableFromLocalHost, text)
      }
      let cause = likelyCause(
        of: failure, hasOpenPort: failures.count < attempts.count, earlierChecks: earlier)
      return Check(
        .localConnection, .warning, cause.reason, text, advice: cause.advice,
        headline: "this machine cannot connect; \(cause.text)")
    }
  }

  private func successfulConnectionCheck(for attempts: [ProbeReport.ConnectionAttempt]) -> Check {
    let ports = attempts.map { "port \($0.port) \($0.outcome.text)" }.joined(separator: ", ")
    guard let source = attempts.first?.source, cluster.isInsideCluster(source) else {
      return Check(.localConnection, .ok, "connected to \(ports)")
    }
    return Check(
      .localConnection, .unknown, .insideCluster,
      "connected to \(ports), but connections from a node or Pod do not use the announcement")
  }

  /// - Parameter hasOpenPort: Whether another port of the same address accepted a connection.
  private func likelyCause(
    of attempt: ProbeReport.ConnectionAttempt, hasOpenPort: Bool, earlierChecks earlier: [Check]
  ) -> (reason: FindingReason, text: String, advice: [Advice]) {
    let (target, port) = (attempt.address, attempt.port)
    let isConfirmed = earlier.contains { $0.step == .connection && $0.state == .ok }
    let podAdvice =
      self.targetPort(for: port).advice + networkPolicyAdvice + [testPodsAdvice(port: port)]
    let firewall = Advice.nextStep(
      "check the routes and firewalls between this machine and the nodes")
    guard !hasOpenPort else {
      return (
        .unreachableFromLocalHost, "only some ports respond",
        isConfirmed ? networkPolicyAdvice + [firewall] : podAdvice
      )
    }
    let changePool = addressChecker.pool.map { [commands.replaceAddressesAdvice(for: $0)] } ?? []
    if cluster.isExampleRange(AddressRange(CIDRBlock(target))) {
      return (.documentationAddress, "\(target) is reserved for documentation", changePool)
    }
    let isOnLink = attempt.source?.probablySharesSubnet(with: target) ?? false
    let ranges = sourceRanges.compactMap { CIDRBlock($0) }
    if let source = attempt.source, !ranges.isEmpty,
      !ranges.contains(where: { $0.contains(source) })
    {
      let edit = commands.edit(service: service.name)
      return (
        .outsideSourceRanges,
        "its address \(source) is outside loadBalancerSourceRanges (\(sourceRanges.formattedList()))",
        [.nextStep("test from an allowed client, or extend the ranges", command: edit)]
      )
    }
    if addressesOutsideSubnets(of: cluster.owners(of: service)).contains(target),
      !earlier.contains(where: \.isPeerCheck)
    {
      return (
        .outsideSubnet, "\(target) is outside the subnets of the announcing node",
        changePool + [.nextStep("alternatively, route the pool to the nodes' network segment")]
      )
    }
    if attempt.outcome == .refused, !isConfirmed {
      return (
        .connectionRefused, "the Pods may not be listening\(declaredPortsHint(for: port))",
        podAdvice
      )
    }
    if earlier.contains(where: \.isPeerCheck), !earlier.contains(where: { $0.step == .owner }) {
      guard !isOnLink else {
        return (
          .notAdvertised,
          "it appears to be on the subnet of \(target), where clients use ARP or NDP instead of routes",
          [.nextStep("use a pool outside the clients' subnet, or add an L2Advertisement")]
        )
      }
      let text =
        attempt.source == nil
        ? "it has no route to \(target): either it is outside the clients' network, or the router has not accepted the route"
        : "the router may not have accepted the route to \(target)"
      return (
        .routeNotAccepted, text,
        [
          .nextStep(
            "check the router's import policy; for example, FRR rejects all eBGP routes until a policy is configured"
          )
        ] + (attempt.source == nil ? [] : podAdvice)
      )
    }
    guard attempt.source != nil else {
      return (
        .unreachableFromLocalHost, "it has no route to \(target)",
        [.nextStep("run this command on a machine that has a route to \(target)")]
      )
    }
    guard isConfirmed else {
      return (
        .unreachableFromLocalHost, "a firewall or the Pods may drop the traffic",
        podAdvice + [firewall]
      )
    }
    let flush = Advice.nextStep(
      "flush a possibly stale ARP or NDP entry on this machine",
      command: "ip neigh flush to \(target)")
    return (
      .unreachableFromLocalHost,
      "the nodes can connect, so the cause is probably on the path to this machine",
      (isOnLink ? [flush] : []) + networkPolicyAdvice + [firewall]
    )
  }
}

extension ProbeReport.ConnectionAttempt.Outcome {
  fileprivate var text: String {
    switch self {
    case .open(let time): "in \(time.latencyText)"
    case .refused: "connection refused"
    case .timedOut: "connection timed out"
    case .unreachable(let reason): reason
    }
  }
}

extension CommandBuilder {
  func replaceAddressesAdvice(for pool: ConfiguredPool) -> Advice {
    .nextStep(
      "replace the addresses of pool \(pool.name) with unused addresses on your network",
      command: edit(pool.source.reference))
  }
}
