import KubernetesAPI
import MetalLBAPI

/// The observations that identify the data plane of a node.
struct DataPlaneEvidence: Sendable {
  var ovnGateway: OVNGateway?
  /// Whether `ovn-k8s-mp0` exists. The Node's annotation is not sufficient, because it remains after a migration to
  /// another network plugin.
  var hasOVNInterface = false
  /// The response of kube-proxy to `GET /proxyMode`, or nil if it did not respond.
  var kubeProxyMode: String?
  /// Whether `cilium_host` exists. Cilium also creates this interface when it runs alongside kube-proxy.
  var hasCiliumInterface = false

  /// The data plane that has reported its mode, or nil if none has.
  var reported: DataPlane? {
    if hasOVNInterface, let ovnGateway { return ovnGateway.dataPlane }
    return switch kubeProxyMode {
    case "iptables": .kubeProxyIPTables
    case "nftables": .kubeProxyNftables
    case "ipvs": .kubeProxyIPVS
    default: nil
    }
  }

  /// Returns the data plane. The last report stays in effect, so that a restart of kube-proxy changes nothing.
  func dataPlane(lastReported: DataPlane?) -> DataPlane {
    reported ?? lastReported ?? (hasCiliumInterface ? .cilium : .unknown)
  }
}

/// The gateway configuration that OVN-Kubernetes publishes on a Node, such as
/// `{"default":{"mode":"shared","interface-id":"br-ex_worker-1"}}`.
struct OVNGateway: Sendable, Hashable {
  static let annotation = "k8s.ovn.org/l3-gateway-config"

  let dataPlane: DataPlane
  /// The name of the bridge that contains the uplink.
  let bridge: String?

  /// Returns nil if the annotation is malformed or the gateway is disabled.
  init?(annotation text: String) {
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
