package import KubernetesAPI
package import MetalLBAPI

/// The `PlatformSupported` condition. It is advisory and never blocks an installation.
package struct PlatformSupport: Sendable, Hashable {
  /// The level of support, in order of increasing severity.
  package enum Status: Sendable, Hashable, Comparable {
    case supported
    /// The platform is not recognized.
    case unknown
    case unsupported

    package var conditionStatus: ConditionStatus {
      self == .unknown ? .unknown : ConditionStatus(self == .supported)
    }
  }

  package var status: Status
  package var reason: MetalLBReason
  package var message: String

  package static let supported = PlatformSupport(
    status: .supported, reason: .supported, message: "")
}

extension PlatformSupport {
  /// A problem with the platform, or something that the user should check.
  package typealias Finding = PlatformSupport

  /// Evaluates the platform. The most severe finding determines the status and reason. The message lists all findings,
  /// most severe first.
  ///
  /// - Parameters:
  ///   - loadBalancerClass: The class in the MetalLB resource. If it is set, MetalLB does not conflict with controllers
  ///     that handle only Services without a class.
  ///   - rejections: The reasons why default priority classes were rejected, keyed by component name.
  ///   - capabilityRejections: The optional capabilities that the speakers run without.
  ///   - extensions: The extensions in the MetalLB resource.
  ///   - hostRulesFailures: The reasons why nodes cannot use nftables rules. Ignored without `icmpReplies`.
  ///   - contestedServices: The Services whose status another controller keeps overwriting.
  ///   - fieldWarnings: The warnings about fields of the MetalLB resource.
  package init(
    _ platformInfo: PlatformInfo, loadBalancerClass: String? = nil,
    rejections: [String: String] = [:], capabilityRejections: CapabilityRejections = [:],
    extensions: MetalLB.Extensions? = nil, hostRulesFailures: [String] = [],
    contestedServices: [ConfigurationState.ContestedService] = [],
    fieldWarnings: [MetalLBValidation.Warning] = []
  ) {
    var platformInfo = platformInfo
    // Only layer 2 mode needs strict ARP.
    if extensions?.speakers == .disabled { platformInfo.isStrictARPMissing = false }
    var findings = Self.platformFindings(
      platformInfo, hasLoadBalancerClass: loadBalancerClass?.isEmpty == false)
    if !rejections.isEmpty { findings.append(Self.priorityClassFinding(rejections)) }
    if extensions?.icmpReplies == .enabled, !hostRulesFailures.isEmpty {
      findings.append(Self.hostRulesFinding(hostRulesFailures))
    }
    if !contestedServices.isEmpty {
      let text = ConfigurationState.ContestedService.message(
        for: contestedServices, namesServices: false)
      findings.append(Finding(status: .unsupported, reason: .statusOverwritten, message: text))
    }
    if !capabilityRejections.isEmpty {
      findings.append(Self.capabilityFinding(capabilityRejections, extensions: extensions))
    }
    findings += fieldWarnings.map {
      Finding(status: .supported, reason: $0.reason, message: $0.message)
    }
    // Informational findings come last, because their reasons cause no event and would hide the other findings.
    let advice = findings.filter(\.reason.isInformational)
    findings.removeAll(where: advice.contains)
    // The sort is stable, so the first of several equally severe findings wins.
    let ranked = findings.sorted { $0.status > $1.status } + advice
    self = ranked.first ?? .supported
    message = ranked.map(\.message).joined(separator: "; ")
  }

  private static func priorityClassFinding(_ rejections: [String: String]) -> Finding {
    let components = rejections.keys.sorted()
    let fields = components.map { component in
      let name =
        component == ComponentName.speaker ? "system-node-critical" : "system-cluster-critical"
      return "spec.\(component)Config.priorityClassName to \(name)"
    }
    return Finding(
      status: .supported, reason: .priorityClassRejected,
      message: """
        the \(components.joined(separator: " and ")) Pods run without a priority class or resource \
        requests, so they may be starved of CPU on a busy node; their default priority class \
        was rejected in this namespace (\(rejections[components[0]] ?? "")); allow the class with \
        a ResourceQuota, then set \(fields.joined(separator: " and "))
        """)
  }

