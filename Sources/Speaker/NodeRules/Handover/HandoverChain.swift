import Announcement
import CompactCollections
package import NetworkAddresses

/// The nodes that may hold a connection to an address, and the order in which a packet visits them.
///
/// The node at which a packet arrives from the client is its origin. If the origin has no conntrack entry for the
/// packet, it sends the packet to the first node of the chain. If that node has no entry, it passes the packet on to
/// the next node in name order, skipping the origin, and so on. The last node returns the packet to the origin, which
/// processes it as if there were no handover. The client then usually receives a reset.
///
/// ```
///              client ─▶ c ◀───────┐
///    ┌───────────────────┘         │
///    ▼                             │
///    a ─────▶ b ─────────────────▶ d
/// ```
///
/// Because a packet always moves on to a node whose name sorts later, and is not forwarded after its return, it cannot
/// loop, even if the nodes disagree about the chain. The origin is identified by a tag in the TTL, which is derived from
/// its address. A packet can pass through its origin once more if it loses that tag: when it skips a node
/// (``HandoverPolicy/noResetTag``), or when two nodes derive the same tag and the nodes disagree about the chain. The
/// last node processes the packet itself if the origin is not a member.
package struct HandoverChain: Sendable, Hashable {
  package struct Member: Sendable, Hashable {
    package var node: String
    /// The node's address on the subnet that the members share.
    package var address: IPAddress
    /// Whether the node has stopped responding. It may still have its connections, so they must not be reset.
    package var isSilent: Bool

    package init(node: String, address: IPAddress, isSilent: Bool = false) {
      self.node = node
      self.address = address
      self.isSilent = isSilent
    }
  }

  private static let policies = Interner<HandoverPolicy>(capacity: 256)

  /// The members, sorted by node name.
  package let members: [Member]
  /// A working node without a speaker. It cannot pass packets on, so it receives them from the last member.
  package let fallback: Member?

  package init(_ members: [Member], fallback: Member? = nil) {
    self.fallback = fallback
    self.members = members.sorted { $0.node < $1.node }
  }

  /// The names of the nodes in forwarding order.
  package var nodes: [String] {
    let names = (members.filter { !$0.isSilent } + members.filter(\.isSilent)).map(\.node)
    return names + [fallback?.node].compactMap(\.self).filter { !names.contains($0) }
  }

  /// Returns a node's policy for packets that have no conntrack entry, or nil if it never forwards them.
  ///
  /// - Parameter local: The node, which does not have to be a member.
  package func policy(of local: Member) -> HandoverPolicy? {
    let others = members.filter { $0.node != local.node }
    guard !others.isEmpty || fallback != nil, members.count <= HandoverStatus.chainLimit else {
      return nil
    }
    let tags = Self.tags(of: others.count == members.count ? members + [local] : members)
    guard let tag = tags[local.node] else { return nil }
    let taggedAction = nextAction(among: others, after: local.node)
    var actionsByTag: [UInt8: HandoverPolicy.Action] = [:]
    for origin in others {
      var action = nextAction(among: others.filter { $0.node != origin.node }, after: local.node)
      // A connection that has lost its conntrack entry can continue only on the node that has its Pod.
      if action == .accept {
        action = .forward(to: origin.address, newTag: HandoverPolicy.expiredTags.upperBound)
      }
      if action != taggedAction, let tag = tags[origin.node] { actionsByTag[tag] = action }
    }
    return Self.policies.intern(
      HandoverPolicy(
        tag: tag, untaggedAction: nextAction(among: others, after: nil),
        outOfWindowAction: nextAction(among: others, after: nil, mayReset: false),
        taggedAction: taggedAction,
        noResetAction: nextAction(among: others, after: local.node, mayReset: false),
        actionsByTag: actionsByTag))
  }

  /// - Parameter position: The node that the packet has reached, or nil if it is still at its origin.
  private func nextAction(
    among candidates: [Member], after position: String?, mayReset: Bool = true
  ) -> HandoverPolicy.Action {
    let ahead = candidates.filter { member in position.map { member.node > $0 } ?? true }
    if let next = ahead.first(where: { !$0.isSilent }) ?? ahead.first {
      let keepsTag = mayReset && next == ahead.first
      return .forward(to: next.address, newTag: keepsTag ? nil : HandoverPolicy.noResetTag)
    }
    // Do not forward to a silent node that sorts earlier. That node may already have received the packet from a node
    // that considers it alive.
    guard mayReset, !candidates.contains(where: \.isSilent) else { return .drop }
    return fallback.map { .forward(to: $0.address, newTag: HandoverPolicy.expiredTags.upperBound) }
      ?? .accept
  }

  /// Assigns a distinct tag to each node. If the tag derived from a node's address is taken, the node gets the next
  /// free tag.
  private static func tags(of nodes: [Member]) -> [String: UInt8] {
    let all = Array(HandoverPolicy.tags)
    var owners: [Int: String] = [:]
    var displaced: [(node: String, index: Int)] = []
    for member in nodes {
      let index = Int(member.address.number % UInt128(all.count))
      if owners[index] == nil {
        owners[index] = member.node
      } else {
        displaced.append((member.node, index))
      }
    }
    for (node, index) in displaced {
      let free = all.indices.lazy.map { (index + $0) % all.count }.first { owners[$0] == nil }
      if let free { owners[free] = node }
    }
    return Dictionary(owners.map { ($0.value, all[$0.key]) }) { first, _ in first }
  }
}
