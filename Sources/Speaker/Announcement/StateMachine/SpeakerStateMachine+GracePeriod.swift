import ClusterConfiguration
import CompactCollections
import KubernetesAPI
import NetworkAddresses

/// Prolongs existing announcements during the controller's grace period.
///
/// A tool that splits or recreates a pool changes several objects, one after another. In between, an address can be in
/// no pool, or in a new pool that no advertisement selects yet. Its Service is then announced as it was before.
extension SpeakerStateMachine {
  struct GracePeriod {
    /// The margin gives the controller time to write the Service's new address.
    static let duration = ValidatedConfiguration.gracePeriod + .seconds(5)

    /// The last configuration that advertised the Service.
    var configuration: ValidatedConfiguration
    var end: ContinuousClock.Instant
  }

  /// Starts and ends grace periods. Call this before `new` replaces the configuration.
  mutating func updateGracePeriods(for new: ValidatedConfiguration, now: ContinuousClock.Instant) {
    for (key, record) in services {
      let current = gracePeriods[key]
      guard record.endpoints.hasAny, let service = try? snapshot(of: key).eligibility.get(),
        service.isInterrupted(by: new, isInGracePeriod: current != nil)
      else {
        gracePeriods[key] = nil
        continue
      }
      guard current == nil else { continue }
      gracePeriods[key] = GracePeriod(configuration: configuration, end: now + GracePeriod.duration)
      setTimer(.gracePeriods, at: now + GracePeriod.duration)
    }
  }

  mutating func expireGracePeriods(now: ContinuousClock.Instant) {
    let remaining = gracePeriods.filter { $0.value.end > now }
    if remaining.count < gracePeriods.count { needsFullPass = true }
    gracePeriods = remaining
    if let next = remaining.values.map(\.end).min() { setTimer(.gracePeriods, at: next) }
  }
}

extension EligibleService {
  /// The number of protocols that have an advertisement for the Service.
  var protocolCount: Int {
    (l2Advertisements.isEmpty ? 0 : 1) + (bgpAdvertisements.isEmpty ? 0 : 1)
  }

  /// Returns whether a change of the pools ends an announcement. Removing only an advertisement is deliberate, and does
  /// not count.
  fileprivate func isInterrupted(by new: ValidatedConfiguration, isInGracePeriod: Bool) -> Bool {
    guard protocolCount > 0 else { return false }
    guard let newPool = new.pool(containing: primaryAddress),
      addresses.allSatisfy({ new.pool(containing: $0)?.name == newPool.name })
    else { return true }
    var moved = self
    moved.pool = newPool
    let isSamePool =
      newPool.name == pool.name && newPool.source.reference.uid == pool.source.reference.uid
    return (isInGracePeriod || !isSamePool) && moved.protocolCount < protocolCount
  }
}
