import Announcement
import NetworkAddresses
import Testing

@testable import NodeRules

@Suite struct ConnectionCounterTests {
  private static func address(_ number: Int) -> IPAddress {
    .v4(IPv4Address(rawValue: UInt32(number)))
  }

  private static func interface(_ name: String, _ kind: String?, _ number: Int? = nil)
    -> NodeInterface
  {
    let addresses = number.map { [InterfaceAddress(address: address($0), prefixLength: 24)] }
    return NodeInterface(name: name, kind: kind, addresses: addresses ?? [])
  }

  private let web = address(0x0a00_0064)
  private let mail = address(0x0a00_0065)
  private let client = address(3)
  private let interfaces = [
    interface("br0", "bridge", 0x0a00_0001), interface("eth1", nil, 0x0a01_0001),
    interface("eth2", "veth", 0x0a02_0001), interface("cni0", "bridge", 0x0af4_0001),
    interface("cali1", "veth"), interface("lxc1", "netkit"),
  ]

  private func makeCounter(previous: ConnectionScan.Result? = nil) -> ConnectionCounter {
    let links = HandoverLinks(interfaces: interfaces, node: nil, serviceAddresses: [web, mail])
    return ConnectionCounter(
      ConnectionScan(
        addresses: [web, mail], network: links, filteredLinks: previous?.filteredLinks ?? [:]))
  }

  @Test func `Local clients are excluded, and clients beyond the limit are still counted`() {
    let clientCount = ConnectionCounter.pairLimit + 10
    var counter = makeCounter()
    for service in [web, mail] { counter.add(from: client, to: service) }
    for number in 0..<clientCount { counter.add(from: Self.address(100 + number), to: web) }
    counter.add(from: client, to: web)
    counter.add(from: Self.address(100), to: Self.address(7))
    let result = counter.result(interfaces: interfaces) {
      ClientRoute(interface: "br0", isLocal: $0 == client)
    } isStrict: { _, _ in
      true
    }
    #expect(result.counts == [web: clientCount])
  }

  @Test(arguments: [
    ("br0", false, false), ("eth1", false, true), ("eth2", false, true), ("cni0", true, false),
    ("cali1", true, false), ("lxc1", true, false),
  ])
  func `The counter and the rules agree on which clients are Pods`(
    name: String, isPod: Bool, isFiltered: Bool
  ) {
    func result(of counter: ConnectionCounter) -> ConnectionScan.Result {
      counter.result(interfaces: interfaces) { _ in
        ClientRoute(interface: name)
      } isStrict: { _, _ in
        true
      }
    }
    var counter = makeCounter()
    counter.add(from: client, to: web)
    let first = result(of: counter)
    #expect(first.counts.isEmpty == isPod && first.filteredLinks.isEmpty != isFiltered)
    // The client is checked again after its connection has closed.
    #expect(result(of: makeCounter(previous: first)).filteredLinks == first.filteredLinks)

    var rules = HandoverRules()
    rules.setInterfaces(interfaces, links: [Self.address(0x0a00_0001)])
    #expect((!rules.uplinks.contains(name) || rules.podSubnets[name] != nil) == isPod)
  }
}
