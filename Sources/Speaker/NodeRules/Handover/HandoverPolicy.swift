package import NetworkAddresses

/// A node's rules for packets that have no conntrack entry. See ``HandoverChain``.
///
/// Thousands of addresses share a few policies, and each change visits them all. A policy is therefore a reference that is
/// cheap to copy, hash and compare.
package final class HandoverPolicy: Sendable, Hashable {
  package enum Action: Sendable, Hashable {
    /// Send the packet to another node. `newTag` replaces the tag of its origin.
    case forward(to: IPAddress, newTag: UInt8? = nil)
    /// Process the packet as if there were no handover.
    case accept
    /// Drop the packet, so that the client retransmits it.
    case drop
  }

  /// The TTLs that identify the origin of a forwarded packet. Clients use an initial TTL of 64, 128 or 255, so their
  /// packets do not arrive with these values.
  package static let tags: ClosedRange<UInt8> = 140...219
  /// The TTL of a packet whose connection may exist on a node that has not served it. The last node drops the packet,
  /// whatever its own view of the other nodes.
  package static let noResetTag: UInt8 = 220
  /// The TTLs of packets that have been through a chain. They are not forwarded again, because raising their TTL could
  /// keep them in a routing loop forever.
  package static let expiredTags: ClosedRange<UInt8> = 129...139

  /// The TTL that this node sets when it forwards a packet that came directly from a client.
  package let tag: UInt8
  /// The action for a packet without a tag.
  package let untaggedAction: Action
  /// The action for an ACK without a tag that does not fit this node's conntrack entry.
  package let outOfWindowAction: Action
  /// The action for a tagged packet. The packet keeps its tag when it is forwarded.
  package let taggedAction: Action
  /// The action for a packet with ``noResetTag``, and for a tagged ACK that does not fit this node's conntrack entry.
  package let noResetAction: Action
  /// The actions that replace ``taggedAction`` for certain tags.
  package let actionsByTag: [UInt8: Action]
  private let digest: Int

  init(
    tag: UInt8, untaggedAction: Action, outOfWindowAction: Action, taggedAction: Action,
    noResetAction: Action, actionsByTag: [UInt8: Action]
  ) {
    (self.tag, self.actionsByTag) = (tag, actionsByTag)
    (self.untaggedAction, self.outOfWindowAction) = (untaggedAction, outOfWindowAction)
    (self.taggedAction, self.noResetAction) = (taggedAction, noResetAction)
    digest = untaggedAction.hashValue ^ actionsByTag.hashValue
  }

  private var actions: [Action] {
    [untaggedAction, outOfWindowAction, taggedAction, noResetAction]
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(digest) }

  package static func == (left: HandoverPolicy, right: HandoverPolicy) -> Bool {
    left === right
      || left.digest == right.digest && left.tag == right.tag && left.actions == right.actions
        && left.actionsByTag == right.actionsByTag
  }
}
