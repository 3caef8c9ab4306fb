/// The state that the local member advertises. Only the member itself can increase its incarnation.
struct LocalMember: Sendable {
  let name: String
  let address: MemberAddress
  let versions: ProtocolVersions
  var metadata: [UInt8]
  /// The member's current incarnation number.
  private(set) var incarnation: UInt32 = 0

  /// Increases the incarnation, wrapping to 1 on overflow. Other members accept a wrapped incarnation only if it
  /// comes directly from this member.
  mutating func incrementIncarnation(above other: UInt32 = 0) {
    let highest = max(incarnation, other)
    incarnation = highest == .max ? 1 : highest + 1
  }

  /// The metadata to send. As in upstream, empty metadata is sent as nil.
  var wireMetadata: [UInt8]? { metadata.isEmpty ? nil : metadata }

  var aliveMessage: Alive {
    Alive(
      incarnation: incarnation, node: name, address: address, metadata: wireMetadata,
      versions: versions)
  }

  var member: Member {
    Member(
      name: name, address: address, metadata: metadata, incarnation: incarnation, state: .alive,
      versions: versions)
  }
}
