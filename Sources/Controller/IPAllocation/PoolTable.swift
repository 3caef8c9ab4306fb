import Algorithms
import NetworkAddresses

/// The pools and their free addresses.
///
/// Pools are stored in the order in which they are tried: pinned pools by priority, then unpinned pools, then pools that
/// are used only on request. Blocks are stored in the same order, so ``PoolSlot`` values sort by
/// preference.
struct PoolTable: Sendable {
  private struct Block {
    var range: CIDRBlock
    var pool: Int
    /// The free addresses, as offsets from the block's first address.
    var freeOffsets: FreeIndex
    /// Whether the block is in a reserved network, which automatic allocation skips.
    var isReserved: Bool
  }

  private struct FamilyState {
    /// The pool's blocks of this family.
    var blocks: Range<Int> = 0..<0
    /// The unreserved blocks that have a free address, indexed relative to the first block.
    var availableBlocks = FreeIndex(last: 0)
    var capacity: UInt128 = 0
    var assignedCount: UInt128 = 0
    /// The free addresses that are used last. The blocks list them as taken.
    var releasedSlots = ReleasedSlots()

    var hasFreeAddress: Bool { availableBlocks.firstFree != nil || releasedSlots.oldest != nil }
  }

  private struct State {
    var pool: Pool
    var families: PerFamily<FamilyState>
  }

  private var poolStates: [State] = []
  private var blocks: [Block] = []
  /// The start address of each block, sorted within each family. Used to find the block that contains an address.
  private var blockStarts = PerFamily<[UInt128]>(ipv4: [], ipv6: [])
  private var blocksByStart = PerFamily<[Int]>(ipv4: [], ipv6: [])
  private var poolsByName: [String: Int] = [:]

  /// The auto-assign pools whose `serviceAllocation` does not restrict namespaces, in order.
  private var pinnedToAllNamespaces: [Int] = []
  /// The auto-assign pools that are pinned to each namespace, in allocation order.
  private var pinnedByNamespace: [String: [Int]] = [:]
  /// The auto-assign pools without a `serviceAllocation`.
  private(set) var unpinnedPools: Range<Int> = 0..<0
  /// The unpinned pools that have a free address, indexed relative to the first unpinned pool.
  private var availableUnpinnedPools = PerFamily(ipv4: FreeIndex(last: 0), ipv6: FreeIndex(last: 0))
  private var availableDualStackPools = FreeIndex(last: 0)

  /// The networks that automatic allocation skips.
  let reservedNetworks: [CIDRBlock]

  init(_ pools: [Pool], reservedNetworks: [CIDRBlock] = []) {
    self.reservedNetworks = reservedNetworks
    let ordered = Self.removingOverlaps(Self.sortedByPreference(pools))
    poolStates.reserveCapacity(ordered.count)
    for pool in ordered { add(pool) }
    let firstUnpinned = ordered.firstIndex { $0.autoAssign && $0.serviceAllocation == nil }
    let firstManual = ordered.firstIndex { !$0.autoAssign } ?? ordered.count
    unpinnedPools = (firstUnpinned ?? firstManual)..<firstManual
    let last = UInt128(max(unpinnedPools.count, 1) - 1)
    availableUnpinnedPools = PerFamily(ipv4: FreeIndex(last: last), ipv6: FreeIndex(last: last))
    availableDualStackPools = FreeIndex(last: last)
    if unpinnedPools.isEmpty {
      availableUnpinnedPools.ipv4.markUsed(0)
      availableUnpinnedPools.ipv6.markUsed(0)
      availableDualStackPools.markUsed(0)
    }
    for pool in unpinnedPools { markFullFamilies(ofUnpinnedPool: pool) }
    indexBlockStarts()
  }

  /// Sorts pools by rank, and pools of equal rank by name, with the unadvertised ones last.
  private static func sortedByPreference(_ pools: [Pool]) -> [Pool] {
    let key = { (pool: Pool) in (pool.rank, pool.advertising == .unadvertised ? 1 : 0, pool.name) }
    return pools.sorted { key($0) < key($1) }
  }

