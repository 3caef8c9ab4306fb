import Layer2
import LinuxNetwork
import NetworkAddresses
import Testing

@testable import Layer2Transport

@Suite struct InterfaceUsabilityTests {
  private static let usableInterface = NetworkInterface(
    index: 2, name: "eth0", macAddress: MACAddress(number: 0x0200_0000_0001),
    flags: [.up, .running, .broadcast])

  struct UnusableCase: CustomTestStringConvertible {
    var testDescription: String
    var expectedReason: UnusableInterfaceReason
    var makeUnusable: @Sendable (inout NetworkInterface) -> Void
  }

  @Test(arguments: [
    UnusableCase(testDescription: "down", expectedReason: .isDown) { $0.flags.remove(.up) },
    UnusableCase(testDescription: "bridge port", expectedReason: .hasMaster) { $0.master = 3 },
    UnusableCase(testDescription: "NOARP", expectedReason: .hasNoAddressResolution) {
      $0.flags.insert(.noARP)
    },
    UnusableCase(testDescription: "no MAC", expectedReason: .hasNoHardwareAddress) {
      $0.macAddress = nil
    },
    UnusableCase(testDescription: "zero MAC", expectedReason: .hasNoHardwareAddress) {
      $0.macAddress = .zero
    },
    UnusableCase(testDescription: "no family", expectedReason: .answersNoFamily) {
      $0.flags.remove(.broadcast)
    },
  ])
  func `The reason why an interface is unusable is reported`(rule: UnusableCase) {
    var interface = Self.usableInterface
    rule.makeUnusable(&interface)
    #expect(InterfaceStatus.Usability.of(interface) == .unusable(rule.expectedReason))
  }

  @Test func `ARP needs broadcast and neighbor discovery needs a link-local address`() throws {
    var interface = Self.usableInterface
    func responderInterface() -> ResponderInterface? {
      InterfaceStatus(index: 2, name: "eth0", usability: .of(interface)).responderInterface
    }
    #expect(responderInterface()?.families == [.ipv4])
    let linkLocalAddress = try #require(IPAddress("fe80::1"))
    interface.addresses = [InterfaceAddress(address: linkLocalAddress, prefixLength: 64)]
    #expect(responderInterface()?.families == [.ipv4, .ipv6])
    interface.flags.remove(.broadcast)
    #expect(responderInterface()?.families == [.ipv6])
    interface.flags.remove(.running)
    #expect(responderInterface()?.hasCarrier == false)
  }
}
