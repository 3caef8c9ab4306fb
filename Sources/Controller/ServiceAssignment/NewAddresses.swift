package import IPAllocation
package import NetworkAddresses

/// The addresses that this process assigned recently and that no speaker has announced yet.
///
/// Only these addresses are replaced when a speaker reports a conflict with another host, because a stolen speaker
/// token is enough to forge such a report. Addresses that have been announced, or that an earlier process assigned, are
/// never replaced.
package struct NewAddresses: Sendable {
  /// How long an address counts as new. Speakers probe an address within ten minutes of its assignment, and a probe
  /// takes up to 30 s.
  private static let life = Duration.seconds(640)
  /// How long a conflict is still accepted after a speaker reports ownership. With recorded owners, a speaker writes
  /// its status before it has probed the address.
  private static let probing = Duration.seconds(5)
  /// The maximum number of replacements for one Service within ``life``.
  package static let mostExchanges = 8

  private struct Gift {
    var service: ServiceKey
    var time: ContinuousClock.Instant
    /// The time at which a speaker first reported that it owns the address.
    var announced: ContinuousClock.Instant?
  }

  private var gifts: [IPAddress: Gift] = [:]
  private var exchanges: [ServiceKey: [ContinuousClock.Instant]] = [:]
  private var lastCleaning: ContinuousClock.Instant?

  package init() {}

  /// Records the assignment of unshared addresses to a Service.
  package mutating func give(
    _ addresses: some Sequence<IPAddress>, to service: ServiceKey, now: ContinuousClock.Instant
  ) {
    if now - (lastCleaning ?? now) > Self.life {
      gifts = gifts.filter { now - $0.value.time < Self.life }
      exchanges = exchanges.compactMapValues { times in
        let recent = times.filter { now - $0 < Self.life }
        return recent.isEmpty ? nil : recent
      }
      lastCleaning = now
    }
    lastCleaning = lastCleaning ?? now
    for address in addresses { gifts[address] = Gift(service: service, time: now) }
  }

  /// Records that a speaker is announcing a Service or, if `isCertain` is `false`, is about to.
  package mutating func noteAnnouncement(
    of service: ServiceKey, _ addresses: some Sequence<IPAddress>, isCertain: Bool,
    now: ContinuousClock.Instant
  ) {
    for address in addresses where gifts[address]?.service == service {
      if isCertain {
        gifts[address] = nil
      } else if gifts[address]?.announced == nil {
        gifts[address]?.announced = now
      }
    }
  }

  /// Returns whether an address was assigned to a Service recently and no speaker has reported an announcement.
  package func isNew(_ address: IPAddress, of service: ServiceKey, now: ContinuousClock.Instant)
    -> Bool
  {
    guard let gift = gifts[address], gift.service == service else { return false }
    return now - gift.time < Self.life && gift.announced.map { now - $0 < Self.probing } ?? true
  }

  /// Returns whether a Service's address may be replaced because another host uses it. If so, the replacement is
  /// counted toward the limit.
  package mutating func exchange(
    _ address: IPAddress, of service: ServiceKey, now: ContinuousClock.Instant
  ) -> Bool {
    guard isNew(address, of: service, now: now) else { return false }
    let recent = (exchanges[service] ?? []).filter { now - $0 < Self.life }
    guard recent.count < Self.mostExchanges else { return false }
    exchanges[service] = recent + [now]
    gifts[address] = nil
    return true
  }
}
