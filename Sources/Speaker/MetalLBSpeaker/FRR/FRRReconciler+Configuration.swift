import Announcement
import BGP
import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import FRR
import FRRControl
import KubernetesAPI
import Logging
import Synchronization
import Timekeeping

/// Applies the configuration to FRR and reports the outcome.
extension FRRReconciler {
  /// The retry interval for a rejected configuration or a discarded setting. A retry can succeed, because the cause
  /// may be an object that the speaker does not manage.
  private static let rejectionRetryInterval = Duration.seconds(30)
  /// How long to wait for FRR to start before reporting it as unresponsive.
  private static let startupTimeout = Duration.seconds(30)
  /// The retry interval when FRR does not respond.
  private static let startupRetryInterval = Duration.seconds(1)
  /// The retry interval after `startupTimeout`. It is longer because each attempt starts a process.
  private static let outageRetryInterval = Duration.seconds(10)
  /// The interval for checking inherited routes. Their Services may have no current routes whose change would be reported.
  private static let inheritedRoutesInterval = Duration.seconds(5)
  /// The maximum number of Services that receive an event for a single FRR error.
  private static let maximumEventsPerError = 20

  func reconcileConfiguration() async throws -> ReconcileResult {
    let snapshot = state.withLock { $0 }
    let isShuttingDown = snapshot.shutdownMode != nil
    let hasRoutes = snapshot.hasInitialRoutes || snapshot.hasPartialRoutes
    guard isShuttingDown || snapshot.peers != nil && hasRoutes, !shutdownComplete.isOpen
    else { return .done }
    var inherited: InheritedConfiguration?
    if !isShuttingDown, !snapshot.hasInitialRoutes {
      inherited =
        snapshot.inherited ?? frr.currentConfiguration().map { InheritedConfiguration($0) }
      guard inherited != nil else { return .requeue(after: Self.startupRetryInterval) }
      inherited?.update(
        validPeers: snapshot.peers ?? [],
        addressesWithUnknownRoutes: core.read { $0.addressesWithUnknownRoutes })
      state.withLock { [inherited] in $0.inherited = inherited }
    }
    let delay = snapshot.lastApplyTime.map { $0 + frr.minimumApplyInterval - time.now } ?? .zero
    if delay > .zero, !isShuttingDown { return .requeue(after: delay) }
    if snapshot.shutdownMode == .withdraw {
      try await frr.removeConfiguration()
      shutdownComplete.open()
      return .done
    }

    let (peers, extras) = (snapshot.peers ?? [], informers.frrExtras)
    let routes = isShuttingDown ? [:] : snapshot.routes
    let configuration = IntegratedConfiguration(
      hostname: options.nodeName, logLevel: options.frr.logLevel, peers: peers,
      identifier: snapshot.routerID, announcements: routes.values.flatMap { $0 }, extras: extras,
      inherited: inherited)
    let isNew = configuration != snapshot.appliedConfiguration
    let isDue = isNew || !snapshot.warnings.isEmpty
    let outcome = isDue ? try await frr.apply(configuration) : .applied
    let now = time.now
    state.withLock { $0.lastApplyTime = now }

    var error: String?
    let result: ReconcileResult
    switch outcome {
    case .applied:
      state.withLock { [window = frr.rejectionWindow] state in
        if state.resyncCount == snapshot.resyncCount { state.appliedConfiguration = configuration }
        (state.unresponsiveSince, state.reportedError) = (nil, nil)
        state.appliedRoutes.apply(routes, now: now, rejectionWindow: window)
      }
      // frr-k8s validates configurations asynchronously, so with that backend the result is not known yet.
      if isNew, frr.mode == .frr { logReload(peers: peers, serviceCount: routes.count) }
      if snapshot.appliedRoutes.routes != routes, let peer = peers.first {
        reportContinuation.yield(PeerReport(peer: peer.name, event: .synchronized))
      }
      if isShuttingDown { shutdownComplete.open() }
      result =
        if (inherited?.content ?? .empty) != .empty {
          .requeue(after: Self.inheritedRoutesInterval)
        } else {
          frr.discardedSettings.isEmpty ? .done : .requeue(after: Self.rejectionRetryInterval)
        }
    case .rejected(let message):
      state.withLock { state in
        state.appliedRoutes.rollBack(now: now)
        state.unresponsiveSince = nil
      }
      error = "FRR rejected the configuration and is keeping the previous one: \(message)"
      result = .requeue(after: Self.rejectionRetryInterval)
    case .unavailable(let message):
      let since = snapshot.unresponsiveSince ?? now
      state.withLock { $0.unresponsiveSince = since }
      let isOutage = now - since >= Self.startupTimeout
      if isOutage { error = "cannot configure FRR: \(message)" }
      result = .requeue(after: isOutage ? Self.outageRetryInterval : Self.startupRetryInterval)
    }
    if let error { recordErrorOnServices(error, desiredRoutes: routes) }
    updateProblems(
      configuration.problems, error: error, hasExtras: extras.contains { !$0.isWhitespace })
    return result
  }

