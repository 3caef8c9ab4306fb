import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Reports whether the open connections of the Service survive when its traffic moves to another node.
extension ServiceChecker {
  /// Checks connection handover. Unless the user has asked for it, a limitation is no problem, and nothing is shown
  /// without a speaker's report.
  func handoverCheck() -> Finding? {
    guard cluster.hasConnectionHandover else { return nil }
    let check = coverageCheck()
    guard !cluster.requestsConnectionHandover, check.state != .ok else { return check }
    return check.state == .warning ? Finding(at: .handover, .skipped, check.message) : nil
  }

  private func coverageCheck() -> Finding {
    if !cluster.speakerIdentities.upstreamNodes.isEmpty {
      return handoverLimitationCheck(for: .upstreamSpeakers, on: "")
    }
    var chains: [[String]] = []
    for (node, response) in probeReport.responses.sorted(by: { $0.key < $1.key }) {
      switch response.handover?.coverage {
      case .notCovered(let limitation): return handoverLimitationCheck(for: limitation, on: node)
      case .covered(let chain): chains.append(chain)
      case nil: break
      }
    }
    guard let chain = chains.reversed().max(by: { $0.count < $1.count }) else {
      guard probeReport.isEnabled else {
        return Finding(
          at: .handover, .skipped,
          "enabled, but the speakers were not asked whether it covers this Service")
      }
      return Finding(
        at: .handover, .unknown, "enabled, but no speaker reported whether it covers this Service")
    }
    guard chain.count <= SpeakerResponse.Handover.recommendedChainLength else {
      return Finding(
        at: .handover, .warning, .longHandoverChain,
        "open TCP connections are covered, but a packet may pass through \(chain.count) nodes",
        advice: [Self.limitNextHopsAdvice])
    }
    var message = "open TCP connections are covered"
    if !chain.isEmpty { message += "; forwarding chain: \(chain.commaSeparatedNodes)" }
    return Finding(at: .handover, .ok, message)
  }

  private static var limitNextHopsAdvice: Advice {
    .nextStep(
      "set spec.extensions.maxNextHops to \(SpeakerResponse.Handover.recommendedChainLength) or less in the BGPAdvertisement"
    )
  }

  /// - Parameter node: The node whose speaker reported the limitation.
  private func handoverLimitationCheck(for limitation: HandoverLimitation, on node: String)
    -> Finding
  {
    func notCoveredCheck(_ cause: String, _ advice: Advice...) -> Finding {
      Finding(
        at: .handover, .warning, .handoverLimited, "open connections are not covered: \(cause)",
        advice: advice)
    }
    return switch limitation {
    case .starting: notCoveredCheck("the speaker on \(node) is still starting")
    case .ipvs:
      notCoveredCheck(
        "kube-proxy runs in IPVS mode on \(node)",
        .nextStep("switch kube-proxy to nftables or iptables mode"))
    case .ovnSharedGateway:
      notCoveredCheck("OVN-Kubernetes on \(node) needs local gateway mode (routingViaHost: true)")
    case .unsupportedDataPlane:
      notCoveredCheck("neither kube-proxy (port 10249) nor OVN-Kubernetes was detected on \(node)")
    case .permissionDenied:
      notCoveredCheck(
        "the speaker on \(node) is not permitted to modify nftables",
        .nextStep("add the NET_ADMIN capability to the speakers"))
    case .kernelUnsupported:
      notCoveredCheck(
        "the kernel of \(node) rejected the nftables rules",
        .nextStep("look for the kernel's error in the log of the speaker on \(node)"))
    case .noGossip: notCoveredCheck("gossip (memberlist) is disabled on \(node)")
    case .upstreamSpeakers:
      notCoveredCheck(
        "upstream MetalLB speakers are running",
        .nextStep("finish the migration, so that no upstream speaker remains"))
    case .inactiveOnOtherNodes:
      notCoveredCheck(
        "handover is inactive on another node that can announce the Service",
        .nextStep(
          "wait until all speakers are updated, and search their logs for 'connection handover is not active'"
        ))
    case .differentSubnets:
      notCoveredCheck(
        "the nodes that can announce the Service are in different subnets",
        .nextStep("use nodeSelectors in the advertisement to select the nodes of one subnet"))
    case .unverifiedPath:
      notCoveredCheck(
        "forwarded packets are not known to reach every node that can announce the Service",
        .nextStep(
          "check that no anti-spoofing filter drops them and no service proxy, such as Cilium, bypasses netfilter; on nodes with several interfaces, set rp_filter to 2 and make the firewall's reverse path filter loose"
        ))
    case .tooManyNodes:
      notCoveredCheck("too many nodes announce the Service", Self.limitNextHopsAdvice)
    case .unsupportedProtocol:
      Finding(
        at: .handover, .warning, .handoverLimited,
        "only TCP connections are covered, and the Service has a UDP or SCTP port")
    case .unknown:
      notCoveredCheck(
        "the speaker on \(node) reported a reason that this version does not recognize")
    }
  }
}
