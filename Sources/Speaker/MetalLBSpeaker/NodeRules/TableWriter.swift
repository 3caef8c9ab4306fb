import KubernetesAPI
package import LinuxNetwork

/// Everything in an nftables table except for the elements of its sets.
package struct TableLayout: Sendable, Equatable {
  typealias Rule = [NetfilterExpression]

  struct Chain: Sendable, Equatable {
    var definition: NetfilterChain
    var rules: [Rule]

    init(_ name: String, hook: NetfilterChain.Hook? = nil, _ rules: [Rule]) {
      (definition, self.rules) = (NetfilterChain(name: name, hook: hook), rules)
    }
  }

  var name: String
  var family = NetfilterFamily.inet
  var counters: [String] = []
  var sets: [NetfilterSet] = []
  /// The chains, each after those that it jumps to.
  var chains: [Chain] = []
  /// The chains that only elements jump to, keyed by name. They come and go without a rewrite of the table.
  fileprivate var branches: [String: [Rule]] = [:]

  init(name: String, family: NetfilterFamily = .inet) { (self.name, self.family) = (name, family) }

  /// Adds a chain that elements can jump to. Returns its name, which depends only on the rules.
  mutating func addBranch(_ prefix: String, _ rules: [Rule]) -> String {
    let name = "\(prefix)-\(String(rules.encoded.stableHash, radix: 16))"
    branches[name] = rules
    return name
  }

  /// Throws if the kernel lacks anything that the table needs. Changes nothing.
  func check(with socket: borrowing NetfilterSocket) throws(LinuxError) {
    var transaction = NetfilterTransaction(table: "metallb-check", family: family)
    create(in: &transaction)
    try socket.commit(transaction, isDryRun: true)
  }

  fileprivate var ruleCount: Int {
    chains.reduce(0) { $0 + $1.rules.count } + branches.values.reduce(0) { $0 + $1.count }
  }

  fileprivate func differsOnlyInBranches(from other: Self) -> Bool {
    var layout = self
    layout.branches = other.branches
    return layout == other
  }

  fileprivate func create(in transaction: inout NetfilterTransaction) {
    transaction.addTable()
    for counter in counters { transaction.addCounter(counter) }
    for set in sets { transaction.add(set) }
    for chain in chains { transaction.add(chain.definition, rules: chain.rules) }
    for (name, rules) in branches.sorted(by: { $0.key < $1.key }) {
      transaction.add(NetfilterChain(name: name), rules: rules)
    }
  }
}

/// An element, and the name of its set.
struct TableElement: Sendable, Hashable {
  var set: String
  var element: NetfilterElement

  init(_ element: NetfilterElement, in set: String) { (self.set, self.element) = (set, element) }
}

/// An nftables table as it should be. Its sets hold the elements of some entries, which expire unless they are renewed.
package struct RuleTable<Key: Hashable & Sendable, Value: Equatable & Sendable>: Sendable {
  /// A layout without chains stands for no table.
  var layout: TableLayout
  var entries: [Key: Value] = [:]
  /// All elements are renewed together, and rarely, because each transaction makes a running `iptables-save` start over.
  var renewalInterval = Duration.zero
  /// Elements on which all rules depend. If there are any, only they expire and are renewed.
  var lease: [TableElement] = []
  var elements: @Sendable (Key, Value) -> [TableElement] = { _, _ in [] }
}

/// The findings of one write of a feature's tables.
package struct WriteReport: Sendable {
  /// The tables from which another process had removed rules, such as `inet metallb`.
  var restoredTables: [String] = []
  /// The number of packets that handover has forwarded since its last write.
  var forwardedPackets: UInt64 = 0

  package init() {}
}

