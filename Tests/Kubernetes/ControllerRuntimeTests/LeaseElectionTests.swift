import KubernetesAPI
import Testing

@testable import ControllerRuntime

@Suite struct LeaseElectionTests {
  private let start = ContinuousClock.now
  private let wallClockTime = Timestamp(seconds: 1_800_000_000)
  private let name = NamespacedName(namespace: "ns", name: "lease")

  private func election(_ identity: String) -> LeaseElection {
    LeaseElection(lease: name, identity: identity, timing: LeaseTiming())
  }

  private func lease(
    holder: String, seconds: Int = 15, renewed: Int64 = 0, transitions: Int = 3
  ) -> Lease {
    var spec = Lease.Spec()
    spec.holderIdentity = holder
    spec.leaseDurationSeconds = seconds
    spec.acquireTime = MicroTime(Timestamp(seconds: 1_700_000_000))
    spec.renewTime = MicroTime(Timestamp(seconds: 1_700_000_000 + renewed))
    spec.leaseTransitions = transitions
    return Lease(
      metadata: ObjectMeta(name: "lease", namespace: "ns", resourceVersion: "1"), spec: spec)
  }

  private func after(_ seconds: Int) -> ContinuousClock.Instant {
    start.advanced(by: .seconds(seconds))
  }

  @Test func `a missing lease is created`() {
    var election = election("a")
    guard case .create(let lease) = election.nextStep(for: nil, now: start, wallTime: wallClockTime)
    else {
      Issue.record("no creation")
      return
    }
    #expect(lease.namespacedName == name)
    #expect(lease.spec?.holderIdentity == "a")
    #expect(lease.spec?.leaseDurationSeconds == 15)
    #expect(lease.spec?.leaseTransitions == 0)
    #expect(lease.spec?.acquireTime == MicroTime(wallClockTime))
    #expect(lease.spec?.renewTime == MicroTime(wallClockTime))
    #expect(!election.isLeader(at: start))
    election.recordWrite(lease, sentAt: start)
    #expect(election.isLeader(at: start))
    #expect(election.holder == "a")
  }

  @Test func `leadership ends ten seconds after the renewal was sent`() {
    var election = election("a")
    election.recordWrite(lease(holder: "a"), sentAt: start)
    #expect(election.isLeader(at: after(9)))
    #expect(!election.isLeader(at: after(10)))
    election.recordWrite(lease(holder: "a", renewed: 8), sentAt: after(8))
    #expect(election.isLeader(at: after(17)))
    #expect(!election.isLeader(at: after(18)))
    // A write must finish before another candidate can take over, which happens after 15 seconds at the earliest.
    #expect(LeaseTiming().requestTimeout + LeaseTiming().renewDeadline < LeaseTiming().duration)
  }

  @Test func `a renewal preserves the other fields of the lease`() {
    var election = election("a")
    let held = lease(holder: "a")
    guard
      case .update(let renewed) = election.nextStep(for: held, now: start, wallTime: wallClockTime)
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
    var election = election("b")
    for round in 0..<10 {
      let held = lease(holder: "a", renewed: Int64(round))
      #expect(
        election.nextStep(for: held, now: after(round * 10), wallTime: wallClockTime) == .wait)
    }
    #expect(election.holder == "a")
  }

  @Test func `a lease that is not renewed is taken over after its duration`() {
    var election = election("b")
    let held = lease(holder: "a", seconds: 20)
    // The holder's clock may be off by years, so only the local clock is used.
    #expect(election.nextStep(for: held, now: start, wallTime: wallClockTime) == .wait)
    #expect(election.nextStep(for: held, now: after(19), wallTime: wallClockTime) == .wait)
    guard
      case .update(let taken) = election.nextStep(
        for: held, now: after(20), wallTime: wallClockTime)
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
    var election = election("b")
    guard
      case .update(let taken) = election.nextStep(
        for: lease(holder: ""), now: start, wallTime: wallClockTime)
    else {
      Issue.record("not taken")
      return
    }
    #expect(taken.spec?.holderIdentity == "b")
    var empty = lease(holder: "")
    empty.spec = nil
    guard case .update = election.nextStep(for: empty, now: start, wallTime: wallClockTime) else {
      Issue.record("not taken")
      return
    }
  }

  @Test func `releasing a lease lets another candidate acquire it`() {
    var election = election("a")
    let held = lease(holder: "a")
    election.recordWrite(held, sentAt: start)
    let released = election.release(held, wallTime: wallClockTime)
    #expect(released?.spec?.holderIdentity == "")
    #expect(released?.spec?.leaseDurationSeconds == 1)
    #expect(released?.spec?.leaseTransitions == 3)
    #expect(!election.isLeader(at: start))
    #expect(election.release(lease(holder: "b"), wallTime: wallClockTime) == nil)
    var next = self.election("b")
    if let released,
      case .update = next.nextStep(for: released, now: start, wallTime: wallClockTime)
    {
    } else {
      Issue.record("not taken over")
    }
  }
}
