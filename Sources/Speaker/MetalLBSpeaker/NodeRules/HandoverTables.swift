import Announcement
import Glibc
import LinuxNetwork
import NetworkAddresses
import NodeRules

/// Writes the ``HandoverTable`` of each family, and reads their counters.
struct HandoverTables: Sendable {
  var elementLifetime = HandoverTable.elementLifetime { didSet { lastRules = nil } }
  private var writers: [AddressFamily: TableWriter<IPAddress, HandoverPolicy>] = [:]
  /// The rules of the last write, if it has succeeded.
  private var lastRules: HandoverRules?
  /// The last value of each table's counter of forwarded packets.
  private var packetCounts: [AddressFamily: UInt64] = [:]
  /// The families in which the kernel can forward packets.
  private var supportedFamilies: Set<AddressFamily> = []

  /// Returns whether the kernel has either table.
  static func exist(_ socket: borrowing NetfilterSocket) throws(LinuxError) -> Bool {
    for family in AddressFamily.allCases
    where try count(HandoverTable.counterName, family, socket) != nil {
      return true
    }
    return false
  }

  /// Returns the families whose table has unexpired elements.
  static func forwardingFamilies(_ socket: borrowing NetfilterSocket) -> Set<AddressFamily> {
    var families: Set<AddressFamily> = []
    for family in AddressFamily.allCases {
      let keys = try? socket.keys(
        of: HandoverTable.addressSetName, in: HandoverTable.name, family: .init(family))
      if keys?.isEmpty == false { families.insert(family) }
    }
    return families
  }

  mutating func write(
    _ rules: HandoverRules, through socket: borrowing NetfilterSocket, now: ContinuousClock.Instant,
    report: inout WriteReport
  ) throws(LinuxError) {
    let isRefresh = exchange(&lastRules, with: nil) == rules
    for family in AddressFamily.allCases where !rules.inheritedFamilies.contains(family) {
      let count = try Self.count(HandoverTable.counterName, family, socket) ?? 0
      if let last = packetCounts[family], count > last { report.forwardedPackets += count - last }
      let definition = HandoverTable(family: family, elementLifetime: elementLifetime)
      let table = (isRefresh ? writers[family]?.table : nil) ?? definition.table(for: rules)
      if !table.layout.chains.isEmpty, !supportedFamilies.contains(family) {
        try definition.sample.check(with: socket)
        supportedFamilies.insert(family)
      }
      let isNew = try writers[family, default: TableWriter()].write(
        table, through: socket, now: now, isRefresh: isRefresh, report: &report)
      packetCounts[family] = isNew ? 0 : count
    }
    lastRules = rules
  }

  /// Returns the number of probes that the kernel has counted on each link.
  static func probeCounts(
    to destinations: [LinkAddress: IPAddress], _ socket: borrowing NetfilterSocket
  ) throws(LinuxError) -> [LinkAddress: UInt64] {
    var counts: [LinkAddress: UInt64] = [:]
    for (link, address) in destinations {
      counts[link] = try count(HandoverTable.probeCounterName(address), address.family, socket)
    }
    return counts
  }

  private static func count(
    _ counter: String, _ family: AddressFamily, _ socket: borrowing NetfilterSocket
  ) throws(LinuxError) -> UInt64? {
    try socket.packetCount(of: counter, in: HandoverTable.name, family: NetfilterFamily(family))
  }
}

extension HandoverProbe {
  /// Sends the probe. Like `dup`, a raw socket looks up the route to the next hop instead of the packet's destination.
  /// Errors are ignored, because the receiver reports that no probe arrives.
  func send() {
    let type = CInt(SOCK_RAW.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let descriptor = socket(nextHop.family == .ipv4 ? AF_INET : AF_INET6, type, CInt(IPPROTO_RAW))
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    try? DatagramSocket.send(packet, to: TransportAddress(nextHop, port: 0), from: descriptor)
  }
}

extension NodeInterface {
  /// Returns nil for the loopback interface, and for an interface that is down.
  init?(_ interface: NetworkInterface) {
    guard interface.flags.contains(.up), !interface.flags.contains(.loopback) else { return nil }
    self.init(
      name: interface.name, kind: interface.kind, macAddress: interface.macAddress,
      addresses: interface.addresses, hasMaster: interface.master != nil)
  }

  /// Reads the interfaces of the calling thread's network namespace.
  static func all() throws(LinuxError) -> [NodeInterface] {
    try NetworkInterface.all().compactMap(NodeInterface.init)
  }
}
