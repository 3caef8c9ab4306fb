import NetworkAddresses
import Testing

@testable import LinuxNetwork

@Suite struct HostInterfacesTests {
  struct Row: CustomTestStringConvertible {
    var testDescription: String
    var name: String
    var kind: String?
    var address: String
    var prefixLength: Int
    var master: Int32?

    init(
      _ origin: String, _ name: String, kind: String? = "veth",
      address: (String, Int) = ("fe80::1", 64), master: Int32? = nil
    ) {
      (testDescription, self.name, self.kind, self.master) = (origin, name, kind, master)
      (self.address, prefixLength) = address
    }

    func makeInterface() throws -> NetworkInterface {
      let address = try #require(IPAddress(address))
      return NetworkInterface(
        index: 7, name: name, master: master, kind: kind,
        addresses: [InterfaceAddress(address: address, prefixLength: prefixLength)])
    }
  }

  @Test(arguments: [
    Row("Amazon VPC CNI", "eni3f2a9c01b7e"), Row("Azure CNI", "azv3f2a9c01b7e"),
    Row("Calico", "cali3f2a9c01b7e"), Row("Cilium", "lxc3f2a9c01b7e4"),
    Row("Cilium with netkit", "lxc3f2a9c01b7e4", kind: "netkit"),
    Row("ptp", "veth3f2a9c01", address: ("10.244.0.1", 32)),
    Row("ptp with IPv6", "veth3f2a9c01", address: ("fd00::1", 128)),
    Row("bridge", "veth3f2a9c01", master: 3), Row("Docker", "veth3f2a9c0", master: 3),
    Row("OVN-Kubernetes", "3f2a9c01b7e4d55"), Row("Kube-OVN", "3f2a9c01b7e4_h"),
    Row("Antrea", "coredns--3f2a9c", master: 3),
    Row("Calico's overlay", "vxlan.calico", kind: "vxlan", address: ("10.244.0.0", 32)),
    Row("Cilium's overlay", "cilium_vxlan", kind: "vxlan"),
  ])
  func `An interface of the Pod network is ignored unless it is named`(row: Row) throws {
    let change = InterfaceTable.Change.updated(try row.makeInterface())
    var interfaces = HostInterfaces()
    #expect(interfaces.apply([change, .removed(index: 7)]) == [])
    interfaces.includedNames = [row.name]
    #expect(interfaces.apply([change]) == [change])
    interfaces.includedNames = []
    #expect(interfaces.apply([change]) == [.removed(index: 7)])
    #expect(interfaces.all == [])
  }

  @Test(arguments: [
    Row("uplink of a container", "eth0", address: ("172.18.0.2", 16)),
    Row("uplink of a container without an address", "eth1"),
    Row("uplink of a container with a host address", "host0", address: ("192.0.2.1", 32)),
    Row("uplink of a container in a bridge", "eth0", master: 3),
    Row("veth to a VXLAN segment", "up100100"),
    Row("veth with a generated name and a subnet", "up3f2a9c01b7e", address: ("192.0.2.1", 24)),
    Row("USB NIC", "enx00e04c680001", kind: nil),
    Row("bridge of a Docker network", "br-3f2a9c01b7e4", kind: "bridge"),
    Row("EVPN tunnel", "vxlan100", kind: "vxlan"),
  ])
  func `An interface that may lead to clients is kept`(row: Row) throws {
    let interface = try row.makeInterface()
    var interfaces = HostInterfaces()
    #expect(interfaces.apply([.updated(interface)]) == [.updated(interface)])
    #expect(interfaces.all == [interface])
    #expect(interfaces.apply([.removed(index: 7)]) == [.removed(index: 7)])
  }
}
