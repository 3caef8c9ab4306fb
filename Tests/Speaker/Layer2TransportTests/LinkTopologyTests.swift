import Layer2
import LinuxNetwork
import NetworkAddresses
import Testing

@testable import Layer2Transport

@Suite struct LinkTopologyTests {
  /// Parses interfaces of the form `NAME[:KIND][>MASTER][@PARENT][=SAME_MAC_AS]`. A leading `!` means no carrier.
  private func status(ofFirstIn text: String) throws -> InterfaceStatus {
    let pattern = /(!)?(\w+)(?::(\w+))?(?:>(\w+))?(?:@(\w+))?(?:=(\w+))?/
    let rows = try text.split(separator: " ").map { try #require($0.wholeMatch(of: pattern)) }
    func index(of name: Substring?) -> Int32? {
      rows.firstIndex { $0.2 == name }.map { Int32($0 + 1) }
    }
    let interfaces = rows.map { row in
      var interface = NetworkInterface(
        index: index(of: row.2) ?? 0, name: String(row.2),
        macAddress: MACAddress(bytes: [2, 0, 0, 0, 0, UInt8(index(of: row.6 ?? row.2) ?? 0)]),
        flags: row.1 == nil ? [.up, .broadcast, .running] : [.up, .broadcast],
        master: index(of: row.4), kind: row.3.map(String.init))
      interface.parent = index(of: row.5)
      return interface
    }
    return InterfaceStatus(interfaces[0], in: LinkTopology(interfaces))
  }

  @Test(arguments: [
    ("br:bridge !eth>br pod:veth>br vm:tun>br", ["eth"]),
    ("br:bridge !b>br !a>br pod:veth>br", ["a", "b"]),
    ("br:bridge !bond:bond>br pod:veth>br", ["bond"]),
    ("br:bridge !tagged:vlan>br@eth !eth pod:veth>br", ["tagged"]),
    ("tagged:vlan@br br:bridge !eth>br pod:veth>br", ["eth"]),
    ("br:bridge tagged:vlan>br@trunk trunk:bridge !eth>trunk pod:veth>trunk", ["tagged"]),
    // Without link monitoring, a bond keeps its carrier.
    ("bond:bond !a>bond !b>bond", ["a", "b"]),
    ("br:openvswitch dp:openvswitch !eth>dp pod:veth>dp", ["eth"]),
    ("br:openvswitch=eth dp:openvswitch !eth>dp tunnel:geneve>dp", ["eth"]),
  ])
  func `An interface whose uplinks have all failed has no carrier`(text: String, failed: [String])
    throws
  {
    let status = try status(ofFirstIn: text)
    #expect(status.failedUplinks == failed)
    #expect(status.responderInterface?.hasCarrier == false)
  }

  @Test(arguments: [
    "eth", "br:bridge eth>br", "br:bridge !a>br b>br", "bond:bond !a>bond b>bond",
    "br:bridge !outside:veth>br pod:veth>br", "br:bridge pod:veth>br !eth",
    "br:bridge !eth>br tunnel:vxlan>br", "tagged:vlan@br br:bridge eth>br", "tagged:vlan",
    "br:openvswitch dp:openvswitch !eth>dp tunnel:geneve>dp",
    "br:openvswitch=a dp:openvswitch !a>dp b>dp",
    "br:openvswitch dp:openvswitch !eth>dp tagged:vlan>dp@br",
  ])
  func `An interface that may still reach the network keeps its carrier`(text: String) throws {
    let status = try status(ofFirstIn: text)
    #expect(status.failedUplinks == [])
    #expect(status.responderInterface?.hasCarrier == true)
  }

  @Test(arguments: ["vrf", "bridge", "bond", "team", "openvswitch"])
  func `Only the members of a VRF are usable`(kind: String) throws {
    let status = try status(ofFirstIn: "eth>upper upper:\(kind)")
    #expect(status.masterName == "upper")
    #expect((status.responderInterface != nil) == (kind == "vrf"))
  }
}
