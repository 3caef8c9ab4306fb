import CompactCollections
package import KubernetesAPI
package import NetworkAddresses

/// Delays the announcement of new addresses until kube-proxy has programmed rules for them on this node.
///
/// kube-proxy writes its rules up to two seconds after a Service changes. TCP connections that arrive earlier are
/// refused. The effect on a UDP sender with a fixed source port is worse: conntrack records its packets as traffic to
/// the node itself, and every further packet refreshes that entry, so the sender never reaches the Service.
///
/// The wait starts when the Service gets the address, or gets the first endpoint that the node may use. An address that
/// later moves to another node therefore does not wait again, except for one request while an address that may have UDP
/// senders is new. A node that handover has drained waits for its first ready endpoint too, because the terminating one
/// can exit at any time.
///
/// The wait lasts at most 2 seconds. If there is no evidence that kube-proxy has received the change, the change is
/// assumed to have arrived after 0.5 seconds. kube-proxy clears conntrack entries only if the endpoints change, so a newly
/// assigned UDP address accepts no estimate. It also outlasts a `minSyncPeriod` or a known backlog, for up to 11 seconds.
///
/// Only the expensive metrics page shows whether a sync at about the time of the change included it. A change that
/// arrives during kube-proxy's pause between syncs is certain to be in the next one, so the health page is enough:
///
/// ```
///  Service created   address assigned
///                ▼   ▼
///  kube-proxy    ├─ sync ─┤·········· pause ··········├─ sync ─┤
///  requests          ▲                ▲                          ▲
/// ```
package struct KubeProxySyncGate: Sendable {
  package static let timeout = Duration.seconds(2)
  /// The longest `minSyncPeriod` that a wait outlasts.
  private static let longestSyncPeriod = Duration.seconds(10)
  /// The time for the syncs before and after a pause.
  private static let syncAllowance = Duration.seconds(1)
  /// The time for which a metrics page that was too large or too slow is not requested again.
  private static let metricsBackoff = Duration.seconds(3600)
  /// The time that kube-proxy has to serve one page.
  package static let pageTimeout = Duration.milliseconds(250)
  /// The interval at which kube-proxy is polled while a sync may be in progress.
  static let pollInterval = Duration.milliseconds(50)
  /// The allowed skew between two processes that receive the same watch event.
  private static let watchSkew = Duration.milliseconds(50)
  private static let assumedDeliveryDelay = Duration.milliseconds(500)
  /// The tolerance for a sync that starts immediately after the change that triggered it.
  private static let syncStartTolerance = Duration.milliseconds(1)
  /// The time for which a Service counts as just created.
  private static let creationWindow = Duration.milliseconds(500)
  /// The time after which a node without kube-proxy looks for it again.
  static let absenceLifetime = Duration.seconds(300)
  /// The time for which kube-proxy counts as absent after each of the first timeouts, if it has never responded. It may
  /// be busy, so the first two are retried. A firewall may also drop all requests, so the later ones end the wait.
  private static let absenceBackoff: [Duration] = [
    .zero, .zero, .seconds(5), .seconds(20), .seconds(80),
  ]

  private struct Wait {
    var addresses: Set<IPAddress>
    var start: ContinuousClock.Instant
    /// The time at which the Service was created, if that was just before the change. The creation starts a sync that
    /// misses the change.
    var creationTime: ContinuousClock.Instant?
    var isCritical: Bool
    /// Whether the Service has just been assigned an address, as opposed to an endpoint.
    var hasNewAddress: Bool
    /// Whether an early announcement would cut off UDP senders permanently.
    var protectsSenders = false
    /// Whether kube-proxy has reported its `minSyncPeriod` during this wait.
    var knowsSyncPeriod = false
    /// The families in which a metrics page has proved that kube-proxy is behind, with their number of syncs at that time.
    var provenBacklogs: [AddressFamily: Int] = [:]
    var syncedFamilies: Set<AddressFamily> = []
    /// The families for which the last metrics page showed changes after the start of the last sync.
    var backloggedFamilies: Set<AddressFamily> = []

    var families: [AddressFamily] {
      addresses.map(\.family).filter { !syncedFamilies.contains($0) }
    }
    /// Whether any sync that ends after the change is taken to include it.
    var acceptsEstimate: Bool { !isCritical && creationTime == nil }
  }

  private let node: String
  /// The addresses of each Service when it was last evaluated, whether this node could serve them, and whether its
  /// terminating endpoints had sent them to another node.
  private var services:
    CompactDictionary<NamespacedName, (addresses: [IPAddress], isServed: Bool, isDrained: Bool)> =
      [:]
  /// The creation times of the Services that have yet to start a wait.
  private var creationTimes: CompactDictionary<NamespacedName, ContinuousClock.Instant> = [:]
  private var waits: CompactDictionary<NamespacedName, Wait> = [:]
  /// The waits of new Services that another node announces. They cause requests only if an address moves here.
  private var pausedWaits: CompactDictionary<NamespacedName, Wait> = [:]
  private var history = KubeProxySyncHistory()
  /// The Unix epoch on the monotonic clock, or nil if kube-proxy has never responded.
  private var epoch: ContinuousClock.Instant?
  private var absenceExpiry: ContinuousClock.Instant?
  private var remainingBackoff = KubeProxySyncGate.absenceBackoff[...]
  private var metricsRetryTime: ContinuousClock.Instant?
  private var activeRequest: (page: KubeProxySyncStatus.Page, start: ContinuousClock.Instant)?
  private var plannedRequestTime: ContinuousClock.Instant?

  package init(node: String) {
    self.node = node
  }

  /// The time at which ``beginRequest(now:)`` must be called next.
  package var nextRequestTime: ContinuousClock.Instant? {
    waits.isEmpty || activeRequest != nil ? nil : plannedRequestTime
  }

  // MARK: Services

  package mutating func recordCreation(of key: NamespacedName, now: ContinuousClock.Instant) {
    creationTimes[key] = now
  }

  /// Returns the addresses of a Service for which kube-proxy has no rules yet.
  ///
  /// - Parameter isPreexisting: Whether the Service existed before this process started. Such a Service is not delayed.
  package mutating func pendingAddresses(
    of snapshot: ServiceSnapshot, isPreexisting: Bool, now: ContinuousClock.Instant
  ) -> Set<IPAddress> {
    let key = snapshot.key
    if let wait = pausedWaits.removeValue(forKey: key),
      now - wait.start < Self.longestSyncPeriod + Self.syncAllowance
    {
      (waits[key], plannedRequestTime) = (wait, now)
    }
    guard let service = try? snapshot.eligibility.get() else {
      // An address that arrives before its pool is still new when the pool arrives.
      let known = (snapshot.info?.addresses ?? []).filter {
        isPreexisting || services[key]?.addresses.contains($0) == true
      }
      // kube-proxy's rules do not depend on the pool.
      let hadRules = isPreexisting || services[key]?.isServed == true && waits[key] == nil
      let isLoadBalancer = snapshot.info?.isLoadBalancer == true
      let isServed = hadRules && isLoadBalancer && snapshot.hasEndpoint(reachableFrom: node)
      services[key] = known.isEmpty ? nil : (known, isServed, false)
      waits[key] = nil
      if !isLoadBalancer { creationTimes[key] = nil }
      return []
    }
    let isServed = snapshot.hasEndpoint(reachableFrom: node)
    let addresses = isServed ? service.addresses : []
    let before = services.updateValue(
      (service.addresses, isServed, snapshot.isDrained(node)), forKey: key)
    if !isPreexisting {
      let assigned = addresses.filter { before?.addresses.contains($0) != true }
      let hasReplacedPod =
        before?.isDrained == true && !snapshot.endpoints(for: node).terminatingNodes.contains(node)
      let new = before?.isServed == true && !hasReplacedPod ? assigned : addresses
      if !new.isEmpty {
        startWait(for: new, of: service.info, isAssignment: !assigned.isEmpty, now: now)
      }
    }
    guard var wait = waits[key] else { return [] }
    wait.isCritical = service.info.isWaitCritical(isNew: wait.creationTime != nil)
    wait.protectsSenders = wait.hasNewAddress && service.info.mayHaveUDPSenders
    wait.addresses.formIntersection(addresses)
    waits[key] = wait.addresses.isEmpty ? nil : wait
    return wait.addresses
  }

  /// Ends or pauses the wait for a Service that this node does not announce, unless it may be about to take over traffic.
  package mutating func skipWait(for key: NamespacedName) {
    guard let wait = waits[key], !wait.isCritical || wait.creationTime != nil else { return }
    waits[key] = nil
    if wait.isCritical { pausedWaits[key] = wait }
  }

  private mutating func startWait(
    for addresses: [IPAddress], of info: ServiceInfo, isAssignment: Bool,
    now: ContinuousClock.Instant
  ) {
    let creationTime = creationTimes[info.key].flatMap { now - $0 < Self.creationWindow ? $0 : nil }
    creationTimes[info.key] = nil
    let isCritical = info.isWaitCritical(isNew: creationTime != nil)
    if let absenceExpiry, now < absenceExpiry, !isCritical { return }
    let previous = waits[info.key]
    let wait = Wait(
      addresses: (previous?.addresses ?? []).union(addresses), start: now,
      creationTime: creationTime, isCritical: isCritical,
      hasNewAddress: isAssignment || creationTime != nil || previous?.hasNewAddress == true)
    if let nextRequestTime, !needsMetrics(wait) {
      // A burst of Services shares its requests.
      plannedRequestTime = min(nextRequestTime, requestTime(for: wait, now: now))
    } else {
      plannedRequestTime = now
    }
    waits[info.key] = wait
  }

  // MARK: Requests

  /// Returns the next request, or nil if none is due. Pass the result to ``handle(_:now:wallTime:)``.
  package mutating func beginRequest(now: ContinuousClock.Instant) -> KubeProxySyncStatus.Request? {
    guard let nextRequestTime, nextRequestTime <= now else { return nil }
    let isHealthEnough =
      history.mayHaveHealthTimes
      && !waits.values.contains {
        needsMetrics($0) || $0.protectsSenders && now >= deadline(of: $0)
      }
    let page: KubeProxySyncStatus.Page = isHealthEnough ? .health : .metrics
    activeRequest = (page, start: now)
    let needsConfiguration = waits.values.contains {
      $0.protectsSenders && (!$0.knowsSyncPeriod || history.pause == nil)
    }
    return KubeProxySyncStatus.Request(
      page: page, allowsMetrics: allowsMetrics(now: now), includesConfiguration: needsConfiguration)
  }

  /// Handles a report from kube-proxy.
  ///
  /// - Parameter status: Nil if kube-proxy did not respond. If it has never responded, it is assumed to have been
  ///   replaced by another implementation, and no address is delayed. A timeout has to recur to have that effect.
  /// - Returns: The Services whose wait is over.
  package mutating func handle(
    _ status: KubeProxySyncStatus?, now: ContinuousClock.Instant, wallTime: Duration
  ) -> [NamespacedName] {
    defer { activeRequest = nil }
    if let status {
      epoch = now - wallTime
      history.record(status)
      if status.hasUnusableMetrics { metricsRetryTime = now + Self.metricsBackoff }
    }
    let absence = epoch == nil ? takeAbsenceDuration(now: now) : .zero
    let isAbsent = absence > .zero
    absenceExpiry = isAbsent ? now + absence : nil
    var finished: [NamespacedName] = []
    for (key, var wait) in waits {
      if let status { update(&wait, with: status, now: now, wallTime: wallTime) }
      // The request at the deadline is the one that shows whether a backlog remains.
      let time = wait.protectsSenders ? activeRequest?.start ?? now : now
      let hasTimedOut = time >= deadline(of: wait)
      if hasTimedOut { history.forgetPause() }
      let isOver = isAbsent || hasTimedOut || wait.families.isEmpty
      if isOver { finished.append(key) }
      waits[key] = isOver ? nil : wait
    }
    let lacksMetrics = activeRequest?.page == .metrics && status?.page == .health
    plannedRequestTime = waits.map { _, wait in
      let expectsNoEvidence = lacksMetrics && wait.protectsSenders && needsMetrics(wait)
      return expectsNoEvidence ? deadline(of: wait) : requestTime(for: wait, now: now)
    }.min()
    return finished.sorted()
  }

  private func allowsMetrics(now: ContinuousClock.Instant) -> Bool {
    now >= metricsRetryTime ?? now
  }

  private func deadline(of wait: Wait) -> ContinuousClock.Instant {
    guard wait.protectsSenders else { return wait.start + Self.timeout }
    let period =
      wait.provenBacklogs.isEmpty
      ? min(history.minSyncPeriod, Self.longestSyncPeriod) : Self.longestSyncPeriod
    return wait.start + max(Self.timeout, period + Self.syncAllowance)
  }

  /// Returns the time for which kube-proxy counts as absent after the request that has just failed.
  private mutating func takeAbsenceDuration(now: ContinuousClock.Instant) -> Duration {
    guard let activeRequest, now - activeRequest.start >= Self.pageTimeout else {
      return Self.absenceLifetime
    }
    return remainingBackoff.popFirst() ?? Self.absenceLifetime
  }

  private func update(
    _ wait: inout Wait, with status: KubeProxySyncStatus, now: ContinuousClock.Instant,
    wallTime: Duration
  ) {
    if status.minSyncPeriod != nil { wait.knowsSyncPeriod = true }
    let elapsed = now - wait.start
    let start = wallTime - elapsed
    // A slow page describes an earlier time.
    let ageAtRequest = (activeRequest?.start ?? now) - wait.start
    let expectsMetrics = history.hasMetrics && allowsMetrics(now: now)
    if status.statusByFamily.isEmpty, wait.protectsSenders || expectsMetrics { return }
    for family in wait.families {
      guard let report = status.statusByFamily[family] else {
        wait.syncedFamilies.insert(family)
        continue
      }
      guard let sync = history.lastSyncs[family] else { continue }
      let isIncluded: Bool
      if sync.earliestStart >= start + Self.watchSkew {
        isIncluded = true
      } else if let queued = report.lastQueuedTime {
        let hasBacklog = queued > sync.earliestStart + Self.syncStartTolerance
        if queued > sync.end {
          wait.provenBacklogs[family] = report.syncCount
        } else if let count = wait.provenBacklogs[family], report.syncCount >= count + 2 {
          // The first of these syncs may have been running already, but the second one has cleared the backlog.
          wait.provenBacklogs[family] = nil
        }
        wait.backloggedFamilies.set(family, isMember: hasBacklog)
        let isReceived =
          queued >= start - Self.watchSkew || ageAtRequest >= Self.assumedDeliveryDelay
        isIncluded = isReceived && !hasBacklog
      } else if wait.acceptsEstimate {
        isIncluded = sync.end >= start - Self.watchSkew
      } else {
        // Without the metrics page, there will be no better evidence.
        isIncluded = !wait.protectsSenders && activeRequest?.page == .metrics && sync.end >= start
      }
      // kube-proxy may receive the change slightly later than this speaker.
      if isIncluded, elapsed >= Self.watchSkew { wait.syncedFamilies.insert(family) }
    }
  }

  /// Returns the end of kube-proxy's pause, if the change has to wait for it.
  private func endOfPause(delaying wait: Wait, in family: AddressFamily) -> ContinuousClock.Instant?
  {
    guard let epoch, let sync = history.lastSyncs[family], let end = history.endOfPause(in: family),
      epoch + end >= wait.start + Self.watchSkew
    else { return nil }
    let isOutstanding =
      wait.creationTime != nil || wait.backloggedFamilies.contains(family)
      || wait.acceptsEstimate && epoch + sync.end < wait.start - Self.watchSkew
    return isOutstanding ? epoch + end : nil
  }

  /// Returns whether the Service's creation has started a sync whose end has not been seen yet.
  private func isSyncingCreation(for wait: Wait, in family: AddressFamily) -> Bool {
    guard let epoch, let creationTime = wait.creationTime, let end = history.endOfPause(in: family)
    else { return false }
    return epoch + end <= creationTime
  }

  private func needsMetrics(_ wait: Wait) -> Bool {
    !wait.acceptsEstimate
      && wait.families.contains {
        endOfPause(delaying: wait, in: $0) == nil && !isSyncingCreation(for: wait, in: $0)
      }
  }

  private func requestTime(for wait: Wait, now: ContinuousClock.Instant) -> ContinuousClock.Instant
  {
    // The duration of a sync is known only if the metrics were also read before it ended.
    if activeRequest?.page == .health, needsMetrics(wait) { return now }
    let times = wait.families.compactMap { family -> ContinuousClock.Instant? in
      guard let pause = history.pause else { return now }
      // The end of that sync stays on the health page for the whole pause.
      if isSyncingCreation(for: wait, in: family) {
        return wait.creationTime.map { now < $0 + pause / 2 ? $0 + pause / 2 : now + pause / 4 }
      }
      // No traffic depends on a new Service yet, so leave its sync more time to finish.
      let allowance = wait.creationTime == nil ? Self.pollInterval : Self.pollInterval * 1.5
      return endOfPause(delaying: wait, in: family).map { $0 + allowance } ?? now
    }
    return min(max(times.min() ?? now, now + Self.pollInterval), deadline(of: wait))
  }
}

extension ServiceInfo {
  /// Whether the address may have UDP senders, including those of another Service that shares it.
  fileprivate var mayHaveUDPSenders: Bool { !hasOnlyTCPPorts || hasSharingAnnotation }

  /// Whether an early announcement could cut off UDP senders, or take traffic from a node that serves it. Otherwise, it
  /// could only refuse connections to an address that did not work before.
  fileprivate func isWaitCritical(isNew: Bool) -> Bool {
    mayHaveUDPSenders || hasLocalTrafficPolicy && !isNew
  }
}