  private func logReload(peers: [ConfiguredPeer], serviceCount: Int) {
    events.announcementRecorder.logger.info(
      "FRR reloaded the configuration successfully",
      metadata: [
        LogKey.event: "frrReloaded", LogKey.peers: "\(peers.map(\.name))",
        LogKey.services: "\(serviceCount)",
        // Upstream's speaker uses this value when it logs the result of a reload.
        LogKey.operation: "reload-validate",
      ])
  }

  /// Records an error on the Services whose routes are not up to date in FRR, once per Service.
  private func recordErrorOnServices(_ error: String, desiredRoutes routes: AppliedRoutes.Routes) {
    let (applied, previous) = state.withLock { ($0.appliedRoutes.routes, $0.reportedError) }
    let reported = previous.flatMap { $0.message == error ? $0.services : nil } ?? []
    let affected = routes.keys.filter { routes[$0] != applied[$0] && !reported.contains($0) }
      .sorted { $0.service < $1.service }.prefix(Self.maximumEventsPerError - reported.count)
    state.withLock { $0.reportedError = (error, reported.union(affected)) }
    for source in affected { events.recordFailure(error, for: source.service) }
  }

  /// Updates the configuration problems and warnings, and triggers a configuration check if they have changed.
  ///
  /// - Parameter unsupported: The parts that FRR's configuration cannot express.
  private func updateProblems(
    _ unsupported: [ConfigurationProblem], error: String?, hasExtras: Bool
  ) {
    let extras = ConfigurationObject(
      reference: ObjectReference(
        apiVersion: "v1", kind: "ConfigMap", namespace: options.namespace,
        name: ConfigurationInformers.frrExtrasName))
    var problems = unsupported
    if let error {
      // If the extras ConfigMap is in use, attribute the error to it. No other part of the FRR configuration is
      // written by hand.
      problems.append(
        ConfigurationProblem(
          object: frr.mode == .frr && hasExtras ? extras : frr.defaultProblemObject,
          error: FieldError(.rejectedByFRR, field: "", error),
          consequence: .lastValidVersion, affectsPools: false))
    }
    if frr.mode == .frrK8s, hasExtras {
      problems.append(
        ConfigurationProblem(
          object: extras,
          error: FieldError(
            .rejectedByFRR, field: "data.extras",
            "extra FRR configuration is not supported with frr-k8s: move it to spec.raw of your own FRRConfiguration"
          ),
          consequence: .excluded, affectsPools: false))
    }
    let warnings = frr.discardedSettings
    let old = state.withLock {
      (exchange(&$0.problems, with: problems), exchange(&$0.warnings, with: warnings))
    }
    if old != (problems, warnings) { core.configurationChecks.send(()) }
  }
}
