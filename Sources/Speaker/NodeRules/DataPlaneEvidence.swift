import KubernetesAPI
package import MetalLBAPI

/// The observations that identify the data plane of a node.
package struct DataPlaneEvidence: Sendable {
  package var ovnGateway: OVNGateway?
  /// Whether `ovn-k8s-mp0` exists. The Node's annotation is not sufficient, because it remains after a migration to
  /// another network plugin.
  package var hasOVNInterface = false
  /// The response of kube-proxy to `GET /proxyMode`, or nil if it did not respond.
  package var kubeProxyMode: String?
  /// The response of kube-proxy to `GET /configz`, which has either its internal type or `v1alpha1`.
  package var kubeProxyConfiguration: String?
  /// Whether `cilium_host` exists. Cilium also creates this interface when it runs alongside kube-proxy.
  package var hasCiliumInterface = false

  package init() {}

  /// The data plane that has reported its mode, or nil if none has.
  package var reported: DataPlane? {
    if hasOVNInterface, let ovnGateway { return ovnGateway.dataPlane }
    return switch kubeProxyMode {
    case "iptables": .kubeProxyIPTables
    case "nftables": .kubeProxyNftables
    case "ipvs": .kubeProxyIPVS
    default: nil
    }
  }

  /// The packet mark with which kube-proxy masquerades a connection, and lets it pass the `FORWARD` chain.
  var masqueradeMark: UInt32? {
    let settings = kubeProxyConfiguration.flatMap {
      try? JSONValue(parsing: $0)["kubeproxy.config.k8s.io"]
    }
    // IPVS mode uses the setting of iptables mode.
    let mode = reported == .kubeProxyNftables ? "NFTables" : "IPTables"
    let bit = settings?[mode]?["MasqueradeBit"] ?? settings?[mode.lowercased()]?["masqueradeBit"]
    guard case .integer(let number)? = bit, 0..<32 ~= number else { return nil }
    return 1 << number
  }

  /// Returns the data plane. The last report stays in effect, so that a restart of kube-proxy changes nothing.
  func dataPlane(lastReported: DataPlane?) -> DataPlane {
    reported ?? lastReported ?? (hasCiliumInterface ? .cilium : .unknown)
  }
}

/// The gateway configuration that OVN-Kubernetes publishes on a Node, such as
/// `{"default":{"mode":"shared","interface-id":"br-ex_worker-1"}}`.
package struct OVNGateway: Sendable, Hashable {
  package static let annotation = "k8s.ovn.org/l3-gateway-config"

  let dataPlane: DataPlane
  /// The name of the bridge that contains the uplink.
  package let bridge: String?

  /// Returns nil if the annotation is malformed or the gateway is disabled.
  package init?(annotation text: String) {
    let gateway = (try? JSONValue(parsing: text))?["default"]
    switch gateway?["mode"]?.stringValue {
    case "shared": dataPlane = .ovnSharedGateway
    case "local": dataPlane = .ovnLocalGateway
    default: return nil
    }
    let port = gateway?["interface-id"]?.stringValue ?? ""
    bridge = port.lastIndex(of: "_").map { String(port[..<$0]) }
  }
}