/// Makes one of the kernel's tables match a ``RuleTable``, with a single transaction that contains only the differences.
///
/// A write without differences and a renewal also restore the rules that another process has removed. They do not use the
/// kernel's notifications for that, because those would include everything that kube-proxy writes.
package struct TableWriter<Key: Hashable & Sendable, Value: Equatable & Sendable>: Sendable {
  private struct Written {
    var table: RuleTable<Key, Value>
    var renewalTime: ContinuousClock.Instant
    /// The generation of the ruleset at which the table was last known to be intact, or nil if that is not known.
    var generation: UInt32?
  }

  private var written: Written?

  package init() {}

  /// The table that was last written, or nil if the kernel has none.
  var table: RuleTable<Key, Value>? { written?.table }

  /// Returns whether the table was replaced or removed, which resets its counters.
  ///
  /// - Parameter isRefresh: False if the write is only due to a change of another table.
  /// - Throws: The kernel's error. The next write then replaces the table.
  @discardableResult
  package mutating func write(
    _ table: RuleTable<Key, Value>, through socket: borrowing NetfilterSocket,
    now: ContinuousClock.Instant, isRefresh: Bool = true, report: inout WriteReport
  ) throws(LinuxError) -> Bool {
    let (name, family) = (table.layout.name, table.layout.family)
    let removal = NetfilterTransaction.removing(table: name, family: family)
    let old = exchange(&written, with: nil)
    guard !table.layout.chains.isEmpty else {
      let exists = try old == nil ? socket.ruleCount(in: name, family: family) > 0 : true
      if exists { try socket.commit(removal) }
      return true
    }
    if let old, table.layout.differsOnlyInBranches(from: old.table.layout) {
      let isRenewal = now - old.renewalTime >= table.renewalInterval
      let update = Self.update(from: old.table, to: table, isRenewal: isRenewal)
      // Counting the rules costs several times as much as a change.
      let generation = isRefresh && update.isEmpty || isRenewal ? try socket.generation() : nil
      if let generation, generation != old.generation,
        try socket.ruleCount(in: name, family: family) != old.table.layout.ruleCount
      {
        report.restoredTables.append("\(family) \(name)")
      } else if (try? socket.commit(update)) != nil {
        // If another process has also committed, the generation is higher, and the next check counts the rules.
        written = Written(
          table: table, renewalTime: isRenewal ? now : old.renewalTime,
          generation: update.isEmpty ? generation : generation.map { $0 &+ 1 })
        return false
      }
    }
    // An update also fails if it removes an element that has expired.
    var replacement = removal
    table.layout.create(in: &replacement)
    for (set, elements) in Self.bySet(table.entries.flatMap(table.elements) + table.lease) {
      replacement.add(elements, to: set)
    }
    try socket.commit(replacement)
    written = Written(table: table, renewalTime: now)
    return true
  }

  static func update(
    from old: RuleTable<Key, Value>, to new: RuleTable<Key, Value>, isRenewal: Bool
  ) -> NetfilterTransaction {
    var transaction = NetfilterTransaction(table: new.layout.name, family: new.layout.family)
    let renewsEntries = isRenewal && new.lease.isEmpty
    var (removed, added) = (Set<TableElement>(), Set<TableElement>())
    // Comparing two copies of one dictionary takes constant time.
    if renewsEntries || old.entries != new.entries {
      for (key, value) in old.entries where renewsEntries || new.entries[key] != value {
        removed.formUnion(old.elements(key, value))
      }
      for (key, value) in new.entries where renewsEntries || old.entries[key] != value {
        added.formUnion(new.elements(key, value))
      }
    }
    // Adding an element that exists does not extend its lifetime.
    let unchanged = renewsEntries ? [] : added.intersection(removed)
    if isRenewal {
      removed.formUnion(old.lease)
      added.formUnion(new.lease)
    }
    for (name, rules) in new.layout.branches where old.layout.branches[name] == nil {
      transaction.add(NetfilterChain(name: name), rules: rules)
    }
    for (set, elements) in bySet(removed.subtracting(unchanged)) {
      transaction.remove(elements, from: set)
    }
    for (set, elements) in bySet(added.subtracting(unchanged)) {
      transaction.add(elements, to: set)
    }
    for name in old.layout.branches.keys where new.layout.branches[name] == nil {
      transaction.deleteChain(name)
    }
    return transaction
  }

  private static func bySet(_ elements: some Sequence<TableElement>) -> [String: [NetfilterElement]]
  {
    elements.reduce(into: [:]) { $0[$1.set, default: []].append($1.element) }
  }
}