  /// Drops blocks that overlap another block. Validated pools have no overlaps, but this guarantees that each address
  /// belongs to only one pool.
  private static func removingOverlaps(_ pools: [Pool]) -> [Pool] {
    var result = pools
    for index in result.indices { result[index].blocks = [] }
    let all = pools.enumerated().flatMap { pool in
      pool.element.blocks.enumerated().map { (range: $0.element, pool: pool.offset, at: $0.offset) }
    }
    var kept: [(range: CIDRBlock, pool: Int, at: Int)] = []
    for block in all.sorted(by: { ($0.range, $0.pool, $0.at) < ($1.range, $1.pool, $1.at) }) {
      if let last = kept.last, last.range.overlaps(block.range) { continue }
      kept.append(block)
    }
    for block in kept.sorted(by: { ($0.pool, $0.at) < ($1.pool, $1.at) }) {
      result[block.pool].blocks.append(block.range)
    }
    return result
  }

  private mutating func add(_ pool: Pool) {
    let index = poolStates.count
    poolStates.append(
      State(pool: pool, families: PerFamily(ipv4: FamilyState(), ipv6: FamilyState())))
    poolsByName[pool.name] = index
    for family in AddressFamily.allCases {
      addBlocks(of: pool, at: index, family: family)
    }
    guard pool.autoAssign, let allocation = pool.serviceAllocation else { return }
    if let namespaces = allocation.namespaces {
      for namespace in namespaces { pinnedByNamespace[namespace, default: []].append(index) }
    } else {
      pinnedToAllNamespaces.append(index)
    }
  }

  private mutating func addBlocks(of pool: Pool, at index: Int, family: AddressFamily) {
    let start = blocks.count
    var capacity: UInt128 = 0
    for range in pool.blocks.flatMap(splitAtReservedNetworks) where range.family == family {
      let avoids = pool.avoidBuggyIPs && family == .ipv4
      let octet = UInt8(truncatingIfNeeded: range.first.number)
      blocks.append(
        Block(
          range: range, pool: index,
          freeOffsets: FreeIndex(
            last: range.last.number - range.first.number,
            firstAddressLastOctet: avoids ? octet : nil),
          isReserved: reservedNetworks.contains { $0.contains(range) }))
      let usable = range.count - (avoids ? Self.buggyIPCount(in: range) : 0)
      let (sum, overflow) = capacity.addingReportingOverflow(usable)
      capacity = overflow ? .max : sum
    }
    let range = start..<blocks.count
    var available = FreeIndex(last: UInt128(max(range.count, 1) - 1))
    if range.isEmpty { available.markUsed(0) }
    for block in range where blocks[block].isReserved || blocks[block].freeOffsets.firstFree == nil
    {
      available.markUsed(UInt128(block - start))
    }
    poolStates[index].families[family] = FamilyState(
      blocks: range, availableBlocks: available, capacity: capacity)
  }

  /// Halves a block until each part is entirely inside or outside the reserved networks.
  private func splitAtReservedNetworks(_ block: CIDRBlock) -> [CIDRBlock] {
    guard reservedNetworks.contains(where: { $0 != block && block.contains($0) }),
      let lower = CIDRBlock(block.first, prefixLength: block.prefixLength + 1),
      let middle = lower.last.advanced(by: 1),
      let upper = CIDRBlock(middle, prefixLength: block.prefixLength + 1)
    else { return [block] }
    return splitAtReservedNetworks(lower) + splitAtReservedNetworks(upper)
  }

  /// Returns how many addresses in an IPv4 block end in `.0` or `.255`.
  private static func buggyIPCount(in range: CIDRBlock) -> UInt128 {
    // Count the .0 and .255 addresses below `end`: two for each full run of 256, plus the .0 of a partial run.
    let upTo = { (end: UInt128) in end / 256 * 2 + (end % 256 == 0 ? 0 : 1) }
    return upTo(range.last.number + 1) - upTo(range.first.number)
  }

  private mutating func indexBlockStarts() {
    for family in AddressFamily.allCases {
      let sorted = blocks.indices
        .filter { blocks[$0].range.family == family }
        .sorted { blocks[$0].range < blocks[$1].range }
      blocksByStart[family] = sorted
      blockStarts[family] = sorted.map { blocks[$0].range.first.number }
    }
  }
}

// MARK: - Queries

extension PoolTable {
  var poolCount: Int { poolStates.count }

  var pools: [Pool] { poolStates.map(\.pool) }

  func pool(_ index: Int) -> Pool { poolStates[index].pool }

