import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

/// Reports whether the open connections of the Service survive when its traffic moves to another node.
extension ServiceChecker {
  /// Checks connection handover. Returns nil if handover is disabled.
  func handoverCheck() -> Check? {
    guard cluster.hasConnectionHandover else { return nil }
    if !cluster.speakerIdentities.upstreamNodes.isEmpty {
      return handoverLimitationCheck(for: .upstreamSpeakers, on: "")
    }
    var longestChain: [String]?
    for (node, response) in probeReport.responses.sorted(by: { $0.key < $1.key }) {
      switch response.handover?.coverage {
      case .notCovered(let limitation): return handoverLimitationCheck(for: limitation, on: node)
      case .covered(let chain) where chain.count >= longestChain?.count ?? 0: longestChain = chain
      case .covered, nil: break
      }
    }
    guard let chain = longestChain else {
      let cause = probeReport.isEnabled ? "no speaker reported" : "the speakers were not asked"
      return Check(
        .handover, probeReport.isEnabled ? .unknown : .skipped,
        "enabled, but \(cause) whether it covers this Service")
    }
    guard chain.count <= SpeakerResponse.Handover.recommendedChainLength else {
      return Check(
        .handover, .warning, .longHandoverChain,
        "open TCP connections are covered, but a packet may pass through \(chain.count) nodes",
        advice: [Self.limitNextHopsAdvice])
    }
    let nodes = chain.isEmpty ? "" : "; forwarding chain: \(chain.commaSeparatedNodes)"
    return Check(.handover, .ok, "open TCP connections are covered\(nodes)")
  }

  private static var limitNextHopsAdvice: Advice {
    .nextStep(
      "set spec.extensions.maxNextHops to \(SpeakerResponse.Handover.recommendedChainLength) or less in the BGPAdvertisement"
    )
  }

  /// - Parameter node: The node whose speaker reported the limitation.
  private func handoverLimitationCheck(for limitation: HandoverLimitation, on node: String) -> Check
  {
    func notCoveredCheck(_ cause: String, _ advice: Advice? = nil) -> Check {
      Check(
        .handover, .warning, .handoverLimited, "open connections are not covered: \(cause)",
        advice: advice.map { [$0] } ?? [])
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
          "wait until all speakers are updated, and check the PlatformSupported condition of the MetalLB resource"
        ))
    case .differentSubnets:
      notCoveredCheck(
        "the nodes that can announce the Service are in different subnets",
        .nextStep("use nodeSelectors in the advertisement to select the nodes of one subnet"))
    case .unverifiedPath:
      notCoveredCheck(
        "forwarded packets are not known to reach every node that can announce the Service",
        .nextStep(
          "check that no service proxy, such as Cilium, bypasses netfilter, and on nodes with several interfaces, set rp_filter to 2 and make the firewall's reverse path filter loose"
        ))
    case .tooManyNodes:
      notCoveredCheck("too many nodes announce the Service", Self.limitNextHopsAdvice)
    case .unsupportedProtocol:
      Check(
        .handover, .warning, .handoverLimited,
        "only TCP connections are covered, and the Service has a UDP or SCTP port")
    case .unknown:
      notCoveredCheck(
        "the speaker on \(node) reported a reason that this version does not recognize")
    }
  }
}

extension ClusterSnapshot {
  /// Whether connection handover is enabled in the MetalLB resource. For installations without the operator, the
  /// setting is read from the speaker Pods.
  var hasConnectionHandover: Bool {
    if let metalLB { return metalLB.spec?.extensions?.hasConnectionHandover == true }
    let variables = (speakers ?? []).flatMap { $0.spec?.containers ?? [] }.flatMap { $0.env ?? [] }
    return variables.contains {
      $0.name == ExtensionVariable.connectionHandover && $0.value == FeatureState.enabled.rawValue
    }
  }
}
