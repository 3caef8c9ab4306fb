import CLinuxNetwork
package import NetworkAddresses

/// A netlink socket for nftables. It belongs to the network namespace of the thread that opened it. Any thread
/// may use the socket, but not concurrently.
///
/// The kernel processes each request synchronously. A single change takes microseconds, and a batch of 10,000
/// elements takes a few milliseconds. Listing a large conntrack table can take seconds. All operations require
/// NET_ADMIN.
package struct NetfilterSocket: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  package init() throws(LinuxError) {
    socket = try OwnedDescriptor(cln_netfilter_socket(), "open netfilter socket")
  }

  /// Applies a transaction atomically.
  ///
  /// - Parameter isDryRun: Whether only to find out if the kernel accepts the transaction.
  /// - Throws: The kernel's error for the first rejected command. In that case, nothing has changed.
  package func commit(_ transaction: NetfilterTransaction, isDryRun: Bool = false)
    throws(LinuxError)
  {
    guard !transaction.isEmpty else { return }
    var isAcknowledged = false
    let request = transaction.encode(isDryRun: isDryRun)
    for message in try exchange(request, operation: "update nftables", isDump: false) {
      guard case .acknowledgment(let code) = message.body else { continue }
      isAcknowledged = true
      guard code != 0 else { continue }
      let operations = transaction.operations
      let index = Int(message.sequence)
      throw LinuxError(
        "nftables: \(operations.indices.contains(index) ? operations[index] : "commit")", code: code
      )
    }
    guard isAcknowledged else { throw LinuxError("update nftables", code: EBADMSG) }
  }

  /// Returns the ruleset generation. Every transaction from any process increments it, so an unchanged generation
  /// means that no rule has changed.
  package func generation() throws(LinuxError) -> UInt32 {
    var writer = NetfilterWriter()
    writer.writeMessage(NFT_MSG_GETGEN, sequence: 1) { _ in }
    for message in try exchange(writer.bytes, operation: "read nftables", isDump: false) {
      if case .acknowledgment(let code) = message.body, code != 0 {
        throw LinuxError("read nftables", code: code)
      }
      if case .generation(let number) = message.body { return number }
    }
    throw LinuxError("read nftables", code: EBADMSG)
  }

  /// Returns the number of rules in a table, or 0 if the table does not exist.
  package func ruleCount(in table: String, family: NetfilterFamily = .inet) throws(LinuxError)
    -> Int
  {
    var writer = NetfilterWriter()
    writer.writeMessage(NFT_MSG_GETRULE, flags: NLM_F_DUMP, sequence: 1, family: family.rawValue) {
      $0.writeString(NFTA_RULE_TABLE, table)
    }
    var count = 0
    try exchange(writer.bytes, operation: "list rules", isDump: true, readsRules: false) {
      if case .rule = $0.body { count += 1 }
    }
    return count
  }

  /// Returns the packet count of a named counter, or nil if the counter does not exist.
  package func packetCount(
    of counter: String, in table: String, family: NetfilterFamily
  ) throws(LinuxError) -> UInt64? {
    var writer = NetfilterWriter()
    writer.writeMessage(NFT_MSG_GETOBJ, sequence: 1, family: family.rawValue) {
      $0.writeString(NFTA_OBJ_TABLE, table)
      $0.writeString(NFTA_OBJ_NAME, counter)
      $0.writeInteger(NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER)
    }
    for message in try exchange(writer.bytes, operation: "read counter \(counter)", isDump: false) {
      if case .counter(let packets) = message.body { return packets }
    }
    return nil
  }

  /// Returns the chains in all tables that can drop forwarded packets, either by policy or through a rule. A chain is
  /// listed once for each rule that drops packets.
  package func droppingChains() throws(LinuxError) -> [DroppingChain] {
    var found: [DroppingChain] = []
    for type in [NFT_MSG_GETCHAIN, NFT_MSG_GETRULE] {
      var writer = NetfilterWriter()
      // Family 0 selects all families.
      writer.writeMessage(type, flags: NLM_F_DUMP, sequence: 1, family: 0)
      try exchange(writer.bytes, operation: "list chains and rules", isDump: true) {
        switch $0.body {
        case .chain(let chain?), .rule(let chain?, _): found.append(chain)
        default: break
        }
      }
    }
    return found
  }

  /// Returns the families for which a rule in any table does strict reverse path filtering (RFC 3704 §2.2), with
  /// `fib saddr . iif` or the `rpfilter` match of iptables. Conditions on interfaces and addresses are ignored.
  package func reversePathFilterFamilies() throws(LinuxError) -> Set<AddressFamily> {
    var writer = NetfilterWriter()
    writer.writeMessage(NFT_MSG_GETRULE, flags: NLM_F_DUMP, sequence: 1, family: 0)
    var found: Set<AddressFamily> = []
    try exchange(writer.bytes, operation: "list rules", isDump: true) {
      if case .rule(_, let families) = $0.body { found.formUnion(families) }
    }
    return found
  }

  /// Returns the keys of all elements in a set, and throws if the set does not exist. Shortly after a set has grown by
  /// thousands of elements, the kernel may list some elements twice and omit others.
  package func keys(
    of set: String, in table: String, family: NetfilterFamily = .inet
  ) throws(LinuxError) -> [[UInt8]] {
    var writer = NetfilterWriter()
    writer.writeMessage(NFT_MSG_GETSETELEM, flags: NLM_F_DUMP, sequence: 1, family: family.rawValue)
    {
      $0.writeString(NFTA_SET_ELEM_LIST_TABLE, table)
      $0.writeString(NFTA_SET_ELEM_LIST_SET, set)
    }
    return try exchange(writer.bytes, operation: "list set \(set)", isDump: true).flatMap {
      message in
      guard case .elements(let keys) = message.body else { return [[UInt8]]() }
      return keys
    }
  }

  /// Returns the restartable conntrack entries whose destination is translated, or those whose destination is not.
  ///
  /// - Parameter isIncluded: Selects the entries to return. During a port scan, there are too many to keep in memory.
  package func restartableConnections(
    isTranslated: Bool, where isIncluded: (RestartableConnection) -> Bool
  ) throws(LinuxError) -> [RestartableConnection] {
    var writer = NetfilterWriter()
    writer.writeMessage(IPCTNL_MSG_CT_GET, flags: NLM_F_DUMP, sequence: 1, family: 0) {
      // No status bit shows a translation by IPVS.
      guard !isTranslated else { return }
      // Kernels before 5.18 ignore this filter and list all connections.
      $0.writeInteger(CTA_STATUS, UInt32(0))
      $0.writeInteger(
        CTA_STATUS_MASK,
        RestartableConnection.translatedStatus | RestartableConnection.repliedStatus)
    }
    var found: [RestartableConnection] = []
    try exchange(writer.bytes, operation: "list connections", isDump: true) {
      if case .restartableConnection(let connection) = $0.body,
        isTranslated == (connection.translatedDestination != nil), isIncluded(connection)
      {
        found.append(connection)
      }
    }
    return found
  }

  /// Calls `body` for each open TCP connection that has destination NAT. The connections are streamed because there may
  /// be too many to keep in memory. Each call makes the kernel walk its whole conntrack table.
  package func forEachTranslatedConnection(
    _ body: (TranslatedConnection) -> Void
  ) throws(LinuxError) {
    var writer = NetfilterWriter()
    writer.writeMessage(IPCTNL_MSG_CT_GET, flags: NLM_F_DUMP, sequence: 1, family: 0) {
      $0.writeInteger(CTA_STATUS, TranslatedConnection.requiredStatus)
      $0.writeInteger(CTA_STATUS_MASK, TranslatedConnection.requiredStatus)
    }
    try exchange(writer.bytes, operation: "list connections", isDump: true) {
      if case .translatedConnection(let connection) = $0.body { body(connection) }
    }
  }

  /// Deletes conntrack entries, so that the next packet of each connection traverses the rules as a new connection.
  package func deleteConnections(_ connections: [RestartableConnection]) throws(LinuxError) {
    for connection in connections {
      var writer = NetfilterWriter()
      writer.writeMessage(
        IPCTNL_MSG_CT_DELETE, flags: NLM_F_ACK, sequence: 1, family: connection.family
      ) {
        // Without a tuple, the kernel would remove all connections.
        $0.writeAttribute(CTA_TUPLE_ORIG, connection.tuple)
        $0.writeAttribute(CTA_ID, connection.identifier)
        if let zone = connection.zone { $0.writeAttribute(CTA_ZONE, zone) }
      }
      for message in try exchange(writer.bytes, operation: "delete conntrack entry", isDump: false)
      {
        guard case .acknowledgment(let code) = message.body, code != 0, code != ENOENT else {
          continue
        }
        throw LinuxError("delete conntrack entry", code: code)
      }
    }
  }

  /// Sends a request and returns the kernel's complete response.
  private func exchange(
    _ request: [UInt8], operation: String, isDump: Bool
  ) throws(LinuxError) -> [NetfilterMessage] {
    var messages: [NetfilterMessage] = []
    try exchange(request, operation: operation, isDump: isDump) { messages.append($0) }
    return messages
  }

  /// Sends a request and calls `handle` for each message of the kernel's response.
  ///
  /// - Parameters:
  ///   - isDump: Whether the request is a dump. For a dump, this method throws on the first error message.
  ///   - readsRules: Whether to decode the expressions of rules.
  private func exchange(
    _ request: [UInt8], operation: String, isDump: Bool, readsRules: Bool = true,
    handle: (NetfilterMessage) -> Void
  ) throws(LinuxError) {
    try socket.sendNetlink(request, operation: operation)
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let length = cln_route_receive(socket.rawValue, &buffer, UInt32(buffer.count))
      if length == -EAGAIN { return }
      let count = min(Int(try LinuxError.check(length, operation)), buffer.count)
      let datagram = buffer.span.bytes.extracting(0..<count)
      for message in NetfilterMessage.decode(datagram, readsRules: readsRules) {
        if isDump, case .acknowledgment(let code) = message.body, code != 0 {
          throw LinuxError(operation, code: code)
        }
        if message.body == .done { return }
        handle(message)
      }
    }
  }
}
