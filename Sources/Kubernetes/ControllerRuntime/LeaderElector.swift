package import KubernetesAPI
package import KubernetesClient
package import Logging
internal import ServiceLifecycle
internal import Synchronization
package import Timekeeping

package enum LeaderElectionError: Error, Sendable, Hashable, CustomStringConvertible {
  /// The lease could not be renewed in time, or another process holds it.
  case lost(lease: NamespacedName)
  /// This process is not currently the leader and must not write.
  case notLeading(lease: NamespacedName)
  /// The API server was unavailable at the last renewal, so the leader must not write until the next renewal.
  case unconfirmed(lease: NamespacedName)
  /// This process has lacked RBAC permission to use Leases since it started.
  case forbidden(lease: NamespacedName, KubernetesError)

  package var description: String {
    switch self {
    case .lost(let lease): "lost the lease \(lease)"
    case .notLeading(let lease): "this process does not hold the lease \(lease)"
    case .unconfirmed(let lease): "waiting to renew the lease \(lease) after an API server outage"
    case .forbidden(let lease, let error): "not permitted to use the lease \(lease): \(error)"
    }
  }
}

/// Elects a leader among several processes by using a `Lease`.
///
/// ``run()`` acquires the lease, renews it, and releases it on graceful shutdown. If it throws
/// `LeaderElectionError.lost`, the caller discards its state and may run a new elector. Between renewals, leadership
/// lasts until a deadline on the monotonic clock. Pass ``checkLeadership()`` to `APIClient.guardingWrites` so that no
/// write is sent after the deadline, even if the process was paused.
package final class LeaderElector: ServiceLifecycle.Service {
  /// The role of this process in the election. The cases are listed in chronological order. A process that wins
  /// immediately skips `standby`.
  package enum Role: Sendable, Hashable {
    /// No leader is known yet.
    case candidate
    /// Another process holds the Lease.
    case standby
    case leader
  }

  package let lease: NamespacedName
  package let identity: String
  private let client: APIClient
  private let timing: LeaseTiming
  private let time: TimeSource
  private let logger: Logger
  private let owner: @Sendable () async throws -> OwnerReference?
  private let mayLeadWithoutLease: @Sendable () async throws -> Bool
  private let onRoleChange: @Sendable (Role) -> Void
  private let leadershipAcquired = Latch()
  private let state: Mutex<State>

  private struct State {
    var election: LeaseElection
    /// The Lease as it was last written.
    var lastWrittenLease: Lease?
    /// Whether the Lease may list this process as its holder. A write can succeed even if its response is lost.
    var mayHoldLease = false
    /// Whether the API server has been unavailable since the last renewal.
    var hasSeenOutage = false
    /// Opens when the Lease is written again.
    var nextRenewal = Latch()
    /// Whether this process runs without an election, because access to Leases is forbidden.
    var runsWithoutElection = false
    /// Whether this process has been able to read the Lease. If so, a 403 response is treated as temporary.
    var hasHadLeaseAccess = false
  }

  /// Creates an elector.
  ///
  /// - Parameters:
  ///   - client: A client without a write guard.
  ///   - identity: A name that is unique among the running candidates, normally the Pod name.
  ///   - owner: Returns the owner reference to set on a lease that has none, so that the lease is garbage collected.
  ///   - mayLeadWithoutLease: Called if the server forbids access to Leases at startup. Return `true` to lead without a
  ///     lease until access is granted, or `false` to throw `LeaderElectionError.forbidden`.
  ///   - onRoleChange: Called with each new role. It receives `leader` before ``waitForLeadership()`` returns.
  package init(
    client: APIClient, lease: NamespacedName, identity: String,
    timing: LeaseTiming = LeaseTiming(), time: TimeSource = .system, logger: Logger,
    owner: @escaping @Sendable () async throws -> OwnerReference? = { nil },
    mayLeadWithoutLease: @escaping @Sendable () async throws -> Bool = { false },
    onRoleChange: @escaping @Sendable (Role) -> Void = { _ in }
  ) {
    self.client = client.withTimeout(timing.requestTimeout)
    self.lease = lease
    self.identity = identity
    self.timing = timing
    self.time = time
    var logger = logger
    logger[metadataKey: "lease"] = "\(lease)"
    self.logger = logger
    self.owner = owner
    self.mayLeadWithoutLease = mayLeadWithoutLease
    self.onRoleChange = onRoleChange
    state = Mutex(
      State(election: LeaseElection(lease: lease, identity: identity, timing: timing)))
  }

  /// Returns whether this process is the leader at the given instant of the monotonic clock.
  package func isLeader(at instant: ContinuousClock.Instant) -> Bool {
    state.withLock { $0.runsWithoutElection || $0.election.isLeader(at: instant) }
  }

  /// Whether this process leads without a Lease, because RBAC does not permit using one.
  package var runsWithoutElection: Bool { state.withLock(\.runsWithoutElection) }

  /// Whether this process is currently the leader.
  package var isLeader: Bool { isLeader(at: time.now) }

  /// Throws unless this process is currently the leader. Call this immediately before every write.
  ///
  /// This also throws between an outage and the next renewal. etcd may have been restored during the outage, which
  /// invalidates the leader's decisions, and only a renewal detects that.
  package func checkLeadership() throws(LeaderElectionError) {
    guard isLeader else { throw .notLeading(lease: lease) }
    guard !state.withLock(\.hasSeenOutage) else { throw .unconfirmed(lease: lease) }
  }

  /// Waits until ``checkLeadership()`` succeeds. Throws `CancellationError` on cancellation or graceful shutdown.
  func waitUntilWritable() async throws {
    while true {
      let renewal = state.withLock(\.nextRenewal)
      if (try? checkLeadership()) != nil { return }
      try await cancelWhenGracefulShutdown { try await renewal.wait() }
    }
  }

  /// The last known holder of the lease, or `nil` if there is none.
  package var holder: String? {
    let holder = state.withLock { $0.election.holder }
    return holder.isEmpty ? nil : holder
  }

  /// Waits until this process becomes the leader. Throws `CancellationError` if the task is canceled.
  package func waitForLeadership() async throws { try await leadershipAcquired.wait() }

  /// Acquires the lease and keeps renewing it until graceful shutdown or cancellation, then releases it.
  ///
  /// - Throws: `LeaderElectionError`.
  package func run() async throws {
    do {
      try await cancelWhenGracefulShutdown {
        try await self.acquire()
        self.onRoleChange(.leader)
        self.leadershipAcquired.open()
        try await self.renewUntilLost()
      }
    } catch is CancellationError {
      await release()
    } catch {
      state.withLock { $0.election.loseLeadership() }
      throw error
    }
  }

  /// Records that this process has used the Lease before, so that later 403 responses are retried.
  func recordLeaseAccess() { state.withLock { $0.hasHadLeaseAccess = true } }

  private func acquire() async throws {
    onRoleChange(.candidate)
    var isStandby = false
    while true {
      // Wait 1 to 2.2 retry periods. The jitter spreads out candidates that start at the same time.
      var delay = timing.retryPeriod * Double.random(in: 1...2.2)
      do {
        if try await tryAcquireOrRenew() {
          logger.info("became the leader", metadata: ["identity": "\(identity)"])
          return
        }
        logger.debug("another process is the leader", metadata: ["holder": "\(holder ?? "")"])
      } catch let error as KubernetesError
        where error.isForbidden && !state.withLock(\.hasHadLeaseAccess)
      {
        guard try await mayLeadWithoutLease() else {
          throw LeaderElectionError.forbidden(lease: lease, error)
        }
        state.withLock { $0.runsWithoutElection = true }
        logger.warning(
          "not permitted to use Leases; running without leader election",
          metadata: ["error": "\(error)"])
        return
      } catch let error as KubernetesError {
        logger.warning("cannot acquire the lease", metadata: ["error": "\(error)"])
        delay = max(delay, error.retryDelay)
      }
      if !isStandby, let holder, holder != identity {
        isStandby = true
        onRoleChange(.standby)
      }
      try await time.sleep(for: delay)
    }
  }

  private func renewUntilLost() async throws {
    while state.withLock({ $0.runsWithoutElection }) {
      try await time.sleep(for: timing.duration * 2)
      do {
        // Once Leases are permitted, this process leads only if it gets the Lease.
        _ = try await tryAcquireOrRenew()
        state.withLock { $0.runsWithoutElection = false }
      } catch is KubernetesError {
        continue
      }
    }
    var delay = timing.renewInterval
    while let deadline = state.withLock({ $0.election.leadershipDeadline }) {
      try await time.sleep(until: min(deadline, time.now.advanced(by: delay)))
      let start = time.now
      guard start < deadline else { break }
      let remaining = deadline - start
      do {
        // Cancel the renewal at the deadline, because leadership has been lost by then.
        guard try await time.withTimeout(remaining, { try await self.tryAcquireOrRenew() }) ?? true
        else { break }
        delay = timing.renewInterval
      } catch let error as KubernetesError {
        // The period starts with the attempt, so a timeout is retried immediately.
        delay = max(timing.retryPeriod - (time.now - start), error.retryDelay)
        let isOutage = [.connection, .timeout, .serverError].contains(error.failure)
        if isOutage { state.withLock { $0.hasSeenOutage = true } }
        logger.warning(
          "cannot renew the lease",
          metadata: ["error": "\(error)", "remaining": "\(remaining)"])
      }
    }
    throw LeaderElectionError.lost(lease: lease)
  }

  /// Tries to acquire or renew the lease. Returns whether this process holds it.
  private func tryAcquireOrRenew() async throws -> Bool {
    do {
      // The leader has a cached copy of the Lease, so it can renew without reading the Lease first.
      if let record = state.withLock({
        $0.election.leadershipDeadline == nil ? nil : $0.lastWrittenLease
      }) {
        return try await writeLease(replacing: record)
      }
    } catch let error as KubernetesError where error.isConflict || error.isNotFound {
      // The cached copy is outdated, so read the Lease.
    }
    let current = try await client.find(Lease.self, lease.name, namespace: lease.namespace)
    let written = state.withLock { state in
      state.hasHadLeaseAccess = true
      return exchange(&state.lastWrittenLease, with: nil)
    }
    if let written, let current,
      current.metadata.numericResourceVersion < written.metadata.numericResourceVersion
    {
      // The leader's caches and decisions refer to objects that no longer exist, so it has to start over.
      logger.warning("the Lease is older than its last renewal; etcd was probably restored")
      return false
    }
    do {
      return try await writeLease(replacing: current)
    } catch let error as KubernetesError where error.isConflict || error.isAlreadyExists {
      return false
    }
  }

  private func writeLease(replacing current: Lease?) async throws -> Bool {
    let sentAt = time.now
    let wallTime = time.wallClock
    let isHeld = state.withLock { $0.election.leadershipDeadline != nil }
    let stored: Lease
    switch state.withLock({ $0.election.nextStep(for: current, now: sentAt, wallTime: wallTime) }) {
    case .create(let lease):
      let lease = try await addingOwner(to: lease)
      state.withLock { $0.mayHoldLease = true }
      stored = try await client.create(lease)
    case .update(let lease):
      let lease = isHeld ? lease : try await addingOwner(to: lease)
      state.withLock { $0.mayHoldLease = true }
      stored = try await client.update(lease)
    case .wait:
      state.withLock { $0.election.loseLeadership() }
      return false
    }
    let renewal = state.withLock { state in
      state.lastWrittenLease = stored
      state.hasSeenOutage = false
      state.election.recordWrite(stored, sentAt: sentAt)
      return exchange(&state.nextRenewal, with: Latch())
    }
    renewal.open()
    return true
  }

  private func addingOwner(to lease: Lease) async throws -> Lease {
    var lease = lease
    if lease.metadata.ownerReferences.isEmpty {
      lease.metadata.ownerReferences = try await owner().map { [$0] } ?? []
    }
    return lease
  }

  /// Releases the lease so that other candidates do not have to wait for it to expire. The work runs in a separate task
  /// because the current task is canceled; the request timeouts bound its duration.
  private func release() async {
    let mayHold = state.withLock { state in
      state.election.loseLeadership()
      return state.mayHoldLease
    }
    guard mayHold else { return }
    let outcome = await Task {
      // An in-flight renewal may or may not have succeeded, so read the record again.
      try await retryOnConflict {
        let current = try await client.get(Lease.self, lease.name, namespace: lease.namespace)
        let wallTime = time.wallClock
        guard let record = state.withLock({ $0.election.release(current, wallTime: wallTime) })
        else {
          return
        }
        _ = try await client.update(record)
      }
    }.result
    switch outcome {
    case .success: logger.info("released the lease")
    case .failure(let error):
      logger.info("cannot release the lease", metadata: ["error": "\(error)"])
    }
  }
}