  func index(ofPool name: String) -> Int? { poolsByName[name] }

  func pool(of slot: PoolSlot) -> Int { blocks[slot.block].pool }

  func rank(of slot: PoolSlot) -> Pool.Rank { pool(pool(of: slot)).rank }

  func pool(containing address: IPAddress) -> Pool? { slot(of: address).map { pool(pool(of: $0)) } }

  /// Finds the slot of an address by binary search. Returns `nil` if no pool contains it.
  func slot(of address: IPAddress) -> PoolSlot? {
    let starts = blockStarts[address.family]
    let number = address.number
    let next = starts.partitioningIndex { $0 > number }
    guard next > 0 else { return nil }
    let block = blocksByStart[address.family][next - 1]
    guard blocks[block].range.contains(address) else { return nil }
    return PoolSlot(block: block, offset: number - starts[next - 1])
  }

  /// The address at a slot of this table.
  func address(at slot: PoolSlot) -> IPAddress {
    let first = blocks[slot.block].range.first
    return first.advanced(by: slot.offset) ?? first
  }

  func addresses(at placement: Placement) -> [IPAddress] {
    placement.all.map { address(at: $0) }
  }

  /// Whether the pool excludes the address because it ends in `.0` or `.255`.
  func avoids(_ address: IPAddress, pool: Int) -> Bool {
    guard poolStates[pool].pool.avoidBuggyIPs, case .v4(let address) = address else { return false }
    let octet = address.rawValue & 0xff
    return octet == 0 || octet == 255
  }

  /// Returns the pool's free address that was released first.
  func oldestReleasedSlot(in pool: Int, _ family: AddressFamily) -> PoolSlot? {
    poolStates[pool].families[family].releasedSlots.oldest
  }

  /// Returns the pool's first free address that has not been released recently, trying its blocks in configuration order.
  func firstUnusedSlot(in pool: Int, _ family: AddressFamily) -> PoolSlot? {
    let blocks = poolStates[pool].families[family].blocks
    guard let relativeIndex = poolStates[pool].families[family].availableBlocks.firstFree else {
      return nil
    }
    let block = blocks.lowerBound + Int(relativeIndex)
    guard let offset = self.blocks[block].freeOffsets.firstFree else { return nil }
    return PoolSlot(block: block, offset: offset)
  }

  /// Returns the pool's first free address in a reserved network.
  func firstFreeReservedSlot(in pool: Int, _ family: AddressFamily) -> PoolSlot? {
    guard !reservedNetworks.isEmpty else { return nil }
    return poolStates[pool].families[family].blocks.lazy.filter { blocks[$0].isReserved }
      .compactMap { block in
        blocks[block].freeOffsets.firstFree.map { PoolSlot(block: block, offset: $0) }
      }
      .first
  }

  /// Returns the pool's only address of a family, or `nil` if it does not have exactly one.
  func soleAddress(of pool: Int, _ family: AddressFamily) -> IPAddress? {
    let blocks = poolStates[pool].families[family].blocks
    guard blocks.count == 1, let block = blocks.first, self.blocks[block].range.count == 1 else {
      return nil
    }
    return self.blocks[block].range.first
  }

  func hasFamily(_ family: AddressFamily, pool: Int) -> Bool {
    poolStates[pool].families[family].capacity > 0
  }

  /// The number of addresses of these families that the pool may assign.
  func capacity(of pool: Int, _ families: [AddressFamily]) -> Int64 {
    families.reduce(0) { sum, family in
      let (total, overflow) = sum.addingReportingOverflow(
        Int64(clamping: poolStates[pool].families[family].capacity))
      return overflow ? .max : total
    }
  }

  /// Whether `avoidBuggyIPs` excludes any of the pool's addresses of these families.
  func avoidsAnyAddress(in pool: Int, _ families: [AddressFamily]) -> Bool {
    guard poolStates[pool].pool.avoidBuggyIPs, families.contains(.ipv4) else { return false }
    return blocks[poolStates[pool].families.ipv4.blocks].contains {
      Self.buggyIPCount(in: $0.range) > 0
    }
  }

  /// Returns the first unpinned pool that has a free address in each of the chosen families.
  func firstAvailableUnpinnedPool(_ choice: FamilyChoice) -> Int? {
    let relativeIndex =
      switch choice {
      case .one(let family): availableUnpinnedPools[family].firstFree
      case .both: availableDualStackPools.firstFree
      }
    return relativeIndex.map { unpinnedPools.lowerBound + Int($0) }
  }

