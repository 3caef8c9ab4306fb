import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Evaluates the connections from the machine that runs the command.
///
/// A failed connection does not prove that the Service is broken, because this machine may not be on the clients'
/// network. Such a failure only makes the result inconclusive.
extension ServiceChecker {
  /// Returns one check for each address.
  ///
  /// - Parameter earlier: The results of the preceding checks. They may already explain a failure.
  func localConnectionChecks(after earlier: [Finding]) -> [Finding] {
    addressChecker.addresses.compactMap { address in
      let attempts = probeReport.connectionAttempts.filter { $0.address == address }
      guard !attempts.isEmpty else { return nil }
      let failures = attempts.filter { !$0.isOpen }
      guard let failure = failures.first else { return successfulConnectionCheck(for: attempts) }
      let text = Self.portList(failures)
      // An earlier check has already found the cause.
      guard !earlier.contains(where: \.affectsResult) else {
        return Finding(at: .localConnection, .unknown, .unreachableFromLocalHost, text)
      }
      guard failure.outcome != .stalled else {
        return Finding(
          at: .localConnection, isReachable("\(address)", port: failure.port) ? .warning : .failed,
          .stalledAfterHandshake, text,
          advice: [
            .nextStep(
              "check for a stateful firewall that sees only the requests; make the replies pass through it too, or relax its state tracking"
            )
          ], headline: "connections from this machine hang after the handshake")
      }
      let cause = cause(of: failure, isRouted: !earlier.contains { $0.step == .owner })
      return Finding(
        at: .localConnection, .warning, cause.reason, text, advice: cause.advice,
        headline: "this machine cannot connect; \(cause.text)")
    }
  }

  /// The successful connections from this machine, unless it is a node or a Pod.
  private var outsideConnections: [ProbeReport.ConnectionAttempt] {
    probeReport.connectionAttempts.filter {
      $0.isOpen && $0.source.map(cluster.isInsideCluster) != true
    }
  }

  /// Returns whether a connection from outside the cluster succeeded. Nil stands for every tested address or port.
  func isReachable(_ address: String? = nil, port: Int? = nil) -> Bool {
    let open = outsideConnections
    let tested = probeReport.connectionAttempts.filter {
      [nil, "\($0.address)"].contains(address) && [nil, $0.port].contains(port)
    }
    return !tested.isEmpty
      && tested.allSatisfy { own in
        open.contains { ($0.address, $0.port) == (own.address, own.port) }
      }
  }

  /// Makes a failed check inconclusive if a client could connect to the address and port that the check is about.
  func weighed(_ check: Finding, _ address: String? = nil, port: Int? = nil) -> Finding {
    guard check.state == .failed, isReachable(address, port: port) else { return check }
    var check = check
    check.state = .warning
    check.headline = check.headline ?? check.message
    return check
  }

  /// Lists the ports that no connection has verified, if others were verified or the Service has no TCP port.
  func unverifiedPortsCheck() -> Finding? {
    let probes = probeReport.responses.values.flatMap(\.connectionProbes).filter {
      $0.outcome == .open
    }
    let verified =
      probes.map { ($0.address, $0.port) } + outsideConnections.map { ("\($0.address)", $0.port) }
    guard probeReport.isEnabled, !verified.isEmpty || service.tcpPorts.isEmpty else { return nil }
    let ports = service.ports.flatMap { port in
      guard port.effectiveProtocol == .tcp else {
        return ["port \(port.text)"]
      }
      return addressChecker.addresses.map(\.description)
        .filter { address in !verified.contains { $0 == (address, port.port) } }
        .map { "port \(port.port) of \($0)" }
    }
    guard !ports.isEmpty else { return nil }
    let text = "connectivity was not verified for \(ports.formattedList(limit: 4))"
    return Finding(at: .connection, .unknown, .notProbed, text)
  }

  /// Lists the outcome of the first attempt for each port.
  private static func portList(_ attempts: [ProbeReport.ConnectionAttempt]) -> String {
    Dictionary(attempts.map { ($0.port, $0) }) { first, _ in first }.sorted { $0.key < $1.key }
      .map { "port \($0)\($1.isOpen ? "" : ":") \($1.outcome.text)" }.joined(separator: ", ")
  }

  private func successfulConnectionCheck(for attempts: [ProbeReport.ConnectionAttempt]) -> Finding {
    let ports = Self.portList(attempts)
    if attempts.allSatisfy(outsideConnections.contains) {
      return Finding(at: .localConnection, .ok, "connected to \(ports)")
    }
    return Finding(
      at: .localConnection, .unknown, .insideCluster,
      "connected to \(ports), but connections from a node or Pod do not use the announcement")
  }

  /// Describes a failed connection for which no node has reported a cause.
  ///
  /// - Parameter isRouted: Whether the Service is announced only through BGP.
  private func cause(
    of attempt: ProbeReport.ConnectionAttempt, isRouted: Bool
  ) -> (reason: FindingReason, text: String, advice: [Advice]) {
    let target = attempt.address
    if cluster.isExampleRange(AddressRange(CIDRBlock(target))), let pool = addressChecker.pool {
      let advice = commands.replaceAddressesAdvice(for: pool)
      return (.documentationAddress, "\(target) is reserved for documentation", [advice])
    }
    let lost: FindingReason
    let path: Advice
    if isRouted {
      lost = .routeNotAccepted
      path = .nextStep(
        "check that the router accepts the route, and that the pool is outside this machine's subnet; FRR, for example, rejects all eBGP routes until a policy is configured"
      )
    } else {
      lost = .unreachableFromLocalHost
      path = .nextStep(
        "check that the pool belongs to a network on which the node announces it, and the routes and firewalls from this machine to that network"
      )
    }
    guard let source = attempt.source else { return (lost, "it has no route to \(target)", [path]) }
    if !sourceRangesAllow(source) {
      let edit = commands.edit(service: service.name)
      return (
        .outsideSourceRanges,
        "its address \(source) is outside loadBalancerSourceRanges (\(sourceRanges.formattedList()))",
        [.nextStep("test from an allowed client, or extend the ranges", command: edit)]
      )
    }
    guard !cluster.areSpeakersDisabled else {
      let advice = Advice.nextStep(
        "check that the network plugin or other software announces \(target)")
      return (
        .unreachableFromLocalHost, "MetalLB's speakers are disabled", [advice] + networkPolicyAdvice
      )
    }
    // A node translates its own connections before they reach an interface.
    let isTraced = probeReport.isTraceComplete && !cluster.isInsideCluster(source)
    guard isTraced, !probeReport.hasArrived(target) else {
      let advice = attempt.outcome == .refused ? .nextStep("check that the Pods listen") : path
      return (.unreachableFromLocalHost, "no speaker observed why", [advice] + networkPolicyAdvice)
    }
    return (lost, "its packets to \(target) do not reach an announcing node", [path])
  }
}

extension ProbeReport.ConnectionAttempt.Outcome {
  fileprivate var text: String {
    switch self {
    case .open(let time): "in \(time.latencyText)"
    case .refused: "connection refused"
    case .timedOut: "connection timed out"
    case .stalled: "connected, but the next packet was not acknowledged"
    case .unreachable(let reason): reason
    }
  }
}
