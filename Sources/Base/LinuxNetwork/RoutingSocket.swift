import CLinuxNetwork
import Glibc
package import NetworkAddresses

/// A netlink socket that manages one owner's routes, policy routing rules and neighbor entries. It belongs to the
/// network namespace of the thread that opened it. Requires Linux 5.0, and NET_ADMIN for changes.
package struct RoutingSocket: ~Copyable {
  private let socket: OwnedDescriptor
  private let owner: UInt8

  /// - Parameter owner: The routing protocol number that distinguishes the owner's entries from all others.
  package init(owner: UInt8) throws(LinuxError) {
    let socket = try OwnedDescriptor(cln_route_socket(0), "open route socket")
    // With strict checking, the kernel filters route dumps. A node can have a full Internet routing table.
    var isEnabled: Int32 = 1
    let netlinkLevel: Int32 = 270
    guard setsockopt(socket.rawValue, netlinkLevel, NETLINK_GET_STRICT_CHK, &isEnabled, 4) == 0
    else {
      throw LinuxError("enable filtered route dumps", code: errno)
    }
    self.socket = socket
    self.owner = owner
  }

  /// Returns the owner's entries.
  package func entries() throws(LinuxError) -> Set<RoutingEntry> {
    var found = try dump(RTM_GETRULE) + dump(RTM_GETNEIGH)
    for family in AddressFamily.allCases { found += try dump(RTM_GETROUTE, family, owner: owner) }
    return Set(found.filter { $0.owner == owner }.map(\.entry))
  }

  /// Returns whether another owner has a route in the table, or a rule that refers to the table.
  package func isUsedByOthers(table: UInt32, _ family: AddressFamily) throws(LinuxError) -> Bool {
    try (dump(RTM_GETRULE) + dump(RTM_GETROUTE, family, table: table)).contains { entry, owner in
      guard owner != self.owner else { return false }
      return switch entry {
      case .route(let destination, _, _, let number):
        (destination.family, number) == (family, table)
      case .rule(let rule): (rule.family, rule.table) == (family, table)
      case .neighbor: false
      }
    }
  }

  /// Adds an entry. A route or a neighbor entry replaces an existing one with the same destination.
  package func add(_ entry: RoutingEntry) throws(LinuxError) {
    try socket.exchange(entry.encodeRequest(isAdding: true, owner: owner), "add \(entry.kind)")
  }

  /// Deletes an entry if it exists.
  package func delete(_ entry: RoutingEntry) throws(LinuxError) {
    try socket.exchange(
      entry.encodeRequest(isAdding: false, owner: owner), "delete \(entry.kind)",
      ignoring: [ENOENT, ESRCH, ENODEV])
  }

  private typealias Entries = [(entry: RoutingEntry, owner: UInt8)]

  private func dump(
    _ type: Int, _ family: AddressFamily? = nil, owner: UInt8 = 0, table: UInt32? = nil
  ) throws(LinuxError) -> Entries {
    var attributes = NetfilterWriter()
    if let table { attributes.writeAttribute(RTA_TABLE, [UInt8](hostOrder: table)) }
    let header: [UInt8] = [family?.socketFamilyByte ?? 0, 0, 0, 0, 0, owner, 0, 0, 0, 0, 0, 0]
    let request = NetlinkHeader.encodeRequest(
      type: type, flags: NLM_F_DUMP, sequence: 1, payload: header + attributes.bytes)
    var entries: Entries = []
    // A table does not exist before its first route is added.
    try socket.exchange(request, "list routing entries", ignoring: [ENOENT]) { type, payload in
      if let entry = RoutingEntry.decode(type: type, payload) { entries.append(entry) }
    }
    return entries
  }
}

extension RoutingEntry {
  fileprivate var kind: String {
    switch self {
    case .route: "route"
    case .rule: "routing rule"
    case .neighbor: "neighbor entry"
    }
  }
}
