package import NetworkAddresses

/// Passively tracks which host announces each IPv4 address, and how long clients' requests went unanswered.
///
/// A switch delivers replies only to the client. Other hosts see only gratuitous ARP and requests, which a client
/// repeats every second until it gets a reply.
package struct LinkOwners: Sendable {
  /// An announcement by a different host than before, or one that clients were waiting for.
  package struct Move: Hashable, Sendable {
    package var address: IPv4Address
    /// The previous owner, or nil if no announcement was seen before.
    package var from: MACAddress?
    package var to: MACAddress
    /// The time from the first unanswered request to the announcement, or nil if no client was waiting.
    package var silence: Duration?

    package init(
      address: IPv4Address, from: MACAddress?, to: MACAddress, silence: Duration? = nil
    ) {
      self.address = address
      self.from = from
      self.to = to
      self.silence = silence
    }
  }

  private struct Question {
    var first: ContinuousClock.Instant
    var last: ContinuousClock.Instant
  }

  /// A request that is repeated within this time is considered unanswered. Linux retries after 1 s.
  package static let repetition = Duration.seconds(2)
  private static let limit = 4096

  private var owners: [IPv4Address: MACAddress] = [:]
  private var questions: [IPv4Address: [MACAddress: Question]] = [:]

  package init() {}

  package mutating func receive(_ packet: ARPPacket, now: ContinuousClock.Instant) -> Move? {
    let (client, address) = (packet.senderHardwareAddress, packet.targetProtocolAddress)
    guard packet.senderProtocolAddress == address else {
      // Skip probes, which have the sender 0.0.0.0 (RFC 5227 §2.1.1) and are repeated when the address is free.
      if packet.operation == .request, packet.senderProtocolAddress != .unspecified {
        note(client, asksFor: address, now: now)
      }
      return nil
    }
    let silence = (questions.removeValue(forKey: address) ?? [:]).values
      .filter { $0.first != $0.last && now - $0.last <= Self.repetition }
      .map { now - $0.first }.max()
    if owners.count >= Self.limit { owners = [:] }
    let before = owners.updateValue(client, forKey: address)
    guard before != client || silence != nil else { return nil }
    return Move(address: address, from: before, to: client, silence: silence)
  }

  private mutating func note(
    _ client: MACAddress, asksFor address: IPv4Address, now: ContinuousClock.Instant
  ) {
    if questions.count >= Self.limit { questions = [:] }
    var clients = questions[address] ?? [:]
    if clients.count >= 64 { clients = [:] }
    let old = clients[client].flatMap { now - $0.last <= Self.repetition ? $0 : nil }
    clients[client] = Question(first: old?.first ?? now, last: now)
    questions[address] = clients
  }
}
