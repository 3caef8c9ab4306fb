import NetworkAddresses

/// Distinguishes a host that uses an address from a router that only replies for it with proxy ARP or proxy NDP.
///
/// When a host claims an address during probing, the detector probes the host for two test addresses. The host is
/// a proxy only if it replies for both:
///
/// - An unused address. An ordinary host does not reply, no matter how many addresses it has.
/// - The address adjacent to the claimed address. A router does not reply if it really owns the claimed address
///   and proxies only for other networks.
///
/// If a reply is lost, the detector errs on the safe side and treats the claimed address as in use.
struct ProxyARPDetector: Sendable {
  /// The lifetime of a probe result.
  private static let resultLifetime = Duration.seconds(60)
  /// The maximum number of results. While the table is full, further hosts are not recognized as proxies.
  private static let maximumResults = 16_384

  private struct Probe: Hashable {
    var host: MACAddress
    var address: IPAddress
  }

  private var results: [Probe: (hasReply: Bool, expiry: ContinuousClock.Instant)] = [:]
  private var expiries = DeadlineQueue<Probe>()

  /// Starts testing a host that claims an address. Returns the addresses to probe, or an empty list if the same test
  /// ran recently.
  mutating func beginTest(
    of host: MACAddress, claiming address: IPAddress, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) -> [IPAddress] {
    while let (due, probe) = expiries.first, due <= now {
      expiries.popFirst()
      if results[probe]?.expiry == due { results[probe] = nil }
    }
    let addresses = Self.testAddresses(for: address, on: interface)
    let isRecent = addresses.allSatisfy {
      (results[Probe(host: host, address: $0)]?.expiry ?? now) - now > Self.resultLifetime / 2
    }
    guard !isRecent, results.count < Self.maximumResults else { return [] }
    let expiry = now + Self.resultLifetime
    for probe in addresses.map({ Probe(host: host, address: $0) }) {
      results[probe, default: (false, expiry)].expiry = expiry
      expiries.insert(probe, due: expiry)
    }
    return addresses
  }

  /// Records that a host replied for an address. Replies that no test is waiting for are ignored.
  mutating func recordReply(from host: MACAddress, for address: IPAddress) {
    results[Probe(host: host, address: address)]?.hasReply = true
  }

  /// Returns whether a host that claims an address has replied for both test addresses.
  func isProxy(_ host: MACAddress, for address: IPAddress, on interface: ResponderInterface) -> Bool
  {
    Self.testAddresses(for: address, on: interface).allSatisfy {
      results[Probe(host: host, address: $0)]?.hasReply == true
    }
  }

  /// Returns the two test addresses: an unused address as close as possible to `address`, and the address adjacent
  /// to `address`.
  private static func testAddresses(
    for address: IPAddress, on interface: ResponderInterface
  ) -> [IPAddress] {
    switch address {
    case .v4(let claimed):
      let adjacent = IPAddress.v4(IPv4Address(rawValue: claimed.rawValue ^ 1))
      // The first and last addresses of a subnet are not assigned to hosts (RFC 1122 §3.2.1.3).
      let unused = interface.ipv4Subnets.first { $0.contains(address) }.map {
        $0.first == address || $0.first == adjacent ? $0.last : $0.first
      }
      return [unused ?? .v4(.dummy), adjacent]
    case .v6(let claimed):
      // Flipping arbitrary bits gives an address in the same /96 that is almost certainly unused.
      return [0x9e37_79b9, 1].map { .v6(IPv6Address(rawValue: claimed.rawValue ^ $0)) }
    }
  }
}

extension IPv4Address {
  /// 192.0.0.8, the IPv4 dummy address, which is never assigned to a host (RFC 7600 §4.8).
  static let dummy = IPv4Address(rawValue: 0xc000_0008)
}
