import KubernetesAPI
import Membership

/// Schedules the probes of other nodes, and decides from their results how long a move is postponed.
///
/// A probe may delay a move that upstream would make, and never starts one. A node is therefore probed only for one of
/// these reasons, and each `TrafficClass` is decided separately:
///
/// | Reason | The move happens | Without a usable probe |
/// |---|---|---|
/// | the node has returned | after one success | it happens |
/// | its speaker is away | after 4 refusals or 3 seconds of timeouts while the control succeeds, or a stalled health check | it is postponed |
/// | it is `NetworkUnavailable`, or gossip has declared its crashed speaker dead | after one timeout, or if every sampled Service refuses | it happens |
/// | gossip has lost it | unless a probe has succeeded, and after 3 seconds of failures | it happens |
///
/// The control is the same packet through another node. The decision to move is final and ends the probes, so no
/// sequence of results can move an address back.
struct NodeProber: Sendable {
  enum Reason: Int, Sendable, Hashable {
    case returned, speakerAway, speakerDead, networkUnavailable, gossipLost
  }

  /// Identifies a series of probes that leads to one decision.
  struct Check: Sendable, Hashable, Comparable {
    var node: String
    var reason: Reason
    var kind: Probe.Kind
    var traffic: TrafficClass

    static func < (left: Self, right: Self) -> Bool { left.sortKey < right.sortKey }

    private var sortKey: (String, Int, Int, UInt16) {
      (node, reason.rawValue, kind.rawValue, traffic.rawValue)
    }
  }

  /// One of the probes that take turns in a check.
  struct Sample: Sendable, Hashable {
    var probe: Probe
    var control: Probe?
    /// Whether the Pod sees the same source address for the probe as for the clients of the probed node. That is the case
    /// with the `Cluster` policy.
    var sharesSourceWithClients = false
  }

  private struct Series {
    enum Step: Equatable {
      case waiting(until: ContinuousClock.Instant)
      case probing(Sample)
      /// The probe has failed, and its control is in flight.
      case comparing(Probe, failure: ProbeResult)
      case finished
    }

    var step: Step
    /// Whether the traffic may use the node.
    var isServing: Bool
    var samples: [Sample] = []
    var sentCount = 0
    var interval = NodeProber.initialInterval
    /// The number of failures since the last success, and the time of the first.
    var failureCount = 0
    var failingSince: ContinuousClock.Instant?
    var failedControlCount = 0
    /// Whether any probe or control has succeeded.
    var isUsable = false

    mutating func finish(isServing: Bool) {
      self.isServing = isServing
      step = .finished
    }

    mutating func backOff(now: ContinuousClock.Instant) {
      step = .waiting(until: now + interval)
      interval = min(interval * 4, NodeProber.maximumInterval)
    }

    /// Counts a failure and schedules a retry. Returns whether the failures have outlasted a short outage.
    @discardableResult
    mutating func retry(after failure: ProbeResult, now: ContinuousClock.Instant) -> Bool {
      let start = failingSince ?? now
      failingSince = start
      failureCount += 1
      step = .waiting(until: failure.isTimeout ? now : now + NodeProber.retryInterval)
      return now - start >= OwnershipTiming.toleratedOutage
    }
  }

  private static let initialInterval = Duration.milliseconds(250)
  private static let maximumInterval = Duration.seconds(4)
  /// The interval between successful probes of a Service that may limit the connections per source, so that they do not
  /// lock out clients. `ufw limit` allows six in 30 seconds.
  private static let sharedSourceInterval = Duration.seconds(12)
  /// The number of quick probes of a `NetworkUnavailable` node. With the `Cluster` policy, most of them can reach the
  /// node's own Pod, because the service proxy picks a Pod again for each retransmission of a SYN that it cannot route. A
  /// backend that limits their rate only causes the move that upstream would make.
  private static let quickProbeCount = 20
  private static let quickProbeInterval = Duration.milliseconds(10)
  private static let retryInterval = Duration.milliseconds(200)
  private static let refusalThreshold = 4
  /// The number of failed controls after which a filter is assumed to block all probes.
  private static let failedControlThreshold = 3

  /// The number of members. Each of them probes a node that gossip has lost, so those intervals grow with it.
  var memberCount = 0
  private var seriesByNode: [String: [Check: Series]] = [:]

  /// The nodes that have checks, including finished ones.
  var nodes: some Collection<String> { seriesByNode.keys }

  /// Returns whether a node may receive each class of traffic that is checked for a reason.
  func verdicts(on node: String, _ reason: Reason) -> [TrafficClass: Bool] {
    let series = seriesByNode[node, default: [:]].filter { $0.key.reason == reason }
    return Dictionary(series.map { ($0.key.traffic, $0.value.isServing) }) { $0 && $1 }
  }

  func isProbing(_ service: NamespacedName) -> Bool {
    seriesByNode.values.lazy.flatMap(\.values).contains { series in
      series.step != .finished && series.samples.contains { $0.probe.service == service }
    }
  }

  // MARK: Checks

  /// Replaces the checks of a node. Those that remain keep their state.
  ///
  /// - Parameter start: The time of the first probe of a new check.
  mutating func setChecks(
    _ checks: [Check: [Sample]], of node: String, start: ContinuousClock.Instant
  ) {
    var updated: [Check: Series] = [:]
    for (check, samples) in checks {
      let isServingAtFirst =
        switch check.reason {
        case .returned: false
        case .speakerAway, .speakerDead, .networkUnavailable: true
        case .gossipLost: check.kind == .neighbor
        }
      var series =
        seriesByNode[node]?[check]
        ?? Series(step: .waiting(until: start), isServing: isServingAtFirst)
      series.samples = samples
      if samples.isEmpty {
        switch check.reason {
        case .returned: series.finish(isServing: true)
        case .speakerDead, .networkUnavailable, .gossipLost: series.finish(isServing: false)
        case .speakerAway: break
        }
      }
      updated[check] = series
    }
    seriesByNode[node] = updated.isEmpty ? nil : updated
  }

