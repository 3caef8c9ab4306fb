import MetalLBAPI
import Testing

@testable import NodeRules

struct DataPlaneEvidenceTests {
  private static func gateway(_ mode: String) -> OVNGateway? {
    OVNGateway(annotation: #"{"default":{"mode":"\#(mode)","interface-id":"br_ex_worker-1"}}"#)
  }

  @Test(arguments: DataPlane.allCases)
  func `Every data plane is detected`(dataPlane: DataPlane) {
    // The annotation is left over from a migration, unless the interface exists too.
    var evidence = DataPlaneEvidence()
    (evidence.ovnGateway, evidence.hasCiliumInterface) = (Self.gateway("shared"), true)
    switch dataPlane {
    case .kubeProxyIPTables: evidence.kubeProxyMode = "iptables"
    case .kubeProxyNftables: evidence.kubeProxyMode = "nftables"
    case .kubeProxyIPVS: evidence.kubeProxyMode = "ipvs"
    case .ovnSharedGateway: evidence.hasOVNInterface = true
    case .ovnLocalGateway:
      evidence.hasOVNInterface = true
      evidence.ovnGateway = Self.gateway("local")
    case .cilium: break
    case .unknown: evidence.hasCiliumInterface = false
    }
    #expect(evidence.dataPlane(lastReported: nil) == dataPlane)
  }

  @Test func `The last mode applies while kube-proxy restarts`() {
    var evidence = DataPlaneEvidence()
    evidence.hasCiliumInterface = true
    #expect(evidence.dataPlane(lastReported: .kubeProxyNftables) == .kubeProxyNftables)
    evidence.kubeProxyMode = "ipvs"
    #expect(evidence.dataPlane(lastReported: .kubeProxyNftables) == .kubeProxyIPVS)
  }

  @Test func `The gateway bridge is read from the interface ID`() {
    #expect(Self.gateway("shared")?.bridge == "br_ex")
  }

  @Test(arguments: ["", "[]", #"{"default":1}"#, #"{"default":{"mode":""}}"#])
  func `An annotation without a gateway mode is ignored`(text: String) {
    #expect(OVNGateway(annotation: text) == nil)
  }

  @Test(arguments: DataPlane.allCases)
  func `Each feature runs only on the data planes that support it`(dataPlane: DataPlane) {
    let translateOnHost: [DataPlane] = [.kubeProxyIPTables, .kubeProxyNftables, .ovnLocalGateway]
    #expect((NodeFeature.ping.obstacle(on: dataPlane) == nil) == (dataPlane != .kubeProxyIPVS))
    #expect(
      (NodeFeature.handover.obstacle(on: dataPlane) == nil) == translateOnHost.contains(dataPlane))
    #expect(
      (NodeFeature.returnPaths.obstacle(on: dataPlane) == nil)
        == (translateOnHost + [.ovnSharedGateway]).contains(dataPlane))
    #expect((NodeFeature.bypass.obstacle(on: dataPlane) == nil) == dataPlane.isKubeProxy)
  }

  @Test(
    arguments: [
      (#"{"IPTables":{"MasqueradeBit":14},"NFTables":{"MasqueradeBit":3}}"#, "nftables", 8),
      (#"{"IPTables":{"MasqueradeBit":31}}"#, "iptables", 1 << 31),
      (#"{"iptables":{"masqueradeBit":0},"nftables":{"masqueradeBit":3}}"#, "iptables", 1),
      (#"{"iptables":{"masqueradeBit":32}}"#, "iptables", nil),
      (#"{"iptables":{"masqueradeBit":14}}"#, "nftables", nil),
      (#"{"iptables":{"masqueradeBit":14}}"#, "ipvs", 1 << 14),
    ] as [(String, String, UInt32?)])
  func `The mark is the one of kube-proxy's mode`(settings: String, mode: String, mark: UInt32?) {
    var evidence = DataPlaneEvidence()
    evidence.kubeProxyMode = mode
    evidence.kubeProxyConfiguration = #"{"kubeproxy.config.k8s.io":\#(settings)}"#
    #expect(evidence.masqueradeMark == mark)
  }
}
