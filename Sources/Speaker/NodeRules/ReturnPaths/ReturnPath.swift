package import NetworkAddresses

/// A router on one of this node's interfaces.
package struct NextHop: Sendable, Hashable {
  package var address: IPAddress
  /// The index of the interface.
  package var interface: Int32

  package init(_ address: IPAddress, interface: Int32) {
    (self.address, self.interface) = (address, interface)
  }
}

/// A route for the replies of connections that arrive on one interface.
package struct ReturnPath: Sendable, Hashable {
  /// The number that selects the mark and the routing table. It is unique within an IP family.
  package var number: Int
  package var nextHop: NextHop
  package var interfaceName: String
  /// The subnets whose clients are reached without the router.
  package var subnets: Set<CIDRBlock> = []
  /// The destinations of the requests.
  package var ranges: [AddressRange] = []
  /// The router's MAC address, if the kernel cannot resolve it.
  package var staticMACAddress: MACAddress?
  /// The router's MAC address, if the router is a BGP peer. The requests that a peer forwards take its own path,
  /// although other paths on the interface cover the same ranges.
  package var peerMACAddress: MACAddress?

  package var family: AddressFamily { nextHop.address.family }
}

/// The marks, routing tables and rule priorities of return paths.
///
/// The marks have five bits. The upper four hold the number of a path, and the lowest is ``sameInterfaceFlag``.
///
/// | | Default | Used by other software |
/// |---|---|---|
/// | Marks | `0x7c` | Cilium `0x1f80`, portmap `0x2000`, kube-proxy `0xc000`, Calico and Cilium `0xffff0000` |
/// | Tables | 20100 to 20114 | Calico 1 to 250, Cilium up to 2005, OVN-Kubernetes 7 and 1000 plus an interface index |
/// | Priorities | 300 and 301 | Calico 99, Cilium 9 to 111, which moves the rule for the local table to 100; OVN-Kubernetes 30 and 2000 to 6000 |
package struct ReturnPathSettings: Sendable, Hashable {
  package static let pathNumbers = 1...15

  /// Whether the default mask is `0x1f000000`. OVN-Kubernetes reserves no bits, and uses whole values up to `0x1745ec` as
  /// marks, which the rules for the mask `0x7c` would match.
  package var avoidsOVNMarks = false
  private let configuredMarkBit: UInt32?
  private let firstTable: UInt32
  package let firstRulePriority: UInt32

  /// The defaults.
  package init() {
    configuredMarkBit = nil
    firstTable = 20_100
    firstRulePriority = 300
  }

  /// Replaces the defaults with the values that are set. Returns nil if a value is out of range.
  package init?(firstMarkBit: Int?, firstTable: Int?, firstRulePriority: Int?) {
    let defaults = Self()
    let bit = firstMarkBit ?? Int(defaults.firstMarkBit)
    let table = firstTable ?? Int(defaults.firstTable)
    let priority = firstRulePriority ?? Int(defaults.firstRulePriority)
    guard 0...27 ~= bit, 256...Int(Int32.max) ~= table, 1...32_764 ~= priority else { return nil }
    configuredMarkBit = firstMarkBit.map { UInt32($0) }
    self.firstTable = UInt32(table)
    self.firstRulePriority = UInt32(priority)
  }

  private var firstMarkBit: UInt32 { configuredMarkBit ?? (avoidsOVNMarks ? 24 : 2) }

  /// The bit that marks a reply that has arrived on the interface through which it must leave.
  package var sameInterfaceFlag: UInt32 { 1 << firstMarkBit }
  package var numberMask: UInt32 { mark(of: Self.pathNumbers.upperBound) }
  package var mask: UInt32 { numberMask | sameInterfaceFlag }

  package func mark(of number: Int) -> UInt32 { UInt32(number) << (firstMarkBit + 1) }
  package func table(of number: Int) -> UInt32 { firstTable + UInt32(number - 1) }
}

/// An interface that has carrier and uses ARP and NDP.
package struct ReturnPathInterface: Sendable, Hashable {
  package var index: Int32
  package var name: String
  /// The addresses of the interface, without IPv6 link-local addresses.
  package var addresses: [InterfaceAddress]
  /// Whether OVN-Kubernetes intercepts the interface's Service traffic before the host can route it.
  package var isSharedGatewayBridge = false

  package init(index: Int32, name: String, addresses: [InterfaceAddress]) {
    (self.index, self.name, self.addresses) = (index, name, addresses)
  }

  /// Returns the node's address in the subnet of a neighbor, or nil if it has none.
  func source(for neighbor: IPAddress) -> IPAddress? {
    addresses.filter { $0.subnet?.contains(neighbor) == true }.source(for: neighbor)
  }

  /// Returns what has to change in the node's settings before a return path works, or nil if nothing does.
  ///
  /// - Parameter sysctl: Returns the value of a file in `/proc/sys`, or nil if it cannot be read.
  func obstacle(_ family: AddressFamily, sysctl: (String) -> Int?) -> String? {
    if isSharedGatewayBridge {
      return
        "does not route the Service traffic of \(name), because OVN-Kubernetes runs in shared gateway mode: switch to local gateway mode (routingViaHost: true)"
    }
    // In the name of a sysctl, a slash stands for the dot in a name such as eth1.50.
    let prefix = "net.ipv4.conf.\(String(name.map { $0 == "." ? "/" : $0 }))"
    guard family == .ipv4 else {
      return sysctl("net/ipv6/conf/all/forwarding") == 0
        ? "does not forward IPv6 packets: set net.ipv6.conf.all.forwarding to 1" : nil
    }
    if sysctl("net/ipv4/conf/\(name)/forwarding") == 0 {
      return "does not forward packets from \(name): set \(prefix).forwarding to 1"
    }
    func effective(_ key: String) -> Int {
      ["all", name].map { sysctl("net/ipv4/conf/\($0)/\(key)") ?? 0 }.reduce(0, max)
    }
    // On an interface without an IPv4 address, the loose mode is as strict as the strict mode.
    let filter = effective("rp_filter")
    let isStrict = filter == 1 || filter > 1 && !addresses.contains { $0.address.family == .ipv4 }
    guard isStrict, effective("src_valid_mark") == 0 else { return nil }
    return
      "drops requests from clients that its main routing table does not reach through \(name), because rp_filter is \(filter): set \(prefix).src_valid_mark to 1"
  }
}
