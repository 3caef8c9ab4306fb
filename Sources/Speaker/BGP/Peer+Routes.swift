import BGPMessages
import NetworkAddresses

/// Sending routes to the peer.
extension Peer {
  /// The maximum backlog in bytes. No more UPDATEs are written while this many bytes are unsent.
  static let window = 256 << 10
  /// The approximate size of a batch in bytes.
  private static let batchSize = 64 << 10

  /// Writes pending routes, as fast as the peer reads.
  ///
  /// - Parameter isComplete: whether the routes of every source are known, so that End-of-RIB can follow.
  mutating func flush(_ table: inout RouteTable, isComplete: Bool, _ step: inout Step) {
    guard let index = established, let export, let agreement = connections[index].agreement else {
      return
    }
    while rib.pendingCount > 0 {
      guard connections[index].unsentBytes < Self.window else { return }
      let batch = rib.takeBatch(
        from: &table, for: settings.name, families: export.families, size: Self.batchSize)
      write(batch, UpdatePacker(agreement.format), export, table, on: index, &step)
    }
    if isComplete, !hasSentEndOfRIB {
      var packer = UpdatePacker(agreement.format)
      for family in AddressFamily.allCases where agreement.families.contains(family) {
        packer.endOfRIB(family)
      }
      send(packer, on: index, &step)
      hasSentEndOfRIB = true
      isRestarting = false
    }
    reportNextHops(&step)
    if hasNews {
      hasNews = false
      report(.synchronized, &step)
    }
  }

  // MARK: Next hops

  /// Updates this node's addresses and resends the routes whose next hop changed.
  mutating func take(
    _ addresses: ConnectionAddresses, of connection: ConnectionID, _ table: RouteTable
  ) {
    guard let index = index(of: connection), connections[index].addresses != nil else { return }
    connections[index].addresses = addresses
    guard case .established(let agreement) = connections[index].state, let old = export else {
      return
    }
    let new = RouteExport(agreement, localAS: settings.localAS, addresses: addresses)
    guard new != old else { return }
    export = new
    status.familiesWithoutNextHop = agreement.families.subtracting(new.families)
    for family in AddressFamily.allCases where new.nextHop(for: family) != old.nextHop(for: family)
    {
      rib.repeatAll(family, in: table)
    }
    // Routes that had no next hop may have one now.
    rib.markAll(in: table)
  }

  /// Reports each family whose routes are withheld for lack of a next hop, once per family.
  private mutating func reportNextHops(_ step: inout Step) {
    let missing = status.familiesWithoutNextHop.intersection(rib.unreachableFamilies)
    guard missing != status.withheldFamilies else { return }
    for family in AddressFamily.allCases
    where missing.contains(family) && !status.withheldFamilies.contains(family) {
      report(.noNextHop(family), &step)
    }
    status.withheldFamilies = missing
  }

  /// Sends a batch. Announcements precede withdrawals, because a new route may replace a withdrawn route.
  private mutating func write(
    _ batch: AdjRIBOut.Batch, _ packer: consuming UpdatePacker, _ export: RouteExport,
    _ table: RouteTable, on index: Int, _ step: inout Step
  ) {
    for group in batch.announced where !export.write(group, of: table, to: &packer) {
      // The attributes do not fit in a message, for example with hundreds of communities. Withdraw the route, because
      // the peer may have an older version of it.
      packer.withdraw(
        group.prefixes, of: group.family, usesOwnField: export.usesOwnField(group.family))
      rib.giveUp(group)
    }
    for family in AddressFamily.allCases {
      guard let prefixes = batch.withdrawn[family] else { continue }
      packer.withdraw(prefixes, of: family, usesOwnField: export.usesOwnField(family))
    }
    send(packer, on: index, &step)
  }

  private mutating func send(_ packer: UpdatePacker, on index: Int, _ step: inout Step) {
    guard packer.messageCount > 0 else { return }
    status.counters.sent.updates += packer.messageCount
    hasNews = true
    send(packer.bytes, on: index, &step)
  }
}
