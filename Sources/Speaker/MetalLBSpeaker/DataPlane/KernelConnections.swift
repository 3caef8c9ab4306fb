import NetworkAddresses

/// The TCP connections of all processes on this node, read from `/proc/net/tcp` and `/proc/net/tcp6`.
///
/// ```
///   sl  local_address rem_address   st …
///    0: 010200C0:C35C 020200C0:00B3 01 …
/// ```
///
/// Addresses are written as 32-bit words in host byte order, which is assumed to be little-endian.
struct KernelConnections: Sendable, Hashable {
  /// The remote ports of established connections, keyed by remote address.
  private(set) var remotePorts: [IPAddress: Set<UInt16>] = [:]
  /// The listening TCP ports, across all local addresses.
  private(set) var listeningPorts: Set<UInt16> = []

  init(_ tables: String...) {
    for table in tables {
      for line in table.split(separator: "\n").dropFirst() { add(line) }
    }
  }

  private mutating func add(_ line: Substring) {
    let columns = line.split(separator: " ")
    guard columns.count > 3 else { return }
    // State 0A is TCP_LISTEN, and state 01 is TCP_ESTABLISHED.
    if columns[3] == "0A", let port = columns[1].split(separator: ":").last {
      listeningPorts.formUnion([UInt16(port, radix: 16)].compactMap(\.self))
    }
    guard columns[3] == "01" else { return }
    let parts = columns[2].split(separator: ":")
    guard parts.count == 2, let port = UInt16(parts[1], radix: 16),
      let address = Self.parseAddress(parts[0])
    else { return }
    remotePorts[address, default: []].insert(port)
  }

  private static func parseAddress(_ text: Substring) -> IPAddress? {
    let words = stride(from: 0, to: text.utf8.count, by: 8).compactMap { offset in
      UInt32(text.dropFirst(offset).prefix(8), radix: 16)?.byteSwapped
    }
    let number = words.reduce(UInt128.zero) { $0 << 32 | UInt128($1) }
    switch words.count {
    case 1: return IPAddress(family: .ipv4, number: number)
    case 4: return IPAddress(family: .ipv6, number: number)?.unmapped
    default: return nil
    }
  }

  /// The current connections.
  static var current: Self {
    var connections = Self()
    for name in ["tcp", "tcp6"] { KernelTable.forEachRow(of: name) { connections.add($0[...]) } }
    return connections
  }
}
