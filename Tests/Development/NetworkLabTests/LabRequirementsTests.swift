import Testing

@testable import NetworkLab

struct LabRequirementsTests {
  @Test func `No capability is reported missing for a fully privileged process`() {
    let status = "Name:\tx\nCapEff:\t000001ffffffffff\nCapBnd:\t0\n"
    #expect(LabRequirements.missingCapabilities(inStatus: status).isEmpty)
  }

  @Test func `Missing capabilities are reported`() {
    #expect(
      LabRequirements.missingCapabilities(inStatus: "CapEff:\t0000000000001000\n")
        == ["CAP_SYS_ADMIN"])
    #expect(
      LabRequirements.missingCapabilities(inStatus: "Name:\tx\n")
        == ["CAP_NET_ADMIN", "CAP_SYS_ADMIN"])
  }

  @Test func `Errors name the missing capabilities, commands and packages`() {
    #expect(
      LabError.notPrivileged(missing: ["CAP_SYS_ADMIN"]).description.contains("CAP_SYS_ADMIN"))
    let error = LabError.missingTools([
      RequiredTool(name: "ip", package: "iproute2"), RequiredTool(name: "nft", package: "nftables"),
    ])
    #expect(error.description.contains("ip, nft"))
    #expect(error.description.contains("apt-get install iproute2 nftables"))
  }

  @Test func `Tools must be executable files`() {
    let sh = RequiredTool(name: "sh", package: "dash")
    let absent = RequiredTool(name: "no-such-program", package: "none")
    #expect(LabRequirements.missingTools([sh, absent], path: ["/none", "/bin"]) == [absent])
  }
}