  /// The API server's reasons come last, because a single reason can exceed an event's length.
  private static func capabilityFinding(
    _ rejections: CapabilityRejections, extensions: MetalLB.Extensions?
  ) -> Finding {
    let rejected = OptionalCapability.allCases.filter { rejections[$0] != nil }
    let names = rejected.map(\.rawValue).joined(separator: " and ")
    let consequences: [String] = rejected.map {
      switch $0 {
      case .netAdmin:
        """
        without NET_ADMIN, they neither hand over open connections nor avoid the Pods of a failed \
        node: allow it, or set spec.extensions.failover.connections to Reset
        """
      case .netBindService:
        """
        without NET_BIND_SERVICE, they cannot accept BGP connections: allow it if a BGPPeer sets \
        spec.extensions.connectionMode to ActiveAndPassive
        """
      }
    }
    let details = rejected.map { "\($0.rawValue) was rejected with: \(rejections[$0] ?? "")" }
    let netAdminReason: MetalLBReason =
      extensions?.requestsConnectionHandover == true ? .hostRulesOff : .netAdminRejected
    return Finding(
      status: .supported,
      reason: rejections[.netAdmin] == nil ? .netBindServiceRejected : netAdminReason,
      message: (["admission rejects \(names) for the speakers"] + consequences + details)
        .joined(separator: "; "))
  }

  private static func hostRulesFinding(_ failures: [String]) -> Finding {
    let message = """
      spec.extensions.icmpReplies is Enabled but inactive on some nodes, so addresses on those \
      nodes neither respond to ping nor reject connections to closed ports: \
      \(failures.joined(separator: "; "))
      """
    return Finding(status: .supported, reason: .hostRulesOff, message: message)
  }

  /// Returns the findings that do not depend on a running installation.
  package static func platformFindings(_ platformInfo: PlatformInfo, hasLoadBalancerClass: Bool)
    -> [Finding]
  {
    var findings: [Finding] = []
    func add(_ status: Status, _ reason: MetalLBReason, _ message: String) {
      findings.append(Finding(status: status, reason: reason, message: message))
    }
    if let version = platformInfo.version, version < .oldestSupported {
      add(
        .unsupported, .kubernetesTooOld,
        """
        Kubernetes \(version) is not supported; upgrade the cluster to \
        \(KubernetesVersion.oldestSupported) or later
        """)
    }
    for provider in NodeProvider.allCases {
      guard let count = platformInfo.nodeCountsByProvider[provider], count > 0 else { continue }
      let subject = "\(count == 1 ? "1 node is" : "\(count) nodes are") on \(provider.rawValue)"
      switch provider.support {
      case .supported: continue
      case .conditional(let advice):
        add(.supported, .supportedWithAdvice, "\(subject): \(advice)")
      case .unsupported(let advice): add(.unsupported, .cloudUnsupported, "\(subject): \(advice)")
      case .unknown(let advice): add(.unknown, .cloudUnknown, "\(subject): \(advice)")
      }
    }
    if let name = platformInfo.otherSpeakerDaemonSet {
      add(
        .unsupported, .otherMetalLBPresent,
        """
        DaemonSet \(name) belongs to another MetalLB installation, which would announce the same \
        addresses and use the same host ports; remove one of the installations
        """)
    }
    if let name = platformInfo.ipFailoverWorkload {
      add(
        .unsupported, .ipFailoverPresent,
        """
        \(name) runs IP failover (keepalived), which is incompatible with MetalLB; remove it \
        before you use MetalLB
        """)
    }
    if !hasLoadBalancerClass,
      let name = platformInfo.serviceLBWorkload ?? platformInfo.serviceLBNode.map({ "Node \($0)" })
    {
      add(
        .unsupported, .serviceLBPresent,
        """
        K3s ServiceLB is enabled (see \(name)) and assigns addresses to the same \
        Services as MetalLB; start the K3s servers with --disable=servicelb, or set \
        spec.loadBalancerClass
        """)
    }
    if !hasLoadBalancerClass, platformInfo.isMicroShift {
      add(
        .unsupported, .microShiftLoadBalancerPresent,
        """
        MicroShift's built-in load balancer handles the same Services as MetalLB, including the \
        cluster's router; set spec.loadBalancerClass
        """)
    }
    if platformInfo.isStrictARPMissing {
      add(
        .unsupported, .strictARPRequired,
        """
        kube-proxy runs in IPVS mode without strict ARP, so every node replies to ARP \
        requests for every Service address; in ConfigMap kube-system/kube-proxy, set 'mode' to \
        'nftables' or set ipvs.strictARP to true, then restart kube-proxy
        """)
    }
    return findings
  }
}
