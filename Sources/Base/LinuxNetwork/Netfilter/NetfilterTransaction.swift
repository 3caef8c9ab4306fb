import CLinuxNetwork

/// A batch of commands for one nftables table. The kernel applies them atomically.
package struct NetfilterTransaction: Sendable {
  /// The maximum number of elements per message. The list has a 16-bit length, and an element takes up to 84 bytes
  /// if its chain name has at most 23.
  private static let elementLimit = 700

  private let table: String
  private let family: NetfilterFamily
  private var writer = NetfilterWriter()
  /// The purpose of each message, by its sequence number.
  private(set) var purposes = ["begin"]

  package init(table: String, family: NetfilterFamily = .inet) {
    self.family = family
    self.table = table
    writer.message(
      type: UInt16(NLMSG_MIN_TYPE), flags: 0, sequence: 0, family: 0,
      resource: UInt16(NFNL_SUBSYS_NFTABLES))
  }

  package var isEmpty: Bool { purposes.count == 1 }

  /// Creates the table, unless it exists.
  package mutating func addTable() {
    let table = table
    command(NFT_MSG_NEWTABLE, flags: NLM_F_CREATE, "add table \(table)") {
      $0.text(NFTA_TABLE_NAME, table)
    }
  }

  /// Deletes the table and all of its contents.
  package mutating func deleteTable() {
    let table = table
    command(NFT_MSG_DELTABLE, "delete table \(table)") { $0.text(NFTA_TABLE_NAME, table) }
  }

  package mutating func add(_ set: NetfilterSet) {
    let (table, identifier) = (table, UInt32(truncatingIfNeeded: purposes.count))
    command(NFT_MSG_NEWSET, flags: NLM_F_CREATE, "add set \(set.name)") { writer in
      writer.text(NFTA_SET_TABLE, table)
      writer.text(NFTA_SET_NAME, set.name)
      writer.number(NFTA_SET_ID, identifier)
      var flags = NFT_SET_TIMEOUT.rawValue
      if set.hasRanges { flags |= NFT_SET_INTERVAL.rawValue | NFT_SET_CONCAT.rawValue }
      if set.isVerdictMap {
        flags |= NFT_SET_MAP.rawValue
        writer.number(NFTA_SET_DATA_TYPE, NFT_DATA_VERDICT.rawValue)
      }
      writer.number(NFTA_SET_FLAGS, flags)
      writer.number(NFTA_SET_KEY_TYPE, set.key.reduce(0) { $0 << 6 | $1.type })
      writer.number(
        NFTA_SET_KEY_LEN,
        set.key.count == 1 ? set.key[0].length : set.key.reduce(0) { $0 + $1.room }
      )
      let milliseconds = set.timeout / .milliseconds(1)
      writer.number(NFTA_SET_TIMEOUT, UInt64(max(1, milliseconds)))
      guard set.hasRanges else { return }
      writer.nested(NFTA_SET_DESC) {
        $0.nested(NFTA_SET_DESC_CONCAT) {
          for part in set.key {
            $0.nested(NFTA_LIST_ELEM) { $0.number(NFTA_SET_FIELD_LEN, part.length) }
          }
        }
      }
    }
  }

  package mutating func add(_ chain: NetfilterChain) {
    let table = table
    command(NFT_MSG_NEWCHAIN, flags: NLM_F_CREATE, "add chain \(chain.name)") { writer in
      writer.text(NFTA_CHAIN_TABLE, table)
      writer.text(NFTA_CHAIN_NAME, chain.name)
      guard let hook = chain.hook else { return }
      writer.nested(NFTA_CHAIN_HOOK) {
        $0.number(NFTA_HOOK_HOOKNUM, hook.place.rawValue)
        $0.number(NFTA_HOOK_PRIORITY, hook.priority)
      }
      writer.text(NFTA_CHAIN_TYPE, hook.kind.rawValue)
    }
  }

  /// Deletes a chain and its rules. The transaction fails if anything still jumps to the chain.
  package mutating func deleteChain(_ name: String) {
    let table = table
    command(NFT_MSG_DELCHAIN, "delete chain \(name)") {
      $0.text(NFTA_CHAIN_TABLE, table)
      $0.text(NFTA_CHAIN_NAME, name)
    }
  }

  /// Creates a named packet counter.
  package mutating func addCounter(_ name: String) {
    let table = table
    command(NFT_MSG_NEWOBJ, flags: NLM_F_CREATE, "add counter \(name)") {
      $0.text(NFTA_OBJ_TABLE, table)
      $0.text(NFTA_OBJ_NAME, name)
      $0.number(NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER)
      $0.nested(NFTA_OBJ_DATA) { $0.number(NFTA_COUNTER_PACKETS, UInt64(0)) }
    }
  }

  /// Removes all elements of a set.
  package mutating func flush(set: String) {
    let table = table
    command(NFT_MSG_DELSETELEM, "flush set \(set)") {
      $0.text(NFTA_SET_ELEM_LIST_TABLE, table)
      $0.text(NFTA_SET_ELEM_LIST_SET, set)
    }
  }

  /// Appends a rule to a chain.
  package mutating func addRule(_ steps: [NetfilterExpression], to chain: String) {
    let table = table
    command(NFT_MSG_NEWRULE, flags: NLM_F_CREATE | NLM_F_APPEND, "add a rule to chain \(chain)") {
      $0.text(NFTA_RULE_TABLE, table)
      $0.text(NFTA_RULE_CHAIN, chain)
      $0.nested(NFTA_RULE_EXPRESSIONS) { for step in steps { $0.expression(step) } }
    }
  }

  /// Adds elements with a fresh timeout. Elements that are already in the set keep their existing timeout.
  package mutating func add(_ elements: [NetfilterElement], to set: String) {
    change(elements, of: set, NFT_MSG_NEWSETELEM, flags: NLM_F_CREATE, "add elements to set \(set)")
  }

  /// Removes elements. The transaction fails if any of them is no longer in the set.
  package mutating func remove(_ elements: [NetfilterElement], from set: String) {
    change(elements, of: set, NFT_MSG_DELSETELEM, flags: 0, "remove elements from set \(set)")
  }

  private mutating func change(
    _ elements: [NetfilterElement], of set: String, _ type: nf_tables_msg_types, flags: Int32,
    _ purpose: String
  ) {
    let table = table
    for start in stride(from: 0, to: elements.count, by: Self.elementLimit) {
      let end = min(start + Self.elementLimit, elements.count)
      command(type, flags: flags, purpose) {
        $0.text(NFTA_SET_ELEM_LIST_TABLE, table)
        $0.text(NFTA_SET_ELEM_LIST_SET, set)
        $0.nested(NFTA_SET_ELEM_LIST_ELEMENTS) {
          for element in elements[start..<end] {
            $0.nested(NFTA_LIST_ELEM) {
              $0.data(NFTA_SET_ELEM_KEY, element.key)
              if let last = element.last { $0.data(NFTA_SET_ELEM_KEY_END, last) }
              guard let verdict = element.verdict else { return }
              $0.nested(NFTA_SET_ELEM_DATA) { $0.nested(NFTA_DATA_VERDICT) { $0.verdict(verdict) } }
            }
          }
        }
      }
    }
  }

  private mutating func command(
    _ type: nf_tables_msg_types, flags: Int32 = 0, _ purpose: String,
    _ attributes: (inout NetfilterWriter) -> Void
  ) {
    writer.message(
      type, flags: flags, sequence: UInt32(truncatingIfNeeded: purposes.count),
      family: family.rawValue, attributes)
    purposes.append(purpose)
  }

  /// Encodes the transaction as one datagram. The kernel responds to the last command and to every command that it
  /// rejects.
  func encode() -> [UInt8] {
    var writer = writer
    writer.requestAnswer()
    writer.message(
      type: UInt16(NLMSG_MIN_TYPE) + 1, flags: 0,
      sequence: UInt32(truncatingIfNeeded: purposes.count), family: 0,
      resource: UInt16(NFNL_SUBSYS_NFTABLES))
    return writer.bytes
  }
}
