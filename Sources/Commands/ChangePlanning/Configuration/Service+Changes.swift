package import KubernetesAPI

extension Service {
  private static let proxySettings: Set = [
    "service.kubernetes.io/service-proxy-name", "service.kubernetes.io/headless",
    "service.beta.kubernetes.io/load-balancer-source-ranges",
  ]
  /// The domains of the labels and annotations that kube-proxy's replacements read.
  private static let proxyDomains = [
    "cilium.io", "io.cilium", "projectcalico.org", "antrea.io", "kube-router.io", "ovn.org",
    "ovn.kubernetes.io",
  ]

  /// Returns whether a label or an annotation can determine if a Service proxy forwards the traffic.
  package static func isProxySetting(_ key: String) -> Bool {
    let domain = ".\(key.prefix { $0 != "/" })"
    return proxySettings.contains(key) || proxyDomains.contains { domain.hasSuffix(".\($0)") }
  }

  /// Returns the changed fields that can cut off clients although the address stays announced.
  func unpredictableChanges(from old: Service) -> [String] {
    func changed(_ noun: String, _ old: [String: String], _ new: [String: String]) -> [String] {
      Set(old.keys).union(new.keys).filter { old[$0] != new[$0] && Self.isProxySetting($0) }
        .sorted().map { "the \(noun) \($0)" }
    }
    return unpredictableSpecChanges(from: old.spec ?? Spec())
      + changed("label", old.metadata.labels, metadata.labels)
      + changed("annotation", old.metadata.annotations, metadata.annotations)
  }

  private func unpredictableSpecChanges(from old: Spec) -> [String] {
    let new = spec ?? Spec()
    // Without a selector, no controller renames the ports of the endpoints.
    let followsPortNames = new.selector?.isEmpty == false
    let keepsPorts = (old.ports ?? []).allSatisfy { port in
      let candidates = (new.ports ?? []).filter { followsPortNames || $0.name == port.name }
      return candidates.contains {
        $0.port == port.port && $0.effectiveProtocol == port.effectiveProtocol
          && $0.effectiveTarget == port.effectiveTarget
      }
    }
    // The API server keeps an omitted node port, unless it allocates none.
    let newNodePorts = (new.ports ?? []).map(\.nodePort)
    let allocatesNodePort = newNodePorts.contains(nil) && new.allocateLoadBalancerNodePorts != false
    let oldNodePorts = (old.ports ?? []).compactMap(\.nodePort)
    let keepsNodePorts = allocatesNodePort || oldNodePorts.allSatisfy { newNodePorts.contains($0) }
    let keepsExternalIPs = Set(old.externalIPs ?? []).isSubset(of: new.externalIPs ?? [])
    let keepsRemotePods =
      new.internalTrafficPolicy != "Local" || old.internalTrafficPolicy == "Local"
    let oldRanges = old.loadBalancerSourceRanges ?? []
    let newRanges = new.loadBalancerSourceRanges ?? []
    let keepsClients =
      newRanges.isEmpty || !oldRanges.isEmpty && oldRanges.allSatisfy(newRanges.contains)
    let keepsUnreadyPods =
      old.publishNotReadyAddresses != true || new.publishNotReadyAddresses == true
    let fields = [
      ("spec.selector", old.selector ?? [:] == new.selector ?? [:]),
      ("spec.ports", keepsPorts && keepsNodePorts), ("spec.externalIPs", keepsExternalIPs),
      ("spec.internalTrafficPolicy", keepsRemotePods),
      ("spec.loadBalancerSourceRanges", keepsClients),
      ("spec.publishNotReadyAddresses", keepsUnreadyPods),
    ]
    return fields.filter { !$0.1 }.map(\.0)
  }

  /// Gives a load balancer that the API server has not seen a placeholder for the cluster IP of each family.
  ///
  /// - Parameter family: The cluster's primary family.
  mutating func assumeClusterIPs(family: IPFamily) {
    guard let current = spec, current.type == .loadBalancer, current.clusterIPs == nil,
      current.clusterIP == nil
    else { return }
    var families = current.ipFamilies ?? [family]
    if current.ipFamilyPolicy == .requireDualStack, families.count == 1 {
      families.append(families[0] == .ipv6 ? .ipv4 : .ipv6)
    }
    spec?.clusterIPs = families.map { $0 == .ipv6 ? "100::1" : "240.0.0.1" }
  }
}

extension Service.Port {
  fileprivate var effectiveTarget: String { targetPort.map { "\($0)" } ?? "\(port)" }
}
