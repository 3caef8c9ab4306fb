import GoldenFiles
import Layer2
import NetworkAddresses
import Testing

@testable import Announcement

struct MissingInterfacesTests {
  @Test func `Descriptions match the golden file`() throws {
    let member = InterfaceProblem.unusable("eth0", .hasMaster, master: "br0")
    let unnamed: [[InterfaceProblem]] = [
      [], [member], [member, .unusable("eth1", .isDown, master: nil)],
      [.lacksFamily("tun0", .ipv4)], [.lacksFamily("eth0", .ipv6)],
    ]
    let named: [[InterfaceProblem]] = [
      [.missing("eth8"), .missing("eth9")], [.missing("eth9")], [.missing("eth9"), member],
      [.unusable("dummy0", .hasNoAddressResolution, master: nil), member],
      [.lacksFamily("tun0", .ipv4)],
    ]
    let shortages =
      unnamed.map { MissingInterfaces(addresses: [], isExplicitSelection: false, problems: $0) }
      + named.map { MissingInterfaces(addresses: [], isExplicitSelection: true, problems: $0) }
    try expectGolden(shortages.map { "\($0)\n" }.joined(), "interface-shortages.txt")
  }

  @Test func `A VRRP interface is used only if it is selected by name`() {
    var interfaces = LocalInterfaces(["vrrp.51": .usable([.ipv4])])
    interfaces.explicitOnlyNames = ["vrrp.51"]
    #expect(!interfaces.supports(.ipv4, on: .all))
    #expect(interfaces.supports(.ipv4, on: .named(["vrrp.51"])))
  }
}
