package import MetalLBAPI
package import NetworkAddresses

/// Determines without a test connection whether a node's sysctls keep it from forwarding Service traffic to Pods.
///
/// Only kube-proxy is known to depend on these sysctls. OpenShift turns them off on purpose, and Cilium bypasses them.
package struct ForwardingCheck: Sendable {
  package var dataPlane = DataPlane.unknown
  /// The IP families of the Service addresses that the node may announce.
  package var families: Set<AddressFamily> = []
  /// The interfaces on which the node may announce.
  package var interfaces: [String] = []
  private let node: String

  package init(node: String) { self.node = node }

  /// Returns a finding if none of the interfaces forwards the packets of a family.
  ///
  /// - Parameter disablingSysctl: Returns the sysctl that turns off forwarding on an interface, or nil if it is on.
  package func finding(disablingSysctl: (AddressFamily, String) -> String?)
    -> SpeakerResponse.Finding?
  {
    guard dataPlane.isKubeProxy else { return nil }
    let sysctls = families.flatMap { family -> [String] in
      let names = interfaces.compactMap { disablingSysctl(family, $0) }
      return names.count == interfaces.count ? names : []
    }
    guard !sysctls.isEmpty else { return nil }
    return SpeakerResponse.Finding(
      .forwarding, .forwardingDisabled, "IP forwarding is off on \(node)",
      nextSteps: Set(sysctls).sorted().map { "set the sysctl \($0) to 1 on \(node)" })
  }
}
