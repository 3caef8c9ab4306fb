package import KubernetesAPI
package import NetworkAddresses

/// Decides whether a node still serves traffic while its speaker is down or unresponsive.
///
/// Such a node keeps its addresses as long as its kernel responds. However, the kernel responds even if all
/// containers are stopped or hung. This node therefore probes a sample of the Services that it is next in line to
/// take over. It sends an HTTP request to `healthCheckNodePort`, and a SYN for the Service to the owner's MAC
/// address.
///
/// | Probe | Result | When the owner is marked as failed |
/// |---|---|---|
/// | HTTP | accepted by the kernel, but no response | immediately |
/// | HTTP | refused | after 2 attempts, unless the SYN probe is usable |
/// | SYN | refused | after 2 attempts, or 5 with the `Cluster` policy |
/// | SYN | timed out | after 4 seconds, or immediately if `healthCheckNodePort` refuses connections |
///
/// While the owner is merely suspected, only the first row applies, because a network outage cannot cause that
/// result.
///
/// A probe is usable only if it has succeeded before. This prevents firewalls and source ranges from causing
/// failovers. To establish that baseline, the probes also run every few minutes while the owner is healthy.
///
/// This type performs no I/O. The caller runs the returned probes and passes in the results.
package struct ServingProbePolicy: Sendable {
  /// A Service to probe, and the node that currently owns it.
  package struct Target: Sendable, Hashable {
    package let service: NamespacedName
    package let owner: String
    package let address: IPAddress
    package let interfaces: NameSelection
    package let ports: ServiceInfo.Ports
    let hasLocalTrafficPolicy: Bool

    /// Returns nil if the owner is not expected to serve the Service, or if the Service has no port to probe.
    package init?(_ snapshot: ServiceSnapshot, owner: String) {
      guard let eligible = try? snapshot.eligibility.get(), snapshot.endpoints.hasAny,
        snapshot.hasEndpoint(reachableFrom: owner),
        eligible.info.ports.tcp != nil || eligible.info.ports.healthCheck != nil
      else { return nil }
      service = snapshot.key
      self.owner = owner
      address = eligible.primaryAddress
      interfaces = eligible.layer2Interfaces
      ports = eligible.info.ports
      hasLocalTrafficPolicy = eligible.info.hasLocalTrafficPolicy
    }

    /// The sampling priority of this target. Services with the `Local` policy rank highest, because their responses
    /// prove that Pods on the owner are running.
    fileprivate var priority: Int {
      (hasLocalTrafficPolicy ? 2 : 0) + (ports.tcp != nil && ports.sourceRanges.isEmpty ? 1 : 0)
    }

    fileprivate var probes: [Probe] {
      [
        ports.tcp.map { Probe(kind: .syn, port: $0, target: self) },
        ports.healthCheck.map { Probe(kind: .healthCheck, port: $0, target: self) },
      ].compactMap(\.self)
    }
  }

  package struct Probe: Sendable, Hashable {
    package enum Kind: Sendable, Hashable {
      case syn
      case healthCheck
    }

    package let kind: Kind
    package let port: UInt16
    package let target: Target
  }

  private struct ProbeHistory {
    var hasSucceeded = false
    /// The number of consecutive failures since the state of the owner's speaker last changed.
    var consecutiveFailures = 0
    var firstFailureTime: ContinuousClock.Instant?
    var lastResult: ProbeResult?
  }

  /// The number of Services that are probed per owner.
  package static let sampleSize = 3
  package static let urgentProbeInterval = Duration.milliseconds(200)
  package static let probeInterval = Duration.seconds(120)
  /// How long SYN probes may keep timing out before the owner is marked as failed. This is long enough to ride out
  /// a brief network outage without a failover.
  private static let synTimeoutGracePeriod = Duration.seconds(4)

  private var ownersByService: [NamespacedName: String] = [:]
  /// All targets, keyed by owner.
  private var targets: [String: [NamespacedName: Target]] = [:]
  /// The sample of targets that is actually probed, keyed by owner.
  private var sampledTargets: [String: [Target]] = [:]
  private var histories: [Probe: ProbeHistory] = [:]
  private var unavailableSpeakers: [String: ServingSummary.SpeakerUnavailability] = [:]
  /// The owners that failed the probes while their speaker was down or suspected. An owner is removed when its
  /// speaker returns or stops being a member.
  package private(set) var failedOwners: Set<String> = []

  package init() {}

  /// Whether a probe is still needed.
  package func isNeeded(_ probe: Probe) -> Bool { histories[probe] != nil }

  /// Sets or removes the probe target for a Service, and returns the probes to run now.
  ///
  /// - Parameter target: Nil unless this node is next in the election order.
  package mutating func updateTarget(_ target: Target?, of service: NamespacedName) -> [Probe] {
    let old = ownersByService[service].flatMap { targets[$0]?[service] }
    guard old != target else { return [] }
    ownersByService[service] = target?.owner
    var added: [Probe] = []
    if let old {
      targets[old.owner]?[service] = nil
      if sampledTargets[old.owner]?.contains(old) == true {
        removeFromSample(old)
        let rest = (targets[old.owner] ?? [:]).values.filter {
          sampledTargets[old.owner]?.contains($0) != true
        }
        if let next = rest.max(by: { ($0.priority, $1.service) < ($1.priority, $0.service) }) {
          added += addToSample(next)
        }
      }
    }
    guard let target else { return added }
    targets[target.owner, default: [:]][service] = target
    if let sample = sampledTargets[target.owner], sample.count >= Self.sampleSize {
      guard let worst = sample.min(by: { $0.priority < $1.priority }),
        worst.priority < target.priority
      else {
        return added
      }
      removeFromSample(worst)
    }
    return added + addToSample(target)
  }

  private mutating func addToSample(_ target: Target) -> [Probe] {
    sampledTargets[target.owner, default: []].append(target)
    for probe in target.probes { histories[probe] = ProbeHistory() }
    return target.probes
  }

  private mutating func removeFromSample(_ target: Target) {
    sampledTargets[target.owner]?.removeAll { $0 == target }
    for probe in target.probes { histories[probe] = nil }
  }

  /// Records which members' speakers are down or suspected, and returns the probes to run now.
  package mutating func updateUnavailableSpeakers(
    _ new: [String: ServingSummary.SpeakerUnavailability]
  ) -> [Probe] {
    let changed = Set(unavailableSpeakers.keys).union(new.keys).filter {
      unavailableSpeakers[$0] != new[$0]
    }
    unavailableSpeakers = new
    failedOwners.formIntersection(new.keys)
    let probes = changed.sorted().flatMap { sampledTargets[$0] ?? [] }.flatMap(\.probes)
    for probe in probes {
      histories[probe] = ProbeHistory(hasSucceeded: histories[probe]?.hasSucceeded ?? false)
    }
    return probes.filter(isUrgent)
  }

  private func isUrgent(_ probe: Probe) -> Bool {
    switch unavailableSpeakers[probe.target.owner] {
    case nil: false
    case .suspected: probe.kind == .healthCheck
    case .down: true
    }
  }

  /// Records the result of a probe. Returns the delay until the probe must run again, or nil if it is no longer needed.
  package mutating func record(
    _ result: ProbeResult, of probe: Probe, now: ContinuousClock.Instant
  ) -> Duration? {
    guard var history = histories[probe] else { return nil }
    let owner = probe.target.owner
    if result == .success {
      history = ProbeHistory(hasSucceeded: true)
    } else {
      history.consecutiveFailures =
        result == history.lastResult ? history.consecutiveFailures + 1 : 1
      if result != history.lastResult { history.firstFailureTime = now }
      // Stop trusting a probe that fails while the owner is healthy. One failure is tolerated, because the owner may
      // have just failed without being reported as down or suspected yet.
      if unavailableSpeakers[owner] == nil, history.lastResult != nil,
        history.lastResult != .success
      {
        history.hasSucceeded = false
      }
    }
    history.lastResult = result
    histories[probe] = history
    if isUrgent(probe), history.hasSucceeded, !failedOwners.contains(owner) {
      guard hasFailed(probe.target, now: now) else { return Self.urgentProbeInterval }
      failedOwners.insert(owner)
    }
    guard result != .success else { return Self.probeInterval }
    // A new Service may not be ready yet, so start with a short retry delay and back off exponentially.
    return min(.seconds(1 << min(history.consecutiveFailures, 8)), Self.probeInterval)
  }

  private func hasFailed(_ target: Target, now: ContinuousClock.Instant) -> Bool {
    func history(_ kind: Probe.Kind) -> ProbeHistory? {
      target.probes.first { $0.kind == kind }.flatMap { histories[$0] }
        .flatMap { $0.hasSucceeded ? $0 : nil }
    }
    let (syn, health) = (history(.syn), history(.healthCheck))
    if health?.lastResult == .stalled { return true }
    guard unavailableSpeakers[target.owner] == .down else { return false }
    guard let syn else {
      return health?.lastResult == .refused && (health?.consecutiveFailures ?? 0) >= 2
    }
    switch syn.lastResult {
    // With the `Cluster` policy, the SYN may have reached a broken Pod on another node.
    case .refused: return syn.consecutiveFailures >= (target.hasLocalTrafficPolicy ? 2 : 5)
    case .timedOut:
      return health?.lastResult == .refused
        || (syn.consecutiveFailures > 2
          && now - (syn.firstFailureTime ?? now) >= Self.synTimeoutGracePeriod)
    case .success, .stalled, .notSent, nil: return false
    }
  }
}
