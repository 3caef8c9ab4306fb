import KubernetesAPI

extension Service {
  /// Returns the changed fields that can cut off clients although the address stays announced.
  func unpredictableChanges(from old: Service) -> [String] {
    let (old, new) = (old.spec ?? Spec(), spec ?? Spec())
    let keepsPorts = (old.ports ?? []).allSatisfy { port in
      (new.ports ?? []).contains {
        $0.port == port.port && $0.effectiveProtocol == port.effectiveProtocol
          && $0.effectiveTarget == port.effectiveTarget
      }
    }
    let oldRanges = old.loadBalancerSourceRanges ?? []
    let newRanges = new.loadBalancerSourceRanges ?? []
    let keepsClients =
      newRanges.isEmpty || !oldRanges.isEmpty && oldRanges.allSatisfy(newRanges.contains)
    let keepsUnreadyPods =
      old.publishNotReadyAddresses != true || new.publishNotReadyAddresses == true
    let fields = [
      ("spec.selector", old.selector ?? [:] == new.selector ?? [:]), ("spec.ports", keepsPorts),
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
