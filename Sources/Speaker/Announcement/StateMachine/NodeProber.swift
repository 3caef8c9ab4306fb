import KubernetesAPI

/// Schedules the probes of other nodes, and decides from their results whether a node serves traffic.
///
/// Each speaker monitors the next two nodes in name order with a sample of the Services, and reports failing nodes
/// through gossip. It also probes every node that gossip has lost, and keeps those results to itself.
///
/// A failed probe counts only if the same probe has succeeded before, through any node. Firewalls and broken
/// applications therefore move no address. How much evidence is needed depends on what a wrong guess would cost:
///
/// | Monitored node | It is failing after |
/// |---|---|
/// | is healthy | 8 SYNs in a row time out over at least 3 seconds, while each Service works from this node |
/// | has just returned | one failure, until all probes succeed or 90 seconds have passed |
/// | has the condition `NetworkUnavailable` | one timeout or 2 refusals |
/// | has no speaker in gossip | 2 refusals (5 with the `Cluster` policy), 4 seconds of timeouts, or 3 unanswered ARP requests |
/// | is suspected or has no speaker in gossip | a health check that the kernel accepts, but no process answers |
package struct NodeProber: Sendable {
  /// The reason for probing a node.
  enum Situation: Sendable, Hashable {
    case healthy, starting, networkUnavailable, speakerDown, suspected, missing
  }

  struct Role: Sendable, Hashable {
    var situation: Situation
    /// The node's position among the nodes that this speaker monitors, or nil if its failure is not reported.
    var position: Int?
  }

  /// The recent results of one probe.
  private struct History {
    /// The time at which to send the probe, or nil while it is in flight.
    var due: ContinuousClock.Instant?
    var result: ProbeResult?
    /// The number of consecutive probes with that result, and the time of the first.
    var count = 0
    var since: ContinuousClock.Instant?
  }

  private struct Target {
    var role: Role
    var probes: [Probe] = []
    var histories: [Probe: History] = [:]
    /// The number of SYNs in a row that timed out although the control succeeded.
    var timeoutCount = 0
    /// The time until which the node must prove itself, if it has just returned.
    var probationEnd: ContinuousClock.Instant?
    /// Whether the node has failed in its current situation.
    var hasFailed = false
    var isServing = false
    /// The time since which no SYN has been answered.
    var silentSince: ContinuousClock.Instant?
  }

  /// A test, regardless of the node that it is sent to.
  private struct Test: Hashable {
    var kind: Probe.Kind
    var service: NamespacedName

    init(_ kind: Probe.Kind, _ service: NamespacedName) {
      (self.kind, self.service) = (kind, service)
    }
  }

  /// The maximum number of nodes that one speaker monitors, including those whose own speaker cannot monitor others.
  static let maximumMonitoredNodes = 8
  package static let probationLimit = Duration.seconds(90)
  private static let timeoutThreshold = 8
  /// How long a missing node counts as serving after its last response.
  private static let outageTolerance = Duration.seconds(3)

  /// The number of members. The intervals grow with it, which limits the rate at which SYNs reach one Service.
  var memberCount = 0
  private var targets: [String: Target] = [:]
  /// Whether each test is known to work.
  private var baselines: [Test: Bool] = [:]

  var roles: [String: Role] { targets.mapValues(\.role) }

  /// Whether probes are known to work in this cluster.
  var hasBaseline: Bool {
    targets.values.contains { $0.probes.contains { $0.kind == .connection && isTrusted($0) } }
  }

  /// Returns whether SYNs for a Service are known to work, or nil if none has been sent.
  func baseline(of service: NamespacedName) -> Bool? { baselines[Test(.connection, service)] }

  func probes(of node: String) -> [Probe] { targets[node]?.probes ?? [] }

  func lastResult(of probe: Probe) -> ProbeResult? { targets[probe.node]?.histories[probe]?.result }

  func isProbing(_ service: NamespacedName) -> Bool {
    targets.values.contains { $0.probes.contains { $0.service == service } }
  }

  func isServing(_ node: String) -> Bool { targets[node]?.isServing ?? false }

  /// The monitored nodes that do not serve traffic, sorted by name.
  var failingNodes: [String] {
    targets.filter { _, target in
      target.role.position != nil
        && (target.hasFailed || target.timeoutCount >= Self.timeoutThreshold
          || target.probationEnd != nil && hasUnsuccessfulProbe(target))
    }.keys.sorted()
  }

  /// The SYN probes that have timed out or were refused at least three times in a row.
  var failingProbes: [Probe] {
    targets.sorted { $0.key < $1.key }.flatMap { _, target in
      target.probes.filter { probe in
        guard probe.kind == .connection, let history = target.histories[probe] else { return false }
        return history.count >= 3 && [.timedOut, .refused].contains(history.result)
      }
    }
  }

  // MARK: Targets

  /// Starts, changes or stops the probing of a node.
  mutating func setRole(_ role: Role?, of node: String, now: ContinuousClock.Instant) {
    guard let role else { return targets[node] = nil }
    var target = targets[node] ?? Target(role: role)
    let old = targets[node]?.role.situation
    if role.situation == .starting, old == nil || old == .missing || target.hasFailed {
      target.probationEnd = now + Self.probationLimit
    }
    // While the node was not monitored, this node may have been the one that was cut off.
    if target.role.position == nil { target.hasFailed = false }
    // Results remain valid when gossip gives up on a suspected node.
    if old != role.situation, (old, role.situation) != (.suspected, .missing) {
      target.hasFailed = target.hasFailed && [.speakerDown, .missing].contains(role.situation)
      (target.isServing, target.silentSince) = (false, nil)
      // Probation depends on the latest results, and a healthy node needs no immediate probe.
      if role.situation != .healthy {
        target.histories = target.histories.mapValues { History(due: $0.due.map { _ in now }) }
      }
    }
    target.role = role
    targets[node] = target
  }

  /// Replaces the probes of a node. Those that remain keep their results.
  mutating func setProbes(_ probes: [Probe], of node: String, now: ContinuousClock.Instant) {
    guard var target = targets[node] else { return }
    if !target.probes.contains(where: { $0.kind == .connection && probes.contains($0) }) {
      (target.timeoutCount, target.isServing) = (0, target.isServing && !probes.isEmpty)
    }
    target.probes = probes
    target.histories = Dictionary(probes.map { ($0, target.histories[$0] ?? History(due: now)) }) {
      $1
    }
    targets[node] = target
  }

  mutating func removeBaselines(of service: NamespacedName) {
    for kind in [Probe.Kind.connection, .healthCheck] { baselines[Test(kind, service)] = nil }
  }

  // MARK: Probing

  var nextDeadline: ContinuousClock.Instant? {
    targets.values.lazy.flatMap(\.histories.values).compactMap(\.due).min()
  }

  /// Returns the probes to send now. Each of them must be answered with ``record(_:of:now:)``.
  mutating func takeDueProbes(now: ContinuousClock.Instant) -> [Probe] {
    let due = targets.sorted { $0.key < $1.key }.flatMap { _, target in
      target.probes.filter { target.histories[$0]?.due.map { $0 <= now } ?? false }
    }
    for probe in due { targets[probe.node]?.histories[probe]?.due = nil }
    return due
  }

  /// Records the result of a probe, and returns the control to send if there is one.
  mutating func record(_ result: ProbeResult, of probe: Probe, now: ContinuousClock.Instant)
    -> Probe?
  {
    guard var target = targets[probe.node] else { return nil }
    defer { targets[probe.node] = target }
    if probe.kind == .control {
      if result == .success, target.timeoutCount < Self.timeoutThreshold, suspectsAnyNode {
        // This node may be the one that is cut off.
        target.timeoutCount = 0
      } else if result == .success, now - (target.silentSince ?? now) < Self.outageTolerance {
        // The outage may still turn out to be short.
        if target.timeoutCount < Self.timeoutThreshold - 1 { target.timeoutCount += 1 }
      } else if result == .success {
        // The margin makes a failing node recover only after three successes.
        target.timeoutCount = min(target.timeoutCount + 1, Self.timeoutThreshold + 2)
      } else if result != .notSent, target.timeoutCount < Self.timeoutThreshold {
        target.timeoutCount = 0
        if target.probationEnd == nil { baselines[Test(.connection, probe.service)] = false }
      }
      return nil
    }
    guard var history = target.histories[probe] else { return nil }
    // While SYNs get no answer either, the cause is not the speaker that should reply.
    let isExplained = probe.kind == .neighbor && target.silentSince != nil
    if history.result != result || isExplained { history = History(result: result, since: now) }
    history.count += 1
    target.histories[probe] = history
    let (situation, test) = (target.role.situation, Test(probe.kind, probe.service))
    let isConclusive = result != .notSent && result != .answeredByOwner
    if probe.kind != .neighbor, isConclusive {
      // An application that refuses connections while its node is healthy says nothing about nodes.
      let isBroken =
        result == .refused && history.count > 1 && situation == .healthy
        && target.probationEnd == nil
      baselines[test] = result == .success || baselines[test] == true && !isBroken
    }
    if probe.kind == .connection, isConclusive { recordConnection(result, &target, now: now) }
    target.hasFailed = target.hasFailed || hasFailed(target, probe, history, now: now)
    let isProven = target.probes.allSatisfy {
      $0.kind != .connection || !isTrusted($0) || target.histories[$0]?.result == .success
    }
    if let end = target.probationEnd, isProven || end <= now { target.probationEnd = nil }
    // The interval starts when the probe is sent.
    let waited = result == .timedOut || result == .unreachable ? ProbeResult.connectTimeout : .zero
    let due = now + max(.zero, interval(after: probe, history, target) - waited)
    target.histories[probe]?.due = due
    guard probe.kind == .connection, result == .timedOut, isTrusted(probe), situation == .healthy
    else { return nil }
    // Find out quickly whether the other Services fail too.
    for other in target.probes where other.kind == .connection && isTrusted(other) {
      if target.histories[other]?.due != nil, target.timeoutCount < Self.timeoutThreshold {
        target.histories[other]?.due = now
      }
    }
    var control = probe
    control.kind = .control
    return control
  }

  private func recordConnection(
    _ result: ProbeResult, _ target: inout Target, now: ContinuousClock.Instant
  ) {
    // A refusal also shows that the node handles the packets of the Service.
    if result == .success || result == .refused {
      target.timeoutCount =
        target.timeoutCount >= Self.timeoutThreshold ? target.timeoutCount - 1 : 0
      (target.isServing, target.silentSince) = (true, nil)
    } else {
      let since = target.silentSince ?? now
      target.silentSince = since
      if now - since >= Self.outageTolerance { target.isServing = false }
    }
  }

  private var suspectsAnyNode: Bool { targets.values.contains { $0.role.situation == .suspected } }

  private func isTrusted(_ probe: Probe) -> Bool {
    baselines[Test(probe.kind, probe.service)] == true
  }

  private func hasUnsuccessfulProbe(_ target: Target) -> Bool {
    target.probes.contains { probe in
      probe.kind == .connection && isTrusted(probe)
        && ![nil, .success, .notSent].contains(target.histories[probe]?.result)
    }
  }

  private func hasFailed(
    _ target: Target, _ probe: Probe, _ history: History, now: ContinuousClock.Instant
  ) -> Bool {
    guard probe.kind == .neighbor || isTrusted(probe), let result = history.result else {
      return false
    }
    switch (target.role.situation, probe.kind, result) {
    case (.healthy, _, _), (.starting, _, _): return false
    case (_, .healthCheck, .stalled): return true
    case (.networkUnavailable, .connection, .timedOut),
      (.networkUnavailable, .connection, .unreachable):
      return true
    case (.networkUnavailable, .connection, .refused): return history.count >= 2
    case (.suspected, _, _), (.networkUnavailable, _, _): return false
    // With the `Cluster` policy, the SYN may have reached a broken Pod on another node.
    case (_, .connection, .refused): return history.count >= (probe.hasLocalTrafficPolicy ? 2 : 5)
    case (.speakerDown, .connection, .timedOut), (.speakerDown, .connection, .unreachable):
      // If the service proxy has stopped too, all containers probably have.
      return now - (history.since ?? now) >= .seconds(4)
        || target.histories.contains {
          $0.key.kind == .healthCheck && $0.value.result == .refused && isTrusted($0.key)
        }
    case (_, .neighbor, .timedOut): return history.count >= 3
    default: return false
    }
  }

  private func interval(after probe: Probe, _ history: History, _ target: Target) -> Duration {
    let routine = max(.seconds(5), .milliseconds(50) * memberCount)
    let situation = target.role.situation
    if situation == .missing, !target.isServing || target.hasFailed { return routine }
    guard target.role.position != nil else {
      return max(.milliseconds(200), .milliseconds(20) * memberCount)
    }
    if probe.kind == .neighbor { return situation == .healthy ? .seconds(60) : .seconds(1) }
    if situation != .healthy || target.probationEnd != nil {
      return isTrusted(probe) && !target.hasFailed ? .milliseconds(200) : routine
    }
    if target.timeoutCount >= Self.timeoutThreshold { return .seconds(1) }
    // A new Service may not be ready yet, so start with a short delay and back off.
    let longest = probe == target.probes.first && target.role.position == 0 ? routine : routine * 24
    return history.result == .success
      ? longest : min(.seconds(1 << min(history.count, 8)), longest)
  }
}