  /// Ends the checks that a node has not passed by the time that gossip loses it, because their addresses move now.
  mutating func abandonUnprovenChecks(of node: String) {
    let verdicts = verdicts(on: node, .gossipLost)
    for check in seriesByNode[node, default: [:]].keys where verdicts[check.traffic] == false {
      seriesByNode[node]?[check]?.finish(isServing: false)
    }
  }

  // MARK: Probing

  private var scheduledChecks: [(check: Check, due: ContinuousClock.Instant)] {
    seriesByNode.values.joined().compactMap { check, series in
      guard case .waiting(let due) = series.step, !series.samples.isEmpty else { return nil }
      return (check, due)
    }
  }

  var nextDeadline: ContinuousClock.Instant? { scheduledChecks.map(\.due).min() }

  /// Returns the probes to send now. Each of them must be answered with ``record(_:of:now:)``.
  mutating func takeDueProbes(now: ContinuousClock.Instant) -> [Probe] {
    scheduledChecks.filter { $0.due <= now }.map(\.check).sorted().compactMap { check in
      guard var series = seriesByNode[check.node]?[check] else { return nil }
      let sample = series.samples[series.sentCount % series.samples.count]
      series.sentCount += 1
      series.step = .probing(sample)
      seriesByNode[check.node]?[check] = series
      return sample.probe
    }
  }

  /// Records the result of a probe, and returns the control to send if there is one.
  mutating func record(_ result: ProbeResult, of probe: Probe, now: ContinuousClock.Instant)
    -> Probe?
  {
    let check = probe.check
    guard var series = seriesByNode[check.node]?[check] else { return nil }
    switch series.step {
    case .probing(let sample) where sample.probe == probe:
      if !series.samples.contains(where: { $0.probe == probe }) {
        // The Service has changed in the meantime, so the result is outdated.
        series.step = .waiting(until: now)
      } else if result == .success {
        recordSuccess(of: check, in: &series, now: now)
      } else {
        recordFailure(result, of: sample, in: &series, now: now)
      }
    case .comparing(probe, let failure):
      recordControl(result, after: failure, of: check, in: &series, now: now)
    case .waiting, .probing, .comparing, .finished: return nil
    }
    seriesByNode[check.node]?[check] = series
    guard case .comparing(let control, _) = series.step else { return nil }
    return control
  }

  private func recordSuccess(of check: Check, in series: inout Series, now: ContinuousClock.Instant)
  {
    series.isServing = true
    series.isUsable = true
    series.failureCount = 0
    series.failingSince = nil
    let sharesSource = series.samples.contains(where: \.sharesSourceWithClients)
    let slowInterval =
      sharesSource ? Self.sharedSourceInterval / series.samples.count : Self.maximumInterval
    switch check.reason {
    case .returned: series.step = .finished
    case .speakerAway where !sharesSource, .speakerDead where !sharesSource,
      .networkUnavailable where !sharesSource:
      series.backOff(now: now)
    case .networkUnavailable where series.sentCount < Self.quickProbeCount:
      series.step = .waiting(until: now + Self.quickProbeInterval)
    case .speakerAway, .speakerDead, .networkUnavailable:
      series.step = .waiting(until: now + slowInterval)
    case .gossipLost where check.kind == .neighbor:
      // These requests replace gossip's heartbeats, and reach no Service.
      series.step = .waiting(until: now + max(Self.retryInterval, .milliseconds(20) * memberCount))
    case .gossipLost: series.step = .waiting(until: now + slowInterval * max(1, memberCount - 1))
    }
  }

  private func recordFailure(
    _ result: ProbeResult, of sample: Sample, in series: inout Series, now: ContinuousClock.Instant
  ) {
    let control = result == .notSent ? nil : sample.control
    switch sample.probe.check.reason {
    case .returned where series.isUsable: series.backOff(now: now)
    case .speakerAway where result == .stalled: series.finish(isServing: false)
    case .speakerAway where result == .answeredByOwner: series.backOff(now: now)
    case .returned, .speakerAway:
      guard let control else { return series.backOff(now: now) }
      series.step = .comparing(control, failure: result)
    case .speakerDead, .networkUnavailable:
      series.retry(after: result, now: now)
      let mayBeOneBrokenService = result == .refused && series.failureCount < series.samples.count
      if !mayBeOneBrokenService { series.finish(isServing: false) }
    case .gossipLost:
      guard series.isServing else { return series.backOff(now: now) }
      if series.retry(after: result, now: now) { series.finish(isServing: false) }
    }
  }

  private func recordControl(
    _ result: ProbeResult, after failure: ProbeResult, of check: Check, in series: inout Series,
    now: ContinuousClock.Instant
  ) {
    guard result == .success else {
      series.failedControlCount += 1
      let isFiltered = !series.isUsable && series.failedControlCount >= Self.failedControlThreshold
      return isFiltered ? series.finish(isServing: true) : series.backOff(now: now)
    }
    series.isUsable = true
    guard check.reason == .speakerAway else { return series.backOff(now: now) }
    let isLasting = series.retry(after: failure, now: now)
    if series.failureCount >= Self.refusalThreshold, isLasting || failure == .refused {
      series.finish(isServing: false)
    }
  }
}
