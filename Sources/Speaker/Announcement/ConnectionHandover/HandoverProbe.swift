import Layer2
package import NetworkAddresses

/// A TCP reset that a node sends to the next node on a subnet, in the same way as it would forward a packet.
///
/// The receiver's nftables table counts and drops the probe. The probe does not reach that table if the network drops
/// it, or if a service proxy such as Cilium translates Service traffic before netfilter.
package struct HandoverProbe: Sendable, Hashable {
  /// The source port. Clients do not use it, so the probe matches no connection.
  package static let sourcePort: UInt16 = 1

  /// The receiver's address on the subnet.
  package let nextHop: IPAddress
  /// The IP packet, which is addressed to a Service.
  package let packet: [UInt8]

  package init(from source: IPAddress, via nextHop: IPAddress, to service: IPAddress, port: UInt16)
  {
    self.nextHop = nextHop
    packet = .tcpReset(from: (source, Self.sourcePort), to: (service, port))
  }
}

/// The links of this node on which a ``HandoverProbe`` has arrived recently.
package struct ProbedLinks: Sendable {
  /// How long a probe counts. This outlasts short outages and a change of the sender.
  package static let lifetime = Duration.seconds(15)

  private var counts: [LinkAddress: UInt64] = [:]
  private var arrivalTimes: [LinkAddress: ContinuousClock.Instant] = [:]

  package init() {}

  /// Records the values of the kernel's probe counters, which may have been inherited or reset.
  package mutating func record(_ new: [LinkAddress: UInt64], now: ContinuousClock.Instant) {
    arrivalTimes = arrivalTimes.filter { now - $0.value < Self.lifetime }
    for (link, count) in new where count > counts[link] ?? count { arrivalTimes[link] = now }
    counts = new
  }

  package func all(now: ContinuousClock.Instant) -> Set<LinkAddress> {
    Set(arrivalTimes.filter { now - $0.value < Self.lifetime }.keys)
  }
}
