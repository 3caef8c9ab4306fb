internal import KubernetesAPI
internal import KubernetesClient

/// The timing parameters of a lease. They must satisfy `duration` > `renewDeadline` > `renewInterval` ≥ `retryPeriod`.
package struct LeaseTiming: Sendable, Hashable {
  /// How long other candidates wait after the last renewal before they can take over the lease.
  package var duration: Duration
  /// How long the leader keeps trying to renew the lease before it gives up leadership.
  package var renewDeadline: Duration
  /// The interval between successful renewals, each of which is a write to etcd.
  package var renewInterval: Duration
  /// The interval between attempts to acquire the lease, and after a failed renewal.
  package var retryPeriod: Duration

  /// - Parameter renewInterval: The default is `retryPeriod`.
  package init(
    duration: Duration = .seconds(15), renewDeadline: Duration = .seconds(10),
    renewInterval: Duration? = nil, retryPeriod: Duration = .seconds(2)
  ) {
    self.duration = duration
    self.renewDeadline = renewDeadline
    self.renewInterval = renewInterval ?? retryPeriod
    self.retryPeriod = retryPeriod
  }

  /// The timeout for each lease request: 4 s with the default renew deadline of 10 s. A write sent just before the
  /// renew deadline therefore completes or times out before the lease expires.
  var requestTimeout: Duration { renewDeadline * 2 / 5 }
}

/// The leader election logic for a `Lease`. It never blocks or reads a clock.
///
/// The election never compares the clocks of different machines. A candidate uses its own monotonic clock, and
/// takes over once the lease has been unchanged for `leaseDurationSeconds`. The leader measures its deadline from
/// when it sent the renewal, not from when the response arrived. It therefore stops leading at least
/// `duration - renewDeadline` before another candidate can take over.
struct LeaseElection {
  typealias Instant = ContinuousClock.Instant

  enum Step: Sendable, Equatable {
    /// The lease does not exist yet.
    case create(Lease)
    case update(Lease)
    /// Another process holds the lease.
    case wait
  }

  private struct Observation {
    var spec: Lease.Spec
    var time: Instant
  }

  let lease: NamespacedName
  let identity: String
  let timing: LeaseTiming
  private var observation: Observation?
  /// The time when this process's leadership expires unless the lease is renewed.
  private(set) var leadershipDeadline: Instant?

  init(lease: NamespacedName, identity: String, timing: LeaseTiming) {
    self.lease = lease
    self.identity = identity
    self.timing = timing
  }

  func isLeader(at instant: Instant) -> Bool { leadershipDeadline.map { instant < $0 } ?? false }

  /// The last known holder of the lease, or an empty string if there is none.
  var holder: String { observation?.spec.holderIdentity ?? "" }

  /// Returns the next step for the current lease. `current` is `nil` if the lease does not exist.
  mutating func nextStep(for current: Lease?, now: Instant, wallTime: Timestamp) -> Step {
    guard var lease = current else {
      var spec = Lease.Spec()
      spec.leaseTransitions = 0
      acquire(&spec, wallTime: wallTime)
      return .create(
        Lease(
          metadata: ObjectMeta(name: self.lease.name, namespace: self.lease.namespace), spec: spec))
    }
    var spec = lease.spec ?? Lease.Spec()
    if observation?.spec != spec { observation = Observation(spec: spec, time: now) }
    let holder = spec.holderIdentity ?? ""
    if !holder.isEmpty, holder != identity, let observation {
      let duration = Duration.seconds(spec.leaseDurationSeconds ?? 0)
      guard observation.time.advanced(by: duration) <= now else { return .wait }
    }
    if holder == identity {
      spec.renewTime = MicroTime(wallTime)
      spec.leaseDurationSeconds = durationSeconds
    } else {
      // The field has 32 bits, so the API server would reject every takeover once it has the largest value.
      spec.leaseTransitions = (spec.leaseTransitions ?? 0) % Int(Int32.max) + 1
      acquire(&spec, wallTime: wallTime)
    }
    lease.spec = spec
    return .update(lease)
  }

  private func acquire(_ spec: inout Lease.Spec, wallTime: Timestamp) {
    spec.holderIdentity = identity
    spec.leaseDurationSeconds = durationSeconds
    spec.acquireTime = MicroTime(wallTime)
    spec.renewTime = MicroTime(wallTime)
  }

  /// The lease duration in whole seconds. The API requires at least one second.
  private var durationSeconds: Int { max(1, Int(timing.duration.components.seconds)) }

  /// Records a successful write of the lease. `sentAt` is the time the request was sent.
  mutating func recordWrite(_ lease: Lease, sentAt: Instant) {
    observation = lease.spec.map { Observation(spec: $0, time: sentAt) }
    leadershipDeadline = sentAt.advanced(by: timing.renewDeadline)
  }

  /// Gives up leadership. Returns the released Lease for the caller to write, or `nil` if this process is not the
  /// holder.
  mutating func release(_ current: Lease, wallTime: Timestamp) -> Lease? {
    leadershipDeadline = nil
    guard current.spec?.holderIdentity == identity else { return nil }
    var lease = current
    lease.spec?.holderIdentity = ""
    // The API rejects a duration of zero. The value is irrelevant, because candidates do not wait for a lease without a
    // holder.
    lease.spec?.leaseDurationSeconds = 1
    lease.spec?.renewTime = MicroTime(wallTime)
    return lease
  }

  /// Records that this process is no longer the leader, for example because another process holds the lease.
  mutating func loseLeadership() { leadershipDeadline = nil }
}
