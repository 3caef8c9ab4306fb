package import NetworkAddresses

/// Passively tracks which host announces each IPv4 address, and how long clients' ARP requests go unanswered.
///
/// A switch delivers an ARP reply only to the client, so other hosts see only requests and gratuitous ARP. A
/// client retries every second until it gets a reply, so a repeated request indicates an outage.
package struct AddressMoveDetector: Sendable {
  /// An announcement that changes the owner of an address or ends an outage.
  package struct Move: Hashable, Sendable {
    package var address: IPv4Address
    /// The MAC address of the previous owner, or nil if no announcement was seen before.
    package var previousOwner: MACAddress?
    package var newOwner: MACAddress
    /// The time from the first unanswered request to the announcement, or nil if no client was waiting.
    package var outage: Duration?

    package init(
      address: IPv4Address, previousOwner: MACAddress?, newOwner: MACAddress,
      outage: Duration? = nil
    ) {
      self.address = address
      self.previousOwner = previousOwner
      self.newOwner = newOwner
      self.outage = outage
    }
  }

  private struct PendingRequest {
    var firstSeen: ContinuousClock.Instant
    var lastSeen: ContinuousClock.Instant
  }

  /// A request that is repeated within this time is considered unanswered. Linux retries after 1 s.
  package static let retryWindow = Duration.seconds(2)
  private static let maximumEntries = 4096

  private var owners: [IPv4Address: MACAddress] = [:]
  private var pendingRequests: [IPv4Address: [MACAddress: PendingRequest]] = [:]

  package init() {}

  package mutating func receive(_ packet: ARPPacket, now: ContinuousClock.Instant) -> Move? {
    let (sender, address) = (packet.senderHardwareAddress, packet.targetProtocolAddress)
    guard packet.senderProtocolAddress == address else {
      // Skip ARP probes, which have the sender 0.0.0.0 (RFC 5227 §2.1.1). Hosts repeat probes when the address is
      // free, so a repeated probe does not indicate an outage.
      if packet.operation == .request, packet.senderProtocolAddress != .unspecified {
        recordRequest(from: sender, for: address, now: now)
      }
      return nil
    }
    let outage = (pendingRequests.removeValue(forKey: address) ?? [:]).values
      .filter { $0.firstSeen != $0.lastSeen && now - $0.lastSeen <= Self.retryWindow }
      .map { now - $0.firstSeen }.max()
    if owners.count >= Self.maximumEntries { owners = [:] }
    let before = owners.updateValue(sender, forKey: address)
    guard before != sender || outage != nil else { return nil }
    return Move(address: address, previousOwner: before, newOwner: sender, outage: outage)
  }

  private mutating func recordRequest(
    from client: MACAddress, for address: IPv4Address, now: ContinuousClock.Instant
  ) {
    if pendingRequests.count >= Self.maximumEntries { pendingRequests = [:] }
    var clients = pendingRequests[address] ?? [:]
    if clients.count >= 64 { clients = [:] }
    let old = clients[client].flatMap { now - $0.lastSeen <= Self.retryWindow ? $0 : nil }
    clients[client] = PendingRequest(firstSeen: old?.firstSeen ?? now, lastSeen: now)
    pendingRequests[address] = clients
  }
}
