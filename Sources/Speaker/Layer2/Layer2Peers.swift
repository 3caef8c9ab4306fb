package import NetworkAddresses

/// The hosts that may legitimately reply for the same addresses as this node, identified by IP and MAC address.
package struct Layer2Peers: Hashable, Sendable {
  /// The peer name for each IP address.
  package var addresses: [IPAddress: String]
  /// The peer name for each MAC address that a peer has published.
  package var macAddresses: [MACAddress: String]
  /// Whether all peers are known. It is false while a running peer is unreachable by gossip, in which case an unknown
  /// host may be that peer.
  package var isComplete: Bool

  package init(
    addresses: [IPAddress: String] = [:], macAddresses: [MACAddress: String] = [:],
    isComplete: Bool = true
  ) {
    self.addresses = addresses
    self.macAddresses = macAddresses
    self.isComplete = isComplete
  }
}

/// The peers' MAC addresses. They are either published by the peers or learned from the peers' ARP packets and
/// neighbor solicitations.
struct PeerTable: Sendable {
  var peers = Layer2Peers() {
    didSet {
      // An address may have moved from one peer to another.
      learnedAddresses = learnedAddresses.compactMapValues { addresses in
        let kept = addresses.filter {
          peers.addresses[$0] != nil && peers.addresses[$0] == oldValue.addresses[$0]
        }
        return kept.isEmpty ? nil : kept
      }
    }
  }
  private var learnedAddresses: [MACAddress: Set<IPAddress>] = [:]

  /// The name of the peer that owns a MAC address, or nil if the address does not identify a peer.
  ///
  /// A host that replies for several peers is a proxy ARP router, not a peer. A VRRP MAC address never identifies a
  /// peer, because hosts outside the cluster may also use it.
  subscript(macAddress: MACAddress) -> String? {
    guard !macAddress.isVirtualRouter else { return nil }
    if let published = peers.macAddresses[macAddress] { return published }
    let names = Set((learnedAddresses[macAddress] ?? []).compactMap { peers.addresses[$0] })
    return names.count == 1 ? names.first : nil
  }

  /// Records the sender of a frame if the IP address belongs to a peer.
  mutating func learn(_ macAddress: MACAddress, for address: IPAddress) {
    guard peers.addresses[address] != nil, learnedAddresses[macAddress]?.contains(address) != true
    else { return }
    // Reset an oversized table. Each peer has only a few MAC addresses, so most of the entries must be forged.
    if learnedAddresses.count > 8 * peers.addresses.count + 64 { learnedAddresses = [:] }
    learnedAddresses[macAddress, default: []].insert(address)
  }
}
