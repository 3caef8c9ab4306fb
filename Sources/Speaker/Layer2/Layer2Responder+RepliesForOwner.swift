import CompactCollections
package import NetworkAddresses

/// Sends replies on behalf of a node whose speaker is temporarily down.
///
/// That node still forwards traffic, so the replies contain its MAC address. The Ethernet source is the local node's
/// address, because switches would otherwise send the other node's traffic here. No gratuitous frames are sent.
extension Layer2Responder {
  /// Replies to requests for an address with the MAC address of its owner.
  ///
  /// - Parameter owner: The owner's MAC addresses, keyed by the name of the local interface on the same network.
  package mutating func respond(
    for address: IPAddress, on selection: NameSelection, onBehalfOf owner: [String: MACAddress]
  ) {
    if let old = entries[address], old.stage == .respondingForOwner,
      old.interfaceSelection == selection,
      old.ownerMACAddresses == owner, old.transfer == nil
    {
      return
    }
    replaceEntry(
      for: address,
      with: Entry(
        interfaceSelection: selection, stage: .respondingForOwner, ownerMACAddresses: owner),
      now: nil)
  }

  /// Stops ``respond(for:on:onBehalfOf:)`` once the owner has announced the address itself, or at the deadline.
  ///
  /// In the meantime, this node and the owner send the same reply, unless the owner's MAC address has changed.
  package mutating func stopRespondingForOwner(
    of address: IPAddress, deadline: ContinuousClock.Instant
  ) {
    guard let entry = entries[address], entry.stage == .respondingForOwner else { return }
    guard entry.lastClaim == nil else { return withdraw(address) }
    entries[address]?.transfer = (deadline, nil)
    setTimer(address, due: deadline)
  }

  /// Returns whether this node replies for an address on behalf of its owner.
  package func isRespondingForOwner(of address: IPAddress) -> Bool {
    entries[address]?.stage == .respondingForOwner
  }
}
