import CompactCollections
import NetworkAddresses
import OrderedCollections

/// The routes requested by all sources. The table is shared by all peers.
///
/// Each prefix is identified by a small integer called its slot. The slot is stable as long as any source or peer
/// references the prefix. ``AdjRIBOut`` records what has been advertised to each peer. Attributes and peer
/// selections are stored once, no matter how many routes share them.
struct RouteTable: Sendable {
  typealias Slot = UInt32
  typealias AttributesID = InternedValues<AnnouncementAttributes>.ID
  typealias SelectionID = InternedValues<NameSelection>.ID

  /// The announcement of a prefix by one source.
  private struct Claim: Hashable, Sendable {
    var attributes: AttributesID
    var selection: SelectionID
  }

  private struct Entry: Sendable {
    /// The first claim is stored inline, because nearly all prefixes have only one.
    var firstClaim: Claim?
    var otherClaims: [Claim] = []

    mutating func add(_ claim: Claim) {
      if firstClaim == nil { firstClaim = claim } else { otherClaims.append(claim) }
    }

    mutating func remove(_ claim: Claim) {
      if firstClaim == claim {
        firstClaim = otherClaims.popLast()
      } else if let index = otherClaims.firstIndex(of: claim) {
        otherClaims.remove(at: index)
      }
    }
  }

  private struct SourceRoute: Hashable, Sendable {
    var slot: Slot
    var claim: Claim
  }

  /// The claims for each prefix, indexed by slot. Free slots hold nil.
  private var entries: [Entry?] = []
  /// The prefix of each slot. A free slot keeps its last prefix. A `Dictionary` would need several times the memory.
  private var prefixes: OrderedSet<CIDRBlock> = []
  /// The free slots. An entry may be stale, because a prefix that is announced again reclaims its old slot.
  private var freeSlots: [Int] = []
  private var unclaimedSlotCount = 0
  private var routesBySource: CompactDictionary<RouteSource, [SourceRoute]> = [:]
  private var attributes = InternedValues<AnnouncementAttributes>()
  private(set) var selections = InternedValues<NameSelection>()
  /// Whether all routes are advertised with a lower preference, so that routers prefer other nodes.
  var isDraining = false

  /// The number of slots, including free ones.
  var slotCount: Int { entries.count }

  func prefix(of slot: Slot) -> CIDRBlock? { entries[Int(slot)] == nil ? nil : prefixes[Int(slot)] }
  func attributes(_ id: AttributesID) -> AnnouncementAttributes? { attributes[id] }
  func slots(of source: RouteSource) -> [Slot] { routesBySource[source]?.map(\.slot) ?? [] }

  /// The sorted sources that announce each prefix, keyed by slot.
  var sourcesBySlot: [Slot: [RouteSource]] {
    var found: [Slot: [RouteSource]] = [:]
    for (source, routes) in routesBySource.sorted(by: { $0.key < $1.key }) {
      for slot in Set(routes.map(\.slot)) { found[slot, default: []].append(source) }
    }
    return found
  }

  // MARK: Changes

  /// Replaces all routes of a source. Returns the slots that may have changed.
  mutating func setRoutes(
    _ announcements: [RouteAnnouncement], of source: RouteSource
  ) -> [Slot] {
    let old = routesBySource[source] ?? []
    let new = announcements.map { announcement in
      SourceRoute(
        slot: findOrAllocateSlot(for: announcement.prefix),
        claim: Claim(
          attributes: attributes.intern(announcement.attributes),
          selection: selections.intern(announcement.peers)))
    }
    guard old != new else { return [] }
    routesBySource[source] = new.isEmpty ? nil : new
    var changed: [Slot] = []
    // Most changes affect only a few of the source's routes.
    for index in 0..<max(old.count, new.count) {
      let (before, after) = (
        index < old.count ? old[index] : nil, index < new.count ? new[index] : nil
      )
      guard before != after else { continue }
      if let after {
        add(after)
        changed.append(after.slot)
      }
      if let before {
        remove(before)
        changed.append(before.slot)
      }
    }
    return changed
  }

  private mutating func findOrAllocateSlot(for prefix: CIDRBlock) -> Slot {
    var (isNew, index) = prefixes.append(prefix)
    if isNew, let free = takeFreeSlot() {
      prefixes.swapAt(free, index)
      prefixes.removeLast()
      index = free
    } else if isNew {
      entries.append(nil)
    }
    if entries[index] == nil {
      entries[index] = Entry()
      unclaimedSlotCount += 1
    }
    return Slot(index)
  }

  private mutating func takeFreeSlot() -> Int? {
    while let slot = freeSlots.popLast() {
      if entries[slot] == nil { return slot }
    }
    return nil
  }

  private mutating func add(_ route: SourceRoute) {
    if entries[Int(route.slot)]?.firstClaim == nil { unclaimedSlotCount -= 1 }
    entries[Int(route.slot)]?.add(route.claim)
  }

  private mutating func remove(_ route: SourceRoute) {
    entries[Int(route.slot)]?.remove(route.claim)
    if entries[Int(route.slot)]?.firstClaim == nil { unclaimedSlotCount += 1 }
  }

  // MARK: Routes for a peer

  /// Returns the attributes to advertise to a peer for a prefix, or nil if the peer should have no route.
  ///
  /// - Parameter matchingSelections: Whether each selection includes the peer, indexed by selection ID.
  mutating func desiredAttributes(for slot: Slot, matchingSelections: [Bool]) -> AttributesID? {
    guard let entry = entries[Int(slot)], let first = entry.firstClaim else { return nil }
    var result = matchingSelections[Int(first.selection)] ? first.attributes : nil
    for claim in entry.otherClaims where matchingSelections[Int(claim.selection)] {
      result = union(result, claim.attributes)
    }
    guard isDraining, let id = result, var drained = attributes[id], !drained.isDraining else {
      return result
    }
    drained.isDraining = true
    return attributes.intern(drained)
  }

  private mutating func union(_ left: AttributesID?, _ right: AttributesID) -> AttributesID {
    guard let left, left != right, var union = attributes[left], let other = attributes[right]
    else { return right }
    union.formUnion(other)
    return attributes.intern(union)
  }

  // MARK: Garbage collection

  /// Whether enough potentially unused prefixes or attributes have accumulated to justify garbage collection.
  var needsGarbageCollection: Bool {
    unclaimedSlotCount > max(4096, entries.count / 2)
      || attributes.count > max(4096, 2 * attributeCountAfterLastCollection)
  }
  private var attributeCountAfterLastCollection = 0

  /// Removes the prefixes and attributes that neither a source nor a peer uses any more.
  mutating func collectGarbage(ribs: [AdjRIBOut]) {
    var used = Set(ribs.flatMap(\.usedAttributes))
    var live = 0
    for slot in entries.indices {
      guard let entry = entries[slot] else { continue }
      if let first = entry.firstClaim {
        used.insert(first.attributes)
        for claim in entry.otherClaims { used.insert(claim.attributes) }
        live += 1
      } else if !ribs.contains(where: { $0.references(Slot(slot)) }) {
        entries[slot] = nil
      }
    }
    freeSlots = entries.indices.filter { entries[$0] == nil }
    unclaimedSlotCount = entries.count - freeSlots.count - live
    attributes.removeAll(except: used)
    attributeCountAfterLastCollection = attributes.count
  }
}
