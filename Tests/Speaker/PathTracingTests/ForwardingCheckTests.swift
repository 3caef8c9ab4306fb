import MetalLBAPI
import NetworkAddresses
import PathTracing
import Testing

struct ForwardingCheckTests {
  private var check = ForwardingCheck(node: "worker")

  init() {
    check.dataPlane = .kubeProxyNftables
    check.families = [.ipv4]
    check.interfaces = ["eth0", "eth1"]
  }

  @Test(arguments: DataPlane.allCases)
  func `Disabled forwarding is reported only with kube-proxy`(dataPlane: DataPlane) {
    var check = check
    check.dataPlane = dataPlane
    let expected = SpeakerResponse.Finding(
      .forwarding, .forwardingDisabled, "IP forwarding is off on worker",
      nextSteps: ["set the sysctl net.ipv4.ip_forward to 1 on worker"])
    let finding = check.finding { _, _ in "net.ipv4.ip_forward" }
    #expect(finding == (dataPlane.isKubeProxy ? expected : nil))
  }

  @Test func `An unused family or a single interface without forwarding is not reported`() {
    #expect(check.finding { family, _ in family == .ipv6 ? "sysctl" : nil } == nil)
    #expect(check.finding { _, interface in interface == "eth1" ? "sysctl" : nil } == nil)
  }
}
