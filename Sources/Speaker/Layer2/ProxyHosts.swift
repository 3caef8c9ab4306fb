import NetworkAddresses

/// Detects hosts that claim every newly assigned address, so that their claims can be ignored.
///
/// Such hosts are routers with proxy ARP, or attackers that try to prevent addresses from being announced.
struct ProxyHosts: Sendable {
  /// The number of claimed addresses at which a host is treated as a proxy.
  static let threshold = 4
  private static let memory = Duration.seconds(600)
  private static let limit = 64

  private struct Finds {
    var addresses: Set<IPAddress> = []
    var last: ContinuousClock.Instant
  }

  private var finds: [MACAddress: Finds] = [:]

  /// Records a host's claim to an address that is being probed. Returns whether the claim is accepted.
  mutating func believes(
    _ host: MACAddress, has address: IPAddress, now: ContinuousClock.Instant
  ) -> Bool {
    finds = finds.filter { now - $0.value.last < Self.memory }
    if finds[host] == nil, finds.count >= Self.limit,
      let oldest = finds.min(by: { $0.value.last < $1.value.last })?.key
    {
      finds[oldest] = nil
    }
    var known = finds[host] ?? Finds(last: now)
    known.last = now
    if known.addresses.count < Self.threshold { known.addresses.insert(address) }
    finds[host] = known
    return known.addresses.count < Self.threshold
  }
}
