/// Tracks the free positions in `0...last` and finds the lowest one without scanning.
///
/// It is a 64-ary tree of bitmaps. A set bit means "taken" in a leaf and "subtree is full" in an inner node, so each
/// operation touches one node per six bits of `last`: 4 nodes for a /8, 11 for an IPv6 /64. Subtrees are created on
/// demand and removed when their last taken position is freed.
///
///     level 1   inner   [ ..1 ]            bit 0: positions 0…63 are all taken
///                        │  └── leaf 1     absent: 64…127 are all free
///     level 0   leaf 0  [1111…1]
struct FreeIndex: Sendable {
  private struct InnerNode {
    /// Bit d is set when child d has no free position.
    var fullChildren: UInt64
    /// The number of children.
    var childCount = 0
  }

  private let last: UInt128
  private let levelCount: Int
  /// The last octet of the address at position 0. If non-`nil`, addresses ending in `.0` or `.255` are treated as
  /// taken.
  private let firstAddressLastOctet: UInt8?

  private var leaves: [UInt64] = []
  private var innerNodes: [InnerNode] = []
  /// 64 slots per inner node, each holding the child's index in `innerNodes` or `leaves`, or -1.
  private var children: [Int32] = []
  private var unusedLeaves: [Int32] = []
  private var unusedInnerNodes: [Int32] = []

  private static let noChild: Int32 = -1

  init(last: UInt128, firstAddressLastOctet: UInt8? = nil) {
    self.last = last
    self.firstAddressLastOctet = firstAddressLastOctet
    levelCount = max(1, (UInt128.bitWidth - last.leadingZeroBitCount + 5) / 6)
    _ = makeNode(level: levelCount - 1, prefix: 0)
  }

  /// The lowest free position.
  var firstFree: UInt128? {
    var position: UInt128 = 0
    var node: Int32 = 0
    for level in stride(from: levelCount - 1, through: 0, by: -1) {
      let taken =
        if node == Self.noChild {
          initialBitmap(level: level, prefix: position)
        } else if level == 0 {
          leaves[Int(node)]
        } else {
          innerNodes[Int(node)].fullChildren
        }
      // Only the root can be full: a full child is never entered.
      guard taken != .max else { return nil }
      let digit = (~taken).trailingZeroBitCount
      position = position << 6 | UInt128(digit)
      if level > 0, node != Self.noChild { node = children[Int(node) * 64 + digit] }
    }
    return position
  }

  func isFree(_ position: UInt128) -> Bool {
    guard position <= last else { return false }
    var node: Int32 = 0
    for level in stride(from: levelCount - 1, to: 0, by: -1) {
      node = children[Int(node) * 64 + digit(of: position, level: level)]
      if node == Self.noChild { break }
    }
    let taken =
      node == Self.noChild ? initialBitmap(level: 0, prefix: position >> 6) : leaves[Int(node)]
    return taken >> UInt64(digit(of: position, level: 0)) & 1 == 0
  }

  /// Marks a position as taken. Does nothing if it is already taken.
  mutating func markUsed(_ position: UInt128) {
    guard position <= last else { return }
    _ = markUsed(position, level: levelCount - 1, node: 0)
  }

  /// Marks a position as free. The position must have been taken with ``markUsed(_:)``.
  mutating func markFree(_ position: UInt128) {
    guard position <= last else { return }
    _ = markFree(position, level: levelCount - 1, node: 0)
  }

  /// Marks a position in a node's subtree as taken, and returns whether the subtree is now full.
  private mutating func markUsed(_ position: UInt128, level: Int, node: Int32) -> Bool {
    let digit = digit(of: position, level: level)
    guard level > 0 else {
      leaves[Int(node)] |= 1 << UInt64(digit)
      return leaves[Int(node)] == .max
    }
    let slot = Int(node) * 64 + digit
    if children[slot] == Self.noChild {
      children[slot] = makeNode(level: level - 1, prefix: position >> UInt128(6 * level))
      innerNodes[Int(node)].childCount += 1
    }
    if markUsed(position, level: level - 1, node: children[slot]) {
      innerNodes[Int(node)].fullChildren |= 1 << UInt64(digit)
    }
    return innerNodes[Int(node)].fullChildren == .max
  }

  /// Marks a position in a node's subtree as free, and returns whether the subtree is back in its initial state.
  private mutating func markFree(_ position: UInt128, level: Int, node: Int32) -> Bool {
    let digit = digit(of: position, level: level)
    guard level > 0 else {
      leaves[Int(node)] &= ~(1 << UInt64(digit))
      return leaves[Int(node)] == initialBitmap(level: 0, prefix: position >> 6)
    }
    let slot = Int(node) * 64 + digit
    let child = children[slot]
    guard child != Self.noChild else { return false }
    if markFree(position, level: level - 1, node: child) {
      children[slot] = Self.noChild
      innerNodes[Int(node)].childCount -= 1
      if level == 1 { unusedLeaves.append(child) } else { unusedInnerNodes.append(child) }
    }
    innerNodes[Int(node)].fullChildren &= ~(1 << UInt64(digit))
    return innerNodes[Int(node)].childCount == 0
  }

  private func digit(of position: UInt128, level: Int) -> Int {
    Int(truncatingIfNeeded: position >> UInt128(6 * level)) & 63
  }

  /// Returns a node's initial bitmap, with bits set for positions beyond `last` and for excluded addresses. `prefix`
  /// holds the high-order bits that all positions under the node share, right-aligned.
  private func initialBitmap(level: Int, prefix: UInt128) -> UInt64 {
    var taken: UInt64 = 0
    if prefix == last >> UInt128(6 * (level + 1)) {
      taken = ~0 << UInt64(digit(of: last, level: level) + 1)
    }
    if level == 0, let firstAddressLastOctet {
      let octet = firstAddressLastOctet &+ UInt8(truncatingIfNeeded: prefix << 6)
      if octet == 0 { taken |= 1 }
      if octet >= 192 { taken |= 1 << UInt64(255 - octet) }
    }
    return taken
  }

  private mutating func makeNode(level: Int, prefix: UInt128) -> Int32 {
    let taken = initialBitmap(level: level, prefix: prefix)
    if level == 0 {
      if let reused = unusedLeaves.popLast() {
        leaves[Int(reused)] = taken
        return reused
      }
      leaves.append(taken)
      return Int32(leaves.count - 1)
    }
    if let reused = unusedInnerNodes.popLast() {
      // The child slots need no reset, because a node is removed only when it has no children.
      innerNodes[Int(reused)] = InnerNode(fullChildren: taken)
      return reused
    }
    innerNodes.append(InnerNode(fullChildren: taken))
    children.append(contentsOf: repeatElement(Self.noChild, count: 64))
    return Int32(innerNodes.count - 1)
  }
}
