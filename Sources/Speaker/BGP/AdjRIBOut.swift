import NetworkAddresses

/// The routes advertised to one peer (Adj-RIB-Out, RFC 4271 §3.2), and the prefixes that may need a new UPDATE.
///
/// A change only marks a prefix as dirty. When the connection can accept more bytes, the desired route of each dirty
/// prefix is compared with the advertised route. As a result, only the latest state is sent, and a slow peer costs one
/// entry per prefix no matter how often the prefix changes.
struct AdjRIBOut: Sendable {
  typealias Slot = RouteTable.Slot

  /// The state of one prefix for this peer.
  private struct PrefixState: Sendable {
    /// The ID of the advertised attributes plus 1. It is 0 if the peer has no route, and ``resendMarker`` if the route
    /// must be resent.
    var advertisedID: UInt32 = 0
    var isDirty = false
  }

  /// The state of each prefix, indexed by route table slot. The array grows on demand when a slot is marked dirty.
  private var prefixStates: [PrefixState] = []
  private var dirtySlots: [Slot] = []
  /// The index of the first entry in ``dirtySlots`` that has not been handled.
  private var nextDirtyIndex = 0
  private(set) var announcedCount = 0
  /// Whether each peer selection includes this peer, indexed by selection ID.
  private var matchingSelections: [Bool] = []
  /// The address families that have routes for the peer but no usable next hop.
  private(set) var familiesMissingNextHop: Set<AddressFamily> = []

  private static let resendMarker = UInt32.max

  var pendingCount: Int { dirtySlots.count - nextDirtyIndex }

  /// Returns whether the prefix is currently advertised to the peer.
  func isAdvertised(_ slot: Slot) -> Bool {
    Int(slot) < prefixStates.count && prefixStates[Int(slot)].advertisedID != 0
  }

  /// Returns the advertised attributes of the prefix, or nil if the peer has no route or the route is about to be
  /// resent.
  func attributes(of slot: Slot) -> RouteTable.AttributesID? {
    guard Int(slot) < prefixStates.count else { return nil }
    let sent = prefixStates[Int(slot)].advertisedID
    return sent == 0 || sent == Self.resendMarker ? nil : sent - 1
  }

  /// Returns whether the prefix in the slot is advertised or dirty, in which case the slot must not be freed.
  func references(_ slot: Slot) -> Bool {
    Int(slot) < prefixStates.count
      && (prefixStates[Int(slot)].advertisedID != 0 || prefixStates[Int(slot)].isDirty)
  }

  var usedAttributes: Set<RouteTable.AttributesID> {
    Set(prefixStates.indices.lazy.compactMap { attributes(of: Slot($0)) })
  }

  // MARK: Dirty prefixes

  mutating func markDirty(_ slots: [Slot]) {
    for slot in slots { markDirty(slot) }
  }

  mutating func markAllDirty(in table: RouteTable) {
    for slot in 0..<Slot(table.slotCount) { markDirty(slot) }
  }

  /// Marks all prefixes as dirty after the peer was renamed, because routes select peers by name.
  mutating func reevaluateSelections(in table: RouteTable) {
    matchingSelections = []
    markAllDirty(in: table)
  }

  /// Marks all routes of a family to be sent again.
  mutating func markForResend(_ family: AddressFamily, in table: RouteTable) {
    for slot in prefixStates.indices where prefixStates[slot].advertisedID != 0 {
      guard table.prefix(of: Slot(slot))?.family == family else { continue }
      prefixStates[slot].advertisedID = Self.resendMarker
      markDirty(Slot(slot))
    }
  }

  private mutating func markDirty(_ slot: Slot) {
    while Int(slot) >= prefixStates.count { prefixStates.append(PrefixState()) }
    guard !prefixStates[Int(slot)].isDirty else { return }
    prefixStates[Int(slot)].isDirty = true
    dirtySlots.append(slot)
  }

  // MARK: Batches

  /// Prefixes that are written together: announcements grouped by attributes, and withdrawals.
  struct Batch: Sendable {
    struct Group: Sendable {
      var attributes: RouteTable.AttributesID
      var family: AddressFamily
      var prefixes: [CIDRBlock] = []
      /// The slots of the prefixes.
      var slots: [Slot] = []
    }

