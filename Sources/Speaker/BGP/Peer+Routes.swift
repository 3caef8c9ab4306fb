import BGPMessages
import NetworkAddresses

/// Sending routes to the peer.
extension Peer {
  /// The maximum backlog in bytes. No more UPDATEs are written while this many bytes are unsent.
  static let maximumUnsentBytes = 256 << 10
  /// The approximate size of a batch in bytes.
  private static let batchSize = 64 << 10

  /// Writes pending routes, applying backpressure if the peer reads slowly.
  ///
  /// - Parameter hasAllRoutes: Whether the routes of every source are known, so that End-of-RIB can follow.
  mutating func sendPendingUpdates(
    _ table: inout RouteTable, hasAllRoutes: Bool, _ context: inout BGPEventContext
  ) {
    guard let index = establishedIndex, let export,
      let negotiated = connections[index].negotiatedParameters
    else {
      return
    }
    while rib.pendingCount > 0 {
      guard connections[index].unsentByteCount < Self.maximumUnsentBytes else { return }
      let batch = rib.takeBatch(
        from: &table, forPeer: settings.name, families: export.families, size: Self.batchSize)
      write(batch, UpdatePacker(negotiated.format), export, table, on: index, &context)
    }
    if hasAllRoutes, !hasSentEndOfRIB {
      var packer = UpdatePacker(negotiated.format)
      for family in AddressFamily.allCases where negotiated.families.contains(family) {
        packer.appendEndOfRIB(for: family)
      }
      send(packer, on: index, &context)
      hasSentEndOfRIB = true
      isRestarting = false
    }
    reportMissingNextHops(&context)
    if hasUnreportedUpdates {
      hasUnreportedUpdates = false
      report(.synchronized, &context)
    }
  }

  // MARK: Next hops

  /// How long a next hop may be missing before its routes are withdrawn. An address disappears briefly when the network
  /// is reconfigured, and an IPv6 address is tentative after its link returns.
  private static let nextHopLossDelay = Duration.milliseconds(3500)

  /// Updates this node's addresses. The loss of a next hop takes effect only if it lasts.
  mutating func updateAddresses(
    _ addresses: ConnectionAddresses, of connection: ConnectionID, _ table: RouteTable,
    _ context: inout BGPEventContext
  ) {
    guard let index = index(of: connection), let old = connections[index].addresses else { return }
    let wasPending = exchange(&connections[index].pendingAddresses, with: addresses) != nil
    let losesNextHop =
      old.ipv4 != nil && addresses.ipv4 == nil || old.ipv6 != nil && addresses.ipv6 == nil
    if !losesNextHop {
      applyPendingAddresses(of: connection, table)
    } else if !wasPending {
      context.setTimer(.nextHopLoss(connection), after: Self.nextHopLossDelay)
    }
  }

  /// Starts using the latest addresses, and resends the routes whose next hop changed.
  mutating func applyPendingAddresses(of connection: ConnectionID, _ table: RouteTable) {
    guard let index = index(of: connection),
      let addresses = connections[index].pendingAddresses.take()
    else { return }
    connections[index].addresses = addresses
    guard case .established(let negotiated) = connections[index].state, let old = export else {
      return
    }
    let new = RouteExport(negotiated, localAS: settings.localAS, addresses: addresses)
    guard new != old else { return }
    export = new
    status.familiesWithoutNextHop = negotiated.families.subtracting(new.families)
    for family in AddressFamily.allCases where new.nextHop(for: family) != old.nextHop(for: family)
    {
      rib.markForResend(family, in: table)
    }
    // Routes that had no next hop may have one now.
    rib.markAllDirty(in: table)
  }

  /// Reports that routes are withheld because they have no next hop. Each address family is reported only once.
  private mutating func reportMissingNextHops(_ context: inout BGPEventContext) {
    let missing = status.familiesWithoutNextHop.intersection(rib.familiesMissingNextHop)
    guard missing != status.withheldFamilies else { return }
    for family in AddressFamily.allCases
    where missing.contains(family) && !status.withheldFamilies.contains(family) {
      report(.noNextHop(family), &context)
    }
    status.withheldFamilies = missing
  }

  /// Sends a batch. Announcements precede withdrawals, because a new route may replace a withdrawn route.
  private mutating func write(
    _ batch: AdjRIBOut.Batch, _ packer: consuming UpdatePacker, _ export: RouteExport,
    _ table: RouteTable, on index: Int, _ context: inout BGPEventContext
  ) {
    for group in batch.announcedGroups where !export.write(group, of: table, to: &packer) {
      // The attributes do not fit in a message, for example with hundreds of communities. Withdraw the route, because
      // the peer may have an older version of it.
      packer.withdraw(
        group.prefixes, of: group.family, usesNLRIField: export.usesNLRIField(for: group.family))
      rib.markNotAdvertised(group)
    }
    for family in AddressFamily.allCases {
      guard let prefixes = batch.withdrawnPrefixes[family] else { continue }
      packer.withdraw(prefixes, of: family, usesNLRIField: export.usesNLRIField(for: family))
    }
    send(packer, on: index, &context)
  }

  private mutating func send(
    _ packer: UpdatePacker, on index: Int, _ context: inout BGPEventContext
  ) {
    guard packer.messageCount > 0 else { return }
    status.counters.sent.updates += packer.messageCount
    hasUnreportedUpdates = true
    send(packer.bytes, on: index, &context)
  }
}
