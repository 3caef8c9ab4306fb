package import IPAllocation
package import NetworkAddresses

/// The addresses that this process assigned recently and that no speaker has announced yet.
///
/// Only these addresses are replaced when a speaker reports a conflict with another host. This limits the damage that
/// an attacker can do by forging such reports with a stolen speaker token. Addresses that have been announced, or that
/// an earlier process assigned, are never replaced.
package struct RecentAssignments: Sendable {
  /// How long an assignment counts as recent. Speakers probe an address within ten minutes of its assignment, and a
  /// probe takes up to 30 s.
  private static let lifetime = Duration.seconds(640)
  /// The grace period for conflict reports after a speaker reports ownership of an address. It is needed when owners
  /// are recorded in the status, because the speaker then reports ownership before it probes the address.
  private static let probeGracePeriod = Duration.seconds(5)
  /// The maximum number of address replacements per Service within ``lifetime``.
  package static let maximumReplacements = 8

  private struct Entry {
    var service: ServiceKey
    var assignedAt: ContinuousClock.Instant
    /// The time at which a speaker first reported that it owns the address.
    var announcedAt: ContinuousClock.Instant?
  }

  private var entries: [IPAddress: Entry] = [:]
  private var replacementTimes: [ServiceKey: [ContinuousClock.Instant]] = [:]
  private var lastCleanupTime: ContinuousClock.Instant?

  package init() {}

  /// Records the assignment of unshared addresses to a Service.
  package mutating func recordAssignment(
    _ addresses: some Sequence<IPAddress>, to service: ServiceKey, now: ContinuousClock.Instant
  ) {
    if now - (lastCleanupTime ?? now) > Self.lifetime {
      entries = entries.filter { now - $0.value.assignedAt < Self.lifetime }
      replacementTimes = replacementTimes.compactMapValues { times in
        let recent = times.filter { now - $0 < Self.lifetime }
        return recent.isEmpty ? nil : recent
      }
      lastCleanupTime = now
    }
    lastCleanupTime = lastCleanupTime ?? now
    for address in addresses { entries[address] = Entry(service: service, assignedAt: now) }
  }

  /// Records that a speaker is announcing a Service. If `isConfirmed` is `false`, the announcement is still pending.
  package mutating func recordAnnouncement(
    of service: ServiceKey, addresses: some Sequence<IPAddress>, isConfirmed: Bool,
    now: ContinuousClock.Instant
  ) {
    for address in addresses where entries[address]?.service == service {
      if isConfirmed {
        entries[address] = nil
      } else if entries[address]?.announcedAt == nil {
        entries[address]?.announcedAt = now
      }
    }
  }

  /// Returns whether an address was assigned to a Service recently and no speaker has reported an announcement.
  package func isRecentAndUnannounced(
    _ address: IPAddress, of service: ServiceKey, now: ContinuousClock.Instant
  ) -> Bool {
    guard let entry = entries[address], entry.service == service else { return false }
    return now - entry.assignedAt < Self.lifetime
      && entry.announcedAt.map { now - $0 < Self.probeGracePeriod } ?? true
  }

  /// Returns whether a Service's address may be replaced because another host uses it. If so, the replacement is
  /// counted toward the limit.
  package mutating func tryRecordReplacement(
    of address: IPAddress, for service: ServiceKey, now: ContinuousClock.Instant
  ) -> Bool {
    guard isRecentAndUnannounced(address, of: service, now: now) else { return false }
    let recent = (replacementTimes[service] ?? []).filter { now - $0 < Self.lifetime }
    guard recent.count < Self.maximumReplacements else { return false }
    replacementTimes[service] = recent + [now]
    entries[address] = nil
    return true
  }
}
