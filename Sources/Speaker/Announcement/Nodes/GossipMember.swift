package import Membership

/// What gossip reports about another speaker.
package struct GossipMember: Sendable, Hashable {
  package enum Status: Sendable, Hashable {
    case alive
    /// The speaker has missed a probe. The cause may be a short network outage.
    case suspected
    /// The speaker is down, and its node's kernel responds.
    case speakerDown
    /// The speaker has left, or has been down for too long.
    case departed
    /// Gossip has lost contact with the speaker.
    case lost
    /// Neither the speaker nor its node's kernel responds at the gossip address.
    case dead
    /// The speaker's gossip address is in the other IP family, so only Kubernetes can tell whether it is running.
    case otherFamily

    package var isConnected: Bool { self == .alive || self == .suspected }
    var isMissing: Bool { self == .lost || self == .dead }
  }

  package var status: Status
  /// The encoded ``SpeakerMetadata``. It is empty for an upstream speaker.
  package var metadata: [UInt8]
  /// The state according to memberlist alone, without kernel probes. Upstream leaves the addresses of a present member
  /// in place.
  var memberlistState: MemberState

  package init(_ status: Status, metadata: [UInt8] = []) {
    self.status = status
    self.metadata = metadata
    memberlistState = status.isConnected ? .alive : .left
  }

  /// Reads a member's state. Returns nil if gossip has no record of the member.
  package init?(_ name: String, in membership: MembershipStateMachine) {
    guard let (member, health) = membership.status(of: name) else {
      guard let metadata = membership.departedMemberMetadata[name] else { return nil }
      self.init(.departed, metadata: metadata)
      return
    }
    self.init(member, health: health)
  }

  /// Combines a member's state with the health of its node, which takes precedence.
  package init(_ member: Member, health: NodeHealth?) {
    let status: Status =
      switch (health, member.state) {
      case (.speakerDown, _): .speakerDown
      case (.speakerGone, _), (nil, .left): .departed
      case (.dead, _): .dead
      case (nil, .dead): .lost
      case (nil, .suspect): .suspected
      case (nil, .alive): .alive
      }
    self.init(status, metadata: member.metadata)
    memberlistState = member.state
  }
}
