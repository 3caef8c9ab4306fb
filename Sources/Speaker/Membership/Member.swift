/// The state of a member as seen by this node. The raw values are the values on the wire.
package enum MemberState: Int, Hashable, Sendable {
  case alive = 0
  /// The member did not respond to a probe. It still counts as a member until it is declared dead.
  case suspect = 1
  case dead = 2
  /// The member announced that it is leaving.
  case left = 3

  /// Whether a member in this state is part of the cluster.
  package var isPresent: Bool {
    switch self {
    case .alive, .suspect: true
    case .dead, .left: false
    }
  }
}

/// A member as this node sees it.
package struct Member: Hashable, Sendable {
  package var name: String
  package var address: MemberAddress
  package var metadata: [UInt8]
  package var incarnation: UInt32
  package var state: MemberState
  package var versions: ProtocolVersions
}