  func isReserved(_ slot: PoolSlot) -> Bool { blocks[slot.block].isReserved }

  func isFree(_ slot: PoolSlot) -> Bool {
    if blocks[slot.block].freeOffsets.isFree(slot.offset) { return true }
    let family = blocks[slot.block].range.family
    return poolStates[pool(of: slot)].families[family].releasedSlots.contains(slot)
  }

  /// Returns the pinned auto-assign pools that include this namespace or do not restrict namespaces, in order.
  func pinnedPools(for namespace: String) -> [Int] {
    guard !pinnedByNamespace.isEmpty, let inNamespace = pinnedByNamespace[namespace] else {
      return pinnedToAllNamespaces
    }
    return pinnedToAllNamespaces.isEmpty
      ? inNamespace : (inNamespace + pinnedToAllNamespaces).sorted()
  }

  func counters(of pool: Int) -> PoolCounters {
    let family = { (family: AddressFamily) in
      let state = poolStates[pool].families[family]
      return PoolCounters.Family(
        capacity: Int64(clamping: state.capacity), assigned: Int64(clamping: state.assignedCount),
        available: Int64(clamping: state.capacity - min(state.assignedCount, state.capacity)))
    }
    return PoolCounters(ipv4: family(.ipv4), ipv6: family(.ipv6))
  }
}

// MARK: - Mutations

extension PoolTable {
  mutating func markUsed(_ slot: PoolSlot) {
    blocks[slot.block].freeOffsets.markUsed(slot.offset)
    let pool = blocks[slot.block].pool
    let family = blocks[slot.block].range.family
    poolStates[pool].families[family].assignedCount += 1
    poolStates[pool].families[family].releasedSlots.remove(slot)
    guard !blocks[slot.block].isReserved, blocks[slot.block].freeOffsets.firstFree == nil else {
      return
    }
    let relativeIndex = slot.block - poolStates[pool].families[family].blocks.lowerBound
    poolStates[pool].families[family].availableBlocks.markUsed(UInt128(relativeIndex))
    if unpinnedPools.contains(pool), !poolStates[pool].families[family].hasFreeAddress {
      markFullFamilies(ofUnpinnedPool: pool)
    }
  }

  /// Frees a used slot. With a release time, the slot is used only after all slots that have none.
  mutating func markFree(_ slot: PoolSlot, releasedAt time: Duration?) {
    let pool = blocks[slot.block].pool
    let family = blocks[slot.block].range.family
    let hadFreeAddress = poolStates[pool].families[family].hasFreeAddress
    poolStates[pool].families[family].assignedCount -= 1
    if blocks[slot.block].isReserved { return blocks[slot.block].freeOffsets.markFree(slot.offset) }
    if let time {
      poolStates[pool].families[family].releasedSlots.insert(slot, releasedAt: time)
    } else {
      blocks[slot.block].freeOffsets.markFree(slot.offset)
      let relativeIndex = slot.block - poolStates[pool].families[family].blocks.lowerBound
      poolStates[pool].families[family].availableBlocks.markFree(UInt128(relativeIndex))
    }
    guard unpinnedPools.contains(pool), !hadFreeAddress else { return }
    let position = UInt128(pool - unpinnedPools.lowerBound)
    availableUnpinnedPools[family].markFree(position)
    let available = availableFamilies(of: pool)
    if available.ipv4, available.ipv6 { availableDualStackPools.markFree(position) }
  }

  private func availableFamilies(of pool: Int) -> PerFamily<Bool> {
    PerFamily(
      ipv4: poolStates[pool].families.ipv4.hasFreeAddress,
      ipv6: poolStates[pool].families.ipv6.hasFreeAddress)
  }

  private mutating func markFullFamilies(ofUnpinnedPool pool: Int) {
    let position = UInt128(pool - unpinnedPools.lowerBound)
    let available = availableFamilies(of: pool)
    if !available.ipv4 { availableUnpinnedPools.ipv4.markUsed(position) }
    if !available.ipv6 { availableUnpinnedPools.ipv6.markUsed(position) }
    if !available.ipv4 || !available.ipv6 { availableDualStackPools.markUsed(position) }
  }
}
