import LinuxNetwork
import NetworkAddresses
import Testing

@Suite struct InterfaceTableTests {
  private let eth0 = NetworkInterface(index: 2, name: "eth0", flags: [.up])
  private let eth1 = NetworkInterface(index: 3, name: "eth1", flags: [.up])

  private func address(_ text: String) throws -> InterfaceAddress {
    InterfaceAddress(address: try #require(IPAddress(text)), prefixLength: 24)
  }

  @Test func `A repeated message produces no change`() throws {
    var table = InterfaceTable()
    #expect(table.change(after: .link(eth0)) == .updated(eth0))
    #expect(table.change(after: .link(eth0)) == nil)
    let one = try address("10.0.0.1")
    var expected = eth0
    expected.addresses = [one]
    #expect(table.change(after: .address(one, interface: 2)) == .updated(expected))
    #expect(table.change(after: .address(one, interface: 2)) == nil)
  }

  @Test func `An address may arrive before its link`() throws {
    var table = InterfaceTable()
    let one = try address("10.0.0.1")
    #expect(table.change(after: .address(one, interface: 2)) == nil)
    var expected = eth0
    expected.addresses = [one]
    #expect(table.change(after: .link(eth0)) == .updated(expected))
  }

  @Test func `Removing a link removes its addresses`() throws {
    var table = InterfaceTable()
    _ = table.change(after: .link(eth0))
    _ = table.change(after: .address(try address("10.0.0.1"), interface: 2))
    #expect(table.change(after: .linkRemoved(index: 2)) == .removed(index: 2))
    #expect(table.change(after: .linkRemoved(index: 2)) == nil)
    #expect(table.change(after: .link(eth0)) == .updated(eth0))
  }

  @Test func `The same address with two prefix lengths is two entries`() throws {
    var table = InterfaceTable()
    _ = table.change(after: .link(eth0))
    let ip = try #require(IPAddress("10.0.0.1"))
    let short = InterfaceAddress(address: ip, prefixLength: 24)
    let long = InterfaceAddress(address: ip, prefixLength: 32)
    _ = table.change(after: .address(short, interface: 2))
    _ = table.change(after: .address(long, interface: 2))
    _ = table.change(after: .addressRemoved(ip, prefixLength: 24, interface: 2))
    #expect(table.interface(index: 2)?.addresses == [long])
  }

  @Test func `Links and addresses that are missing from a dump are removed`() throws {
    var table = InterfaceTable()
    let one = try address("10.0.0.1")
    let two = try address("10.0.0.2")
    for link in [eth0, eth1] { _ = table.change(after: .link(link)) }
    for address in [one, two] { _ = table.change(after: .address(address, interface: 2)) }
    table.beginDump()
    #expect(table.change(after: .link(eth0)) == nil)
    #expect(table.change(after: .address(two, interface: 2)) == nil)
    var expected = eth0
    expected.addresses = [two]
    table.endDump()
    #expect(table.takeChanges() == [.removed(index: 3), .updated(expected)])
    #expect(table.interfaces == [expected])
    table.endDump()
    #expect(table.takeChanges() == [])
  }

  @Test func `A notification during a dump is applied`() {
    var table = InterfaceTable()
    table.beginDump()
    _ = table.change(after: .link(eth0))
    _ = table.change(after: .link(eth1))
    #expect(table.change(after: .linkRemoved(index: 2)) == .removed(index: 2))
    table.endDump()
    #expect(table.takeChanges() == [])
    #expect(table.interfaces == [eth1])
  }

  @Test func `Changes of addresses are merged, and changes of a link are not`() throws {
    var table = InterfaceTable()
    for link in [eth0, eth1] { _ = table.change(after: .link(link)) }
    let addresses = try ["10.0.0.2", "10.0.0.1"].map(address)
    var (down, up, other) = (NetworkInterface(index: 2, name: "eth0"), eth0, eth1)
    for link in [down, up] { table.apply(.link(link)) }
    for address in addresses {
      for index: Int32 in [2, 3] { table.apply(.address(address, interface: index)) }
    }
    (down.addresses, up.addresses, other.addresses) = (addresses, addresses, addresses)
    #expect(table.takeChanges() == [.updated(down), .updated(up), .updated(other)])
  }
}

extension InterfaceTable {
  fileprivate mutating func change(after message: RouteMessage.Body) -> Change? {
    apply(message)
    return takeChanges().first
  }
}
