import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct AddressDistributorTests {
  private static func addresses(_ count: Int) -> [IPAddress] {
    (0..<UInt32(count)).map { .v4(IPv4Address(rawValue: 0x0a63_0000 + $0)) }
  }

  private func distribute(
    _ addresses: [IPAddress], to nodes: Set<String>, loads: [String: Int]
  ) -> [IPAddress: String] {
    var distributor = AddressDistributor(addresses.count, to: nodes, loads: loads)
    var owners: [IPAddress: String] = [:]
    for address in addresses { owners[address] = distributor.assign(address) }
    return owners
  }

  private func totalLoads(_ loads: [String: Int], _ owners: [IPAddress: String]) -> [String: Int] {
    owners.values.reduce(into: loads) { $0[$1, default: 0] += 1 }
  }

  @Test(
    arguments: [
      ([:], 1, 0, 1), ([:], 7, 2, 3), (["a": 5], 4, 2, 5), (["a": 5, "b": 5], 1, 1, 5),
      (["a": 1, "b": 1, "c": 1], 3, 2, 2), (["a": 3, "b": 2, "c": 0], 2, 2, 3),
    ] as [([String: Int], Int, Int, Int)])
  func `New addresses go to the nodes with the fewest addresses`(
    loads: [String: Int], count: Int, fewest: Int, most: Int
  ) {
    let nodes: Set = ["a", "b", "c"]
    let after = totalLoads(loads, distribute(Self.addresses(count), to: nodes, loads: loads))
    #expect(nodes.map { after[$0, default: 0] }.min() == fewest)
    #expect(nodes.map { after[$0, default: 0] }.max() == most)
  }

  /// Each node records its addresses at its own pace, and other nodes recompute the remaining assignments in the
  /// meantime.
  @Test(arguments: 1...40)
  func `The remaining assignments are stable after some are recorded`(count: Int) {
    let nodes: Set = ["a", "b", "c", "d"]
    let loads = ["a": count % 7, "b": count % 3, "c": 2]
    let addresses = Self.addresses(count)
    let all = distribute(addresses, to: nodes, loads: loads)
    for step in 1..<5 {
      let taken = addresses.enumerated().filter { $0.offset % step == 0 }.map(\.element)
      var present = loads
      for address in taken { all[address].map { present[$0, default: 0] += 1 } }
      let rest = distribute(addresses.filter { !taken.contains($0) }, to: nodes, loads: present)
      for (address, node) in rest { #expect(all[address] == node) }
    }
  }

  @Test func `An avoided node gets an address only if there is no other node`() {
    var distributor = AddressDistributor(3, to: ["a", "b"], loads: ["b": 9])
    let address = IPAddress.v4(IPv4Address(rawValue: 0x0a63_0001))
    #expect(distributor.assign(address, avoiding: ["a"]) == "b")
    #expect(distributor.assign(address, avoiding: ["a", "b"]) == "a")
    var empty = AddressDistributor(1, to: [], loads: [:])
    #expect(empty.assign(address) == nil)
  }

  /// Speakers of all versions must compute the same order.
  @Test func `The ranking of nodes for an address never changes`() {
    let address = IPAddress("192.168.1.241") ?? .v4(.unspecified)
    let order = ["node1", "node2", "node3"].sorted {
      AddressDistributor.rank(of: $0, for: address) < AddressDistributor.rank(of: $1, for: address)
    }
    #expect(order == ["node3", "node1", "node2"])
  }
}
