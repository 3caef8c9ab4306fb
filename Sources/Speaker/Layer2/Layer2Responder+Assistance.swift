package import NetworkAddresses

/// Answering in the place of a node whose speaker is away for a moment.
///
/// That node still forwards the traffic, so the answers name its hardware address. The Ethernet source is this node's own:
/// otherwise switches would send the traffic of that node here. There are no gratuitous frames.
extension Layer2Responder {
  /// Answers requests for an address with the hardware address of its owner.
  package mutating func assist(
    _ address: IPAddress, on selection: NameSelection, as owner: LinkAddresses
  ) {
    if let old = entries[address], old.stage == .assisting, old.selection == selection,
      old.owner == owner, old.handover == nil
    {
      return
    }
    var new = entry(selection, .init(), .assisting)
    new.owner = owner
    replace(address, with: new, now: nil)
  }

  /// Ends ``assist(_:on:as:)`` once the owner has announced the address itself, or at the deadline. Until then both answer the
  /// same, unless the owner has got another hardware address meanwhile.
  package mutating func endAssistance(_ address: IPAddress, until deadline: ContinuousClock.Instant)
  {
    guard let entry = entries[address], entry.stage == .assisting else { return }
    guard entry.lastClaim == nil else { return replace(address, with: nil, now: nil) }
    entries[address]?.handover = (deadline, nil)
    setTimer(address, due: deadline)
  }

  /// Whether this node answers for an address in the place of its owner.
  package func assists(_ address: IPAddress) -> Bool { entries[address]?.stage == .assisting }
}
