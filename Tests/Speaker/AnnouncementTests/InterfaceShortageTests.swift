import Announcement
import GoldenFiles
import Layer2
import NetworkAddresses
import Testing

struct InterfaceShortageTests {
  @Test func `Descriptions match the golden file`() throws {
    let member = InterfaceObstacle.unusable("eth0", .hasMaster, master: "br0")
    let unnamed: [[InterfaceObstacle]] = [
      [], [member], [member, .unusable("eth1", .isDown, master: nil)],
      [.lacksFamily("tun0", .ipv4)], [.lacksFamily("eth0", .ipv6)],
    ]
    let named: [[InterfaceObstacle]] = [
      [.missing("eth8"), .missing("eth9")], [.missing("eth9")], [.missing("eth9"), member],
      [.unusable("dummy0", .hasNoAddressResolution, master: nil), member],
      [.lacksFamily("tun0", .ipv4)],
    ]
    let shortages =
      unnamed.map { InterfaceShortage(addresses: [], isNamed: false, obstacles: $0) }
      + named.map { InterfaceShortage(addresses: [], isNamed: true, obstacles: $0) }
    try expectGolden(shortages.map { "\($0)\n" }.joined(), "interface-shortages.txt")
  }

  @Test func `A VRRP interface counts only if it is named`() {
    var interfaces = LocalInterfaces(["vrrp.51": .answers([.ipv4])])
    interfaces.requiringName = ["vrrp.51"]
    #expect(!interfaces.answer(.ipv4, on: .all))
    #expect(interfaces.answer(.ipv4, on: .named(["vrrp.51"])))
  }
}
