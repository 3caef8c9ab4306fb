import CLinuxNetwork

/// A connection to nftables in the network namespace of the thread that opens it. Other threads may use it, one at a time.
///
/// The kernel carries out each request before the call that sends it returns, so nothing here waits for long: a change takes
/// microseconds, and ten thousand elements some milliseconds. All needs NET_ADMIN.
package struct NetfilterSocket: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  package init() throws(LinuxError) {
    socket = try OwnedDescriptor(cln_netfilter_socket(), "open netfilter socket")
  }

  /// Throws what the kernel says of the first command that it refuses. Then nothing has changed.
  package func commit(_ transaction: NetfilterTransaction) throws(LinuxError) {
    guard !transaction.isEmpty else { return }
    var isAnswered = false
    for message in try exchange(transaction.encode(), "update nftables", isDump: false) {
      guard case .answer(let code) = message.body else { continue }
      isAnswered = true
      guard code != 0 else { continue }
      let purposes = transaction.purposes
      let index = Int(message.sequence)
      throw LinuxError(
        "nftables: \(purposes.indices.contains(index) ? purposes[index] : "commit")", code: code)
    }
    guard isAnswered else { throw LinuxError("update nftables", code: EBADMSG) }
  }

  /// The number of transactions so far, of all programs. While it is the same, no rule has changed.
  package func generation() throws(LinuxError) -> UInt32 {
    var writer = NetfilterWriter()
    writer.message(NFT_MSG_GETGEN, sequence: 1) { _ in }
    for message in try exchange(writer.bytes, "read nftables", isDump: false) {
      if case .generation(let number) = message.body { return number }
    }
    throw LinuxError("read nftables", code: EBADMSG)
  }

  /// The number of rules in a table, 0 when there is none of this name.
  package func ruleCount(in table: String) throws(LinuxError) -> Int {
    var writer = NetfilterWriter()
    writer.message(NFT_MSG_GETRULE, flags: NLM_F_DUMP, sequence: 1) {
      $0.text(NFTA_RULE_TABLE, table)
    }
    return try exchange(writer.bytes, "list rules", isDump: true).count {
      if case .rule = $0.body { true } else { false }
    }
  }

  /// The chains of all tables in which forwarded packets can end: those that drop what no rule accepts, and those with a rule that
  /// drops packets. The latter come once for each such rule.
  package func droppingChains() throws(LinuxError) -> [DroppingChain] {
    var found: [DroppingChain] = []
    for type in [NFT_MSG_GETCHAIN, NFT_MSG_GETRULE] {
      var writer = NetfilterWriter()
      // Family 0 stands for all.
      writer.message(type, flags: NLM_F_DUMP, sequence: 1, family: 0)
      for message in try exchange(writer.bytes, "list chains and rules", isDump: true) {
        switch message.body {
        case .chain(let chain?), .rule(let chain?): found.append(chain)
        default: continue
        }
      }
    }
    return found
  }

  /// The keys of all elements of a set. Throws when there is no such set. For a moment after a set has grown by thousands, the
  /// kernel lists some elements twice, and leaves out others.
  package func keys(of set: String, in table: String) throws(LinuxError) -> [[UInt8]] {
    var writer = NetfilterWriter()
    writer.message(NFT_MSG_GETSETELEM, flags: NLM_F_DUMP, sequence: 1) {
      $0.text(NFTA_SET_ELEM_LIST_TABLE, table)
      $0.text(NFTA_SET_ELEM_LIST_SET, set)
    }
    return try exchange(writer.bytes, "list set \(set)", isDump: true).flatMap { message in
      guard case .elements(let keys) = message.body else { return [[UInt8]]() }
      return keys
    }
  }

  /// The connections in connection tracking without an answer and without translation.
  package func unansweredConnections() throws(LinuxError) -> [UnansweredConnection] {
    var writer = NetfilterWriter()
    writer.message(IPCTNL_MSG_CT_GET, flags: NLM_F_DUMP, sequence: 1, family: 0) {
      // Kernels before 5.18 list all connections.
      $0.number(CTA_STATUS, UInt32(0))
      $0.number(CTA_STATUS_MASK, UnansweredConnection.excludedStatus)
    }
    return try exchange(writer.bytes, "list connections", isDump: true).compactMap {
      guard case .connection(let connection) = $0.body else { return nil }
      return connection
    }
  }

  /// Has the next packet of each connection go through all rules again, as if it were the first one.
  package func forget(_ connections: [UnansweredConnection]) throws(LinuxError) {
    for connection in connections {
      var writer = NetfilterWriter()
      writer.message(
        IPCTNL_MSG_CT_DELETE, flags: NLM_F_ACK, sequence: 1, family: connection.family
      ) {
        // Without a tuple, the kernel would remove all connections.
        $0.value(CTA_TUPLE_ORIG, connection.tuple)
        $0.value(CTA_ID, connection.identifier)
        if let zone = connection.zone { $0.value(CTA_ZONE, zone) }
      }
      for message in try exchange(writer.bytes, "delete conntrack entry", isDump: false) {
        guard case .answer(let code) = message.body, code != 0, code != ENOENT else { continue }
        throw LinuxError("delete conntrack entry", code: code)
      }
    }
  }

  /// Sends a request and reads all that the kernel answers.
  ///
  /// - Parameter isDump: an error ends the answer, and is thrown.
  private func exchange(
    _ request: [UInt8], _ operation: String, isDump: Bool
  ) throws(LinuxError) -> [NetfilterMessage] {
    _ = try LinuxError.check(
      request.withUnsafeBytes { cln_route_send(socket.rawValue, $0.baseAddress, UInt32($0.count)) },
      operation)
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    var messages: [NetfilterMessage] = []
    while true {
      let length = buffer.withUnsafeMutableBytes {
        cln_route_receive(socket.rawValue, $0.baseAddress, UInt32($0.count))
      }
      if length == -EAGAIN { return messages }
      let count = min(Int(try LinuxError.check(length, operation)), buffer.count)
      for message in NetfilterMessage.decode(buffer.span.bytes.extracting(0..<count)) {
        if isDump, case .answer(let code) = message.body, code != 0 {
          throw LinuxError(operation, code: code)
        }
        if message.body == .done { return messages }
        messages.append(message)
      }
    }
  }
}
