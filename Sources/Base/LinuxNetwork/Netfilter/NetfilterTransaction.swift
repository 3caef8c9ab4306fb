import CLinuxNetwork

/// A batch of commands for one nftables table. The kernel applies them atomically.
package struct NetfilterTransaction: Sendable {
  /// The maximum number of elements per message. The element list attribute has a 16-bit length field, and an element
  /// takes up to 84 bytes if its chain name is at most 23 bytes long.
  private static let maximumElementsPerMessage = 700

  private let table: String
  private let family: NetfilterFamily
  private var writer = NetfilterWriter()
  /// A description of each message for error reporting, indexed by sequence number.
  private(set) var operations = ["begin"]

  package init(table: String, family: NetfilterFamily = .inet) {
    self.family = family
    self.table = table
    writer.writeMessage(
      type: UInt16(NLMSG_MIN_TYPE), flags: 0, sequence: 0, family: 0,
      resource: UInt16(NFNL_SUBSYS_NFTABLES))
  }

  /// Returns a transaction that starts by removing a table, whether or not it exists.
  package static func removing(table: String, family: NetfilterFamily = .inet) -> Self {
    var transaction = Self(table: table, family: family)
    transaction.addTable()
    transaction.deleteTable()
    return transaction
  }

  package var isEmpty: Bool { operations.count == 1 }

  /// Creates the table if it does not already exist.
  package mutating func addTable() {
    let table = table
    appendCommand(NFT_MSG_NEWTABLE, flags: NLM_F_CREATE, operation: "add table \(table)") {
      $0.writeString(NFTA_TABLE_NAME, table)
    }
  }

  /// Deletes the table and all of its contents.
  package mutating func deleteTable() {
    let table = table
    appendCommand(NFT_MSG_DELTABLE, operation: "delete table \(table)") {
      $0.writeString(NFTA_TABLE_NAME, table)
    }
  }

  package mutating func add(_ set: NetfilterSet) {
    let (table, identifier) = (table, UInt32(truncatingIfNeeded: operations.count))
    appendCommand(NFT_MSG_NEWSET, flags: NLM_F_CREATE, operation: "add set \(set.name)") { writer in
      writer.writeString(NFTA_SET_TABLE, table)
      writer.writeString(NFTA_SET_NAME, set.name)
      writer.writeInteger(NFTA_SET_ID, identifier)
      var flags = set.timeout == nil ? 0 : NFT_SET_TIMEOUT.rawValue
      if set.hasIntervals { flags |= NFT_SET_INTERVAL.rawValue | NFT_SET_CONCAT.rawValue }
      if set.isVerdictMap {
        flags |= NFT_SET_MAP.rawValue
        writer.writeInteger(NFTA_SET_DATA_TYPE, NFT_DATA_VERDICT.rawValue)
      } else if !set.valueFields.isEmpty {
        flags |= NFT_SET_MAP.rawValue
        writer.writeInteger(NFTA_SET_DATA_TYPE, set.valueFields.dataType)
        writer.writeInteger(NFTA_SET_DATA_LEN, set.valueFields.length)
      }
      writer.writeInteger(NFTA_SET_FLAGS, flags)
      writer.writeInteger(NFTA_SET_KEY_TYPE, set.keyFields.dataType)
      writer.writeInteger(NFTA_SET_KEY_LEN, set.keyFields.length)
      if let timeout = set.timeout {
        writer.writeInteger(NFTA_SET_TIMEOUT, UInt64(max(1, timeout / .milliseconds(1))))
      }
      guard set.hasIntervals else { return }
      writer.writeNested(NFTA_SET_DESC) {
        $0.writeNested(NFTA_SET_DESC_CONCAT) {
          for part in set.keyFields {
            $0.writeNested(NFTA_LIST_ELEM) { $0.writeInteger(NFTA_SET_FIELD_LEN, part.length) }
          }
        }
      }
    }
  }

  package mutating func add(_ chain: NetfilterChain) {
    let table = table
    appendCommand(NFT_MSG_NEWCHAIN, flags: NLM_F_CREATE, operation: "add chain \(chain.name)") {
      writer in
      writer.writeString(NFTA_CHAIN_TABLE, table)
      writer.writeString(NFTA_CHAIN_NAME, chain.name)
      guard let hook = chain.hook else { return }
      writer.writeNested(NFTA_CHAIN_HOOK) {
        $0.writeInteger(NFTA_HOOK_HOOKNUM, hook.point.rawValue)
        $0.writeInteger(NFTA_HOOK_PRIORITY, hook.priority)
      }
      writer.writeString(NFTA_CHAIN_TYPE, hook.kind.rawValue)
    }
  }

  /// Adds a chain with its rules.
  package mutating func add(_ chain: NetfilterChain, rules: [[NetfilterExpression]]) {
    add(chain)
    for rule in rules { addRule(rule, to: chain.name) }
  }

  /// Deletes a chain and its rules. The transaction fails if anything still jumps to the chain.
  package mutating func deleteChain(_ name: String) {
    let table = table
    appendCommand(NFT_MSG_DELCHAIN, operation: "delete chain \(name)") {
      $0.writeString(NFTA_CHAIN_TABLE, table)
      $0.writeString(NFTA_CHAIN_NAME, name)
    }
  }

  /// Creates a named packet counter.
  package mutating func addCounter(_ name: String) {
    let table = table
    appendCommand(NFT_MSG_NEWOBJ, flags: NLM_F_CREATE, operation: "add counter \(name)") {
      $0.writeString(NFTA_OBJ_TABLE, table)
      $0.writeString(NFTA_OBJ_NAME, name)
      $0.writeInteger(NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER)
      $0.writeNested(NFTA_OBJ_DATA) { $0.writeInteger(NFTA_COUNTER_PACKETS, UInt64(0)) }
    }
  }

  /// Appends a rule to a chain.
  package mutating func addRule(_ expressions: [NetfilterExpression], to chain: String) {
    let table = table
    appendCommand(
      NFT_MSG_NEWRULE, flags: NLM_F_CREATE | NLM_F_APPEND, operation: "add a rule to chain \(chain)"
    ) {
      $0.writeString(NFTA_RULE_TABLE, table)
      $0.writeString(NFTA_RULE_CHAIN, chain)
      $0.writeNested(NFTA_RULE_EXPRESSIONS) {
        for expression in expressions { $0.writeExpression(expression) }
      }
    }
  }

  /// Adds elements with a fresh timeout. Elements that are already in the set keep their existing timeout.
  package mutating func add(_ elements: [NetfilterElement], to set: String) {
    appendElementCommands(
      elements, of: set, type: NFT_MSG_NEWSETELEM, flags: NLM_F_CREATE,
      operation: "add elements to set \(set)")
  }

  /// Removes elements. The transaction fails if any of them is no longer in the set.
  package mutating func remove(_ elements: [NetfilterElement], from set: String) {
    appendElementCommands(
      elements, of: set, type: NFT_MSG_DELSETELEM, flags: 0,
      operation: "remove elements from set \(set)")
  }

  private mutating func appendElementCommands(
    _ elements: [NetfilterElement], of set: String, type: nf_tables_msg_types, flags: Int32,
    operation: String
  ) {
    let table = table
    for start in stride(from: 0, to: elements.count, by: Self.maximumElementsPerMessage) {
      let end = min(start + Self.maximumElementsPerMessage, elements.count)
      appendCommand(type, flags: flags, operation: operation) {
        $0.writeString(NFTA_SET_ELEM_LIST_TABLE, table)
        $0.writeString(NFTA_SET_ELEM_LIST_SET, set)
        $0.writeNested(NFTA_SET_ELEM_LIST_ELEMENTS) {
          for element in elements[start..<end] {
            $0.writeNested(NFTA_LIST_ELEM) {
              $0.writeData(NFTA_SET_ELEM_KEY, element.key)
              if let last = element.keyEnd { $0.writeData(NFTA_SET_ELEM_KEY_END, last) }
              if let value = element.value { $0.writeData(NFTA_SET_ELEM_DATA, value) }
              guard let verdict = element.verdict else { return }
              $0.writeNested(NFTA_SET_ELEM_DATA) {
                $0.writeNested(NFTA_DATA_VERDICT) { $0.writeVerdict(verdict) }
              }
            }
          }
        }
      }
    }
  }

  private mutating func appendCommand(
    _ type: nf_tables_msg_types, flags: Int32 = 0, operation: String,
    _ attributes: (inout NetfilterWriter) -> Void
  ) {
    writer.writeMessage(
      type, flags: flags, sequence: UInt32(truncatingIfNeeded: operations.count),
      family: family.rawValue, attributes)
    operations.append(operation)
  }

  /// Encodes the transaction as one datagram. The kernel responds to the last command and to every command that it
  /// rejects.
  ///
  /// - Parameter isDryRun: Whether to omit the end of the batch. The kernel then validates and discards it, as for
  ///   `nft --check`.
  func encode(isDryRun: Bool = false) -> [UInt8] {
    var writer = writer
    writer.requestAcknowledgment()
    guard !isDryRun else { return writer.bytes }
    writer.writeMessage(
      type: UInt16(NLMSG_MIN_TYPE) + 1, flags: 0,
      sequence: UInt32(truncatingIfNeeded: operations.count), family: 0,
      resource: UInt16(NFNL_SUBSYS_NFTABLES))
    return writer.bytes
  }
}