    fileprivate(set) var announcedGroups: [Group] = []
    fileprivate(set) var withdrawnPrefixes: [AddressFamily: [CIDRBlock]] = [:]
    /// The approximate encoded size of the batch in bytes.
    fileprivate var estimatedSize = 0
    private var groupIndices: [UInt64: Int] = [:]
    /// The group of the previous prefix, cached because the next prefix usually belongs to the same group.
    private var lastGroup: (key: UInt64, index: Int)?

    fileprivate mutating func announce(
      _ prefix: CIDRBlock, _ slot: Slot, _ attributes: RouteTable.AttributesID
    ) {
      let key = UInt64(attributes) << 1 | (prefix.family == .ipv4 ? 0 : 1)
      let groupIndex: Int
      if let lastGroup, lastGroup.key == key {
        groupIndex = lastGroup.index
      } else if let known = groupIndices[key] {
        groupIndex = known
      } else {
        groupIndex = announcedGroups.count
        announcedGroups.append(Group(attributes: attributes, family: prefix.family))
        groupIndices[key] = groupIndex
        // Account for the header and attributes of an additional message.
        estimatedSize += 80
      }
      lastGroup = (key, groupIndex)
      announcedGroups[groupIndex].prefixes.append(prefix)
      announcedGroups[groupIndex].slots.append(slot)
      estimatedSize += 1 + prefix.prefixLength / 8
    }

    fileprivate mutating func withdraw(_ prefix: CIDRBlock) {
      withdrawnPrefixes[prefix.family, default: []].append(prefix)
      estimatedSize += 1 + prefix.prefixLength / 8
    }
  }

  /// Dequeues dirty prefixes until the batch's encoded size reaches about `size` bytes. Prefixes that are already
  /// up to date do not count toward the size.
  ///
  /// - Parameters:
  ///   - name: The name of the peer.
  ///   - families: The families that have a next hop.
  mutating func takeBatch(
    from table: inout RouteTable, forPeer name: String, families: Set<AddressFamily>, size: Int
  ) -> Batch {
    while matchingSelections.count < table.selections.capacity {
      let selection = table.selections[UInt32(matchingSelections.count)]
      matchingSelections.append(selection?.contains(name) == true)
    }
    let (hasIPv4, hasIPv6) = (families.contains(.ipv4), families.contains(.ipv6))
    var batch = Batch()
    while nextDirtyIndex < dirtySlots.count, batch.estimatedSize < size {
      let slot = dirtySlots[nextDirtyIndex]
      nextDirtyIndex += 1
      prefixStates[Int(slot)].isDirty = false
      guard let prefix = table.prefix(of: slot) else { continue }
      let hasNextHop = prefix.family == .ipv4 ? hasIPv4 : hasIPv6
      let sent = prefixStates[Int(slot)].advertisedID
      if hasNextHop,
        let attributes = table.desiredAttributes(for: slot, matchingSelections: matchingSelections)
      {
        guard sent != attributes + 1 else { continue }
        if sent == 0 { announcedCount += 1 }
        prefixStates[Int(slot)].advertisedID = attributes + 1
        batch.announce(prefix, slot, attributes)
        continue
      }
      if !hasNextHop, !familiesMissingNextHop.contains(prefix.family),
        table.desiredAttributes(for: slot, matchingSelections: matchingSelections) != nil
      {
        familiesMissingNextHop.insert(prefix.family)
      }
      guard sent != 0 else { continue }
      announcedCount -= 1
      prefixStates[Int(slot)].advertisedID = 0
      batch.withdraw(prefix)
    }
    if nextDirtyIndex * 2 >= dirtySlots.count {
      dirtySlots.removeFirst(nextDirtyIndex)
      nextDirtyIndex = 0
    }
    return batch
  }

  /// Records that the routes of a group are not advertised, because they could not be encoded.
  mutating func markNotAdvertised(_ group: Batch.Group) {
    for slot in group.slots where prefixStates[Int(slot)].advertisedID != 0 {
      prefixStates[Int(slot)].advertisedID = 0
      announcedCount -= 1
    }
  }
}
