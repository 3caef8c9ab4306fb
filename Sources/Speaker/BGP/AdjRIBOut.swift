import NetworkAddresses

/// The routes advertised to one peer (Adj-RIB-Out, RFC 4271 §3.2), and the prefixes that may need a new UPDATE.
///
/// A change only marks a prefix. When the connection can accept more bytes, the desired route of each marked prefix is
/// compared with the advertised route. As a result, only the latest state is sent, and a slow peer costs one mark per
/// prefix no matter how often the prefix changes.
struct AdjRIBOut: Sendable {
  typealias Slot = RouteTable.Slot

  /// The state of one prefix for this peer.
  private struct Place: Sendable {
    /// The ID of the advertised attributes plus 1. It is 0 if the peer has no route, and ``unknown`` if the route must
    /// be resent.
    var sent: UInt32 = 0
    var isMarked = false
  }

  /// Indexed by slot. The array extends only to the highest slot that has been marked.
  private var places: [Place] = []
  private var marked: [Slot] = []
  /// The number of ``marked`` prefixes that are already handled.
  private var next = 0
  private(set) var announcedCount = 0
  /// Whether each selection contains the peer.
  private var selects: [Bool] = []
  /// The families whose routes should be advertised to the peer but have no next hop.
  private(set) var unreachableFamilies: Set<AddressFamily> = []

  private static let unknown = UInt32.max

  var pendingCount: Int { marked.count - next }

  /// Whether the peer has the prefix.
  func has(_ slot: Slot) -> Bool { Int(slot) < places.count && places[Int(slot)].sent != 0 }

  /// Returns the advertised attributes of the prefix, or nil if the peer has no route or the route is about to be
  /// resent.
  func attributes(of slot: Slot) -> RouteTable.AttributesID? {
    guard Int(slot) < places.count else { return nil }
    let sent = places[Int(slot)].sent
    return sent == 0 || sent == Self.unknown ? nil : sent - 1
  }

  /// Whether the slot is advertised or marked.
  func knows(_ slot: Slot) -> Bool {
    Int(slot) < places.count && (places[Int(slot)].sent != 0 || places[Int(slot)].isMarked)
  }

  var usedAttributes: Set<RouteTable.AttributesID> {
    Set(places.lazy.map(\.sent).filter { $0 != 0 && $0 != Self.unknown }.map { $0 - 1 })
  }

  // MARK: Marks

  mutating func mark(_ slots: [Slot]) {
    for slot in slots { mark(slot) }
  }

  mutating func markAll(in table: RouteTable) {
    for slot in 0..<Slot(table.slotCount) { mark(slot) }
  }

  /// Marks all prefixes after the peer was renamed, because routes select peers by name.
  mutating func reevaluateSelections(in table: RouteTable) {
    selects = []
    markAll(in: table)
  }

  /// Marks all routes of a family to be sent again.
  mutating func repeatAll(_ family: AddressFamily, in table: RouteTable) {
    for slot in places.indices where places[slot].sent != 0 {
      guard table.prefix(of: Slot(slot))?.family == family else { continue }
      places[slot].sent = Self.unknown
      mark(Slot(slot))
    }
  }

  private mutating func mark(_ slot: Slot) {
    while Int(slot) >= places.count { places.append(Place()) }
    guard !places[Int(slot)].isMarked else { return }
    places[Int(slot)].isMarked = true
    marked.append(slot)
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

    fileprivate(set) var announced: [Group] = []
    fileprivate(set) var withdrawn: [AddressFamily: [CIDRBlock]] = [:]
    /// The approximate length in bytes.
    fileprivate var size = 0
    private var places: [UInt64: Int] = [:]
    /// The group of the previous prefix, cached because the next prefix usually belongs to the same group.
    private var last: (key: UInt64, place: Int)?

    fileprivate mutating func announce(
      _ prefix: CIDRBlock, _ slot: Slot, _ attributes: RouteTable.AttributesID
    ) {
      let key = UInt64(attributes) << 1 | (prefix.family == .ipv4 ? 0 : 1)
      let place: Int
      if let last, last.key == key {
        place = last.place
      } else if let known = places[key] {
        place = known
      } else {
        place = announced.count
        announced.append(Group(attributes: attributes, family: prefix.family))
        places[key] = place
        // The header and attributes of one more message.
        size += 80
      }
      last = (key, place)
      announced[place].prefixes.append(prefix)
      announced[place].slots.append(slot)
      size += 1 + prefix.prefixLength / 8
    }

    fileprivate mutating func withdraw(_ prefix: CIDRBlock) {
      withdrawn[prefix.family, default: []].append(prefix)
      size += 1 + prefix.prefixLength / 8
    }
  }

  /// Dequeues marked prefixes until their messages need about `size` bytes. Prefixes that are up to date do not count.
  ///
  /// - Parameters:
  ///   - name: The name of the peer.
  ///   - families: The families that have a next hop.
  mutating func takeBatch(
    from table: inout RouteTable, for name: String, families: Set<AddressFamily>, size: Int
  ) -> Batch {
    while selects.count < table.selections.capacity {
      let selection = table.selections[UInt32(selects.count)]
      selects.append(selection?.contains(name) == true)
    }
    let (hasIPv4, hasIPv6) = (families.contains(.ipv4), families.contains(.ipv6))
    var batch = Batch()
    while next < marked.count, batch.size < size {
      let slot = marked[next]
      next += 1
      places[Int(slot)].isMarked = false
      guard let prefix = table.prefix(of: slot) else { continue }
      let isPossible = prefix.family == .ipv4 ? hasIPv4 : hasIPv6
      let sent = places[Int(slot)].sent
      if isPossible, let attributes = table.wanted(slot, selects: selects) {
        guard sent != attributes + 1 else { continue }
        if sent == 0 { announcedCount += 1 }
        places[Int(slot)].sent = attributes + 1
        batch.announce(prefix, slot, attributes)
        continue
      }
      if !isPossible, !unreachableFamilies.contains(prefix.family),
        table.wanted(slot, selects: selects) != nil
      {
        unreachableFamilies.insert(prefix.family)
      }
      guard sent != 0 else { continue }
      announcedCount -= 1
      places[Int(slot)].sent = 0
      batch.withdraw(prefix)
    }
    if next * 2 >= marked.count {
      marked.removeFirst(next)
      next = 0
    }
    return batch
  }

  /// Returns all routes advertised to the peer, for a BMP station or for display.
  func announced(in table: RouteTable) -> [Batch.Group] {
    var batch = Batch()
    for slot in places.indices.lazy.map(Slot.init) {
      guard let attributes = attributes(of: slot), let prefix = table.prefix(of: slot) else {
        continue
      }
      batch.announce(prefix, slot, attributes)
    }
    return batch.announced
  }

  /// Records that the routes of a group are not advertised, because they could not be encoded.
  mutating func giveUp(_ group: Batch.Group) {
    for slot in group.slots where places[Int(slot)].sent != 0 {
      places[Int(slot)].sent = 0
      announcedCount -= 1
    }
  }
}
