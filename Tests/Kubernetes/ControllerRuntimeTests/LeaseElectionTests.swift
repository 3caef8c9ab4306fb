import KubernetesAPI
import Testing

@testable import ControllerRuntime

@Suite struct LeaseElectionTests {
  private let startTime = ContinuousClock.now
  private let wallClockTime = Timestamp(seconds: 1_800_000_000)
  private let leaseName = NamespacedName(namespace: "ns", name: "lease")

  private func makeElection(identity: String) -> LeaseElection {
    LeaseElection(lease: leaseName, identity: identity, timing: LeaseTiming())
  }

  private func makeLease(
    holder: String, durationSeconds: Int = 15, renewedAt: Int64 = 0, transitions: Int = 3
  ) -> Lease {
    var spec = Lease.Spec()
    spec.holderIdentity = holder
    spec.leaseDurationSeconds = durationSeconds
    spec.acquireTime = MicroTime(Timestamp(seconds: 1_700_000_000))
    spec.renewTime = MicroTime(Timestamp(seconds: 1_700_000_000 + renewedAt))
    spec.leaseTransitions = transitions
    return Lease(
      metadata: ObjectMeta(name: "lease", namespace: "ns", resourceVersion: "1"), spec: spec)
  }

  private func instant(afterSeconds seconds: Int) -> ContinuousClock.Instant {
    startTime.advanced(by: .seconds(seconds))
  }

  @Test func `the number of transitions stays within 32 bits`() {
    var spec = Lease.Spec()
    spec.leaseTransitions = Int(Int32.max)
    var election = makeElection(identity: "a")
    let released = Lease(metadata: ObjectMeta(name: "lease", namespace: "ns"), spec: spec)
    guard
      case .update(let lease) = election.nextStep(
        for: released, now: startTime, wallTime: wallClockTime)
    else {
      Issue.record("no takeover")
      return
    }
    #expect(lease.spec?.leaseTransitions == 1)
  }

  @Test func `a missing lease is created`() {
    var election = makeElection(identity: "a")
    guard
      case .create(let lease) = election.nextStep(for: nil, now: startTime, wallTime: wallClockTime)
    else {
      Issue.record("no creation")
      return
    }
    #expect(lease.namespacedName == leaseName)
    #expect(lease.spec?.holderIdentity == "a")
    #expect(lease.spec?.leaseDurationSeconds == 15)
    #expect(lease.spec?.leaseTransitions == 0)
    #expect(lease.spec?.acquireTime == MicroTime(wallClockTime))
    #expect(lease.spec?.renewTime == MicroTime(wallClockTime))
    #expect(!election.isLeader(at: startTime))
    election.recordWrite(lease, sentAt: startTime)
    #expect(election.isLeader(at: startTime))
    #expect(election.holder == "a")
  }

  @Test func `leadership ends ten seconds after the renewal was sent`() {
    var election = makeElection(identity: "a")
    election.recordWrite(makeLease(holder: "a"), sentAt: startTime)
    #expect(election.isLeader(at: instant(afterSeconds: 9)))
    #expect(!election.isLeader(at: instant(afterSeconds: 10)))
    election.recordWrite(makeLease(holder: "a", renewedAt: 8), sentAt: instant(afterSeconds: 8))
    #expect(election.isLeader(at: instant(afterSeconds: 17)))
    #expect(!election.isLeader(at: instant(afterSeconds: 18)))
    // A write must finish before another candidate can take over, which happens after 15 seconds at the earliest.
    #expect(LeaseTiming().requestTimeout + LeaseTiming().renewDeadline < LeaseTiming().duration)
  }

  @Test func `a renewal preserves the other fields of the lease`() {
    var election = makeElection(identity: "a")
    let held = makeLease(holder: "a")
    guard
      case .update(let renewed) = election.nextStep(
        for: held, now: startTime, wallTime: wallClockTime)
    else {
      Issue.record("no renewal")
      return
    }
    #expect(renewed.spec?.acquireTime == held.spec?.acquireTime)
    #expect(renewed.spec?.leaseTransitions == 3)
    #expect(renewed.spec?.renewTime == MicroTime(wallClockTime))
    #expect(renewed.metadata.resourceVersion == "1")
  }

  @Test func `a lease is not taken over while its holder keeps renewing it`() {
    var election = makeElection(identity: "b")
    for round in 0..<10 {
      let held = makeLease(holder: "a", renewedAt: Int64(round))
      #expect(
        election.nextStep(
          for: held, now: instant(afterSeconds: round * 10), wallTime: wallClockTime) == .wait)
    }
    #expect(election.holder == "a")
  }

  @Test func `a lease that is not renewed is taken over after its duration`() {
    var election = makeElection(identity: "b")
    let held = makeLease(holder: "a", durationSeconds: 20)
    // The holder's clock may be off by years, so only the local clock is used.
    #expect(election.nextStep(for: held, now: startTime, wallTime: wallClockTime) == .wait)
    #expect(
      election.nextStep(for: held, now: instant(afterSeconds: 19), wallTime: wallClockTime) == .wait
    )
    guard
      case .update(let taken) = election.nextStep(
        for: held, now: instant(afterSeconds: 20), wallTime: wallClockTime)
    else {
      Issue.record("not taken over")
      return
    }
    #expect(taken.spec?.holderIdentity == "b")
    #expect(taken.spec?.leaseTransitions == 4)
    #expect(taken.spec?.leaseDurationSeconds == 15)
    #expect(taken.spec?.acquireTime == MicroTime(wallClockTime))
  }

  @Test func `a lease without a holder is acquired immediately`() {
    var election = makeElection(identity: "b")
    guard
      case .update(let taken) = election.nextStep(
        for: makeLease(holder: ""), now: startTime, wallTime: wallClockTime)
    else {
      Issue.record("not taken")
      return
    }
    #expect(taken.spec?.holderIdentity == "b")
    var empty = makeLease(holder: "")
    empty.spec = nil
    guard case .update = election.nextStep(for: empty, now: startTime, wallTime: wallClockTime)
    else {
      Issue.record("not taken")
      return
    }
  }

  @Test func `releasing a lease lets another candidate acquire it`() {
    var election = makeElection(identity: "a")
    let held = makeLease(holder: "a")
    election.recordWrite(held, sentAt: startTime)
    let released = election.release(held, wallTime: wallClockTime)
    #expect(released?.spec?.holderIdentity == "")
    #expect(released?.spec?.leaseDurationSeconds == 1)
    #expect(released?.spec?.leaseTransitions == 3)
    #expect(!election.isLeader(at: startTime))
    #expect(election.release(makeLease(holder: "b"), wallTime: wallClockTime) == nil)
    var next = self.makeElection(identity: "b")
    if let released,
      case .update = next.nextStep(for: released, now: startTime, wallTime: wallClockTime)
    {
    } else {
      Issue.record("not taken over")
    }
  }
}
