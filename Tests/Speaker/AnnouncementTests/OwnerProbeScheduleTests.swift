import Announcement
import KubernetesAPI
import Layer2
import NetworkAddresses
import Testing

@Suite struct OwnerProbeScheduleTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")
  private let start = ContinuousClock.now
  private let address = IPAddress("192.0.2.8") ?? .v4(.unspecified)
  private let ownerMAC = MACAddress("02:00:00:00:00:01") ?? .zero

  private func makeTarget(_ owner: String) -> OwnerProbeSchedule.ProbeTarget {
    OwnerProbeSchedule.ProbeTarget(owner: owner, addresses: [address], interfaces: .all)
  }

  @Test func `Probes all hosts after an owner change, then only the owner at long intervals`() {
    var schedule = OwnerProbeSchedule()
    let subject = makeTarget("worker-1")
    schedule.setTarget(for: Self.web, to: subject, now: start)
    #expect(schedule.dueProbes(limit: 32, now: start).map(\.hosts) == [[:]])
    #expect(
      schedule.recordReplies([address: ownerMAC], for: Self.web, target: subject, now: start)
        .isEmpty)
    #expect(schedule.dueProbes(limit: 32, now: start + .seconds(299)).isEmpty)
    #expect(schedule.nextDeadline == start + .seconds(300))
    // Setting the same target again changes nothing.
    schedule.setTarget(for: Self.web, to: subject, now: start + .seconds(10))
    #expect(schedule.nextDeadline == start + .seconds(300))
    #expect(
      schedule.dueProbes(limit: 32, now: start + .seconds(300)).map(\.hosts) == [
        [address: ownerMAC]
      ])
  }

  @Test func `An unanswered address is reported and probed again soon`() {
    var schedule = OwnerProbeSchedule()
    let subject = makeTarget("worker-1")
    schedule.setTarget(for: Self.web, to: subject, now: start)
    #expect(schedule.recordReplies([:], for: Self.web, target: subject, now: start) == [address])
    #expect(schedule.nextDeadline == start + .seconds(30))
    // The Service moved while the probe was in progress.
    schedule.setTarget(for: Self.web, to: self.makeTarget("worker-2"), now: start)
    #expect(schedule.recordReplies([:], for: Self.web, target: subject, now: start).isEmpty)
    schedule.setTarget(for: Self.web, to: nil, now: start)
    #expect(schedule.nextDeadline == nil)
  }

  @Test func `A batch is limited in size and to probes on the same interfaces`() {
    var schedule = OwnerProbeSchedule()
    for number in 0..<10 {
      schedule.setTarget(
        for: NamespacedName(namespace: "shop", name: "web-\(number)"), to: makeTarget("worker-1"),
        now: start)
    }
    var other = makeTarget("worker-1")
    other.interfaces = .named(["eth1"])
    schedule.setTarget(for: Self.web, to: other, now: start - .seconds(1))
    #expect(schedule.dueProbes(limit: 4, now: start).map(\.service) == [Self.web])
    schedule.setTarget(for: Self.web, to: nil, now: start)
    #expect(schedule.dueProbes(limit: 4, now: start).count == 4)
  }
}
