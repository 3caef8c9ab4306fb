import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct InterfaceMatchingTests {
  /// Each dictionary is keyed by interface name. An empty address stands for an interface without a subnet.
  struct Row: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var local: [String: String]
    var remote: [String: String]
    var expected: [String: String]
  }

  @Test(arguments: [
    Row(
      testDescription: "swapped names", local: ["eth1": "10.0.1.1", "eth2": "10.0.2.1"],
      remote: ["eth1": "10.0.2.2", "eth2": "10.0.1.2"], expected: ["eth1": "eth2", "eth2": "eth1"]),
    Row(
      testDescription: "the same name on another subnet", local: ["eth1": "10.0.1.1"],
      remote: ["eth1": "10.0.2.2"], expected: [:]),
    Row(
      testDescription: "two interfaces on one subnet", local: ["eth1": "10.0.1.1"],
      remote: ["eth0": "10.0.1.2", "eth1": "10.0.1.3"], expected: ["eth1": "eth1"]),
    Row(
      testDescription: "no subnets", local: ["eth0": "", "eth1": ""],
      remote: ["eth1": "", "eth2": ""], expected: ["eth1": "eth1"]),
    Row(
      testDescription: "no subnets and only one choice", local: ["eth0": ""], remote: ["ens3": ""],
      expected: ["eth0": "ens3"]),
    Row(
      testDescription: "the name belongs to a known subnet",
      local: ["eth0": "10.0.1.1", "eth1": ""],
      remote: ["eth1": "10.0.1.2"], expected: ["eth0": "eth1"]),
    Row(
      testDescription: "a bridge with the same address on both nodes", local: ["br0": "172.17.0.1"],
      remote: ["br0": "172.17.0.1"], expected: [:]),
  ])
  func `Networks are matched by subnet, and by name only where there is none`(row: Row) {
    func macAddress(_ name: String) -> MACAddress {
      MACAddress(number: UInt64(name.utf8.fnv1aHash)) ?? .zero
    }
    func interfaces(_ addresses: [String: String]) -> [SpeakerMetadata.Interface] {
      addresses.sorted(by: <).map { name, address in
        let link = IPAddress(address).flatMap { LinkAddress($0, prefixLength: 24) }
        return .init(
          name: name, macAddress: macAddress(name), families: [.ipv4],
          links: link.map { [$0] } ?? [])
      }
    }
    var local = LocalInterfaces([:])
    local.published = interfaces(row.local)
    let found = local.macAddresses(of: SpeakerMetadata(interfaces: interfaces(row.remote)))
    #expect(found == row.expected.mapValues(macAddress))
  }
}
