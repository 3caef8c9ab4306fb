package import NetworkAddresses

/// Sends replies on behalf of a node whose speaker is temporarily down.
///
/// That node still forwards traffic, so the replies contain its MAC address. The Ethernet source is the local node's
/// address, because switches would otherwise send the other node's traffic here. No gratuitous frames are sent.
extension Layer2Responder {
  /// Replies to requests for an address with the MAC address of its owner.
  package mutating func assist(
    _ address: IPAddress, on selection: NameSelection, as owner: NodeMACAddresses
  ) {
    if let old = entries[address], old.stage == .assisting, old.selection == selection,
      old.ownerMACAddresses == owner, old.handover == nil
    {
      return
    }
    replace(
      address, with: Entry(selection: selection, stage: .assisting, ownerMACAddresses: owner),
      now: nil)
  }

  /// Stops ``assist(_:on:as:)`` once the owner has announced the address itself, or at the deadline.
  ///
  /// In the meantime, this node and the owner send the same reply, unless the owner's MAC address has changed.
  package mutating func endAssistance(_ address: IPAddress, until deadline: ContinuousClock.Instant)
  {
    guard let entry = entries[address], entry.stage == .assisting else { return }
    guard entry.lastClaim == nil else { return replace(address, with: nil, now: nil) }
    entries[address]?.handover = (deadline, nil)
    setTimer(address, due: deadline)
  }

  /// Returns whether this node replies for an address on behalf of its owner.
  package func assists(_ address: IPAddress) -> Bool { entries[address]?.stage == .assisting }
}
