import Announcement
import KubernetesAPI
import Layer2
import NetworkAddresses
import Testing

@Suite struct OwnerProbeScheduleTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")
  private let start = ContinuousClock.now
  private let address = IPAddress("192.0.2.8") ?? .v4(.unspecified)
  private let host = MACAddress("02:00:00:00:00:01") ?? .zero

  private func subject(_ owner: String) -> OwnerProbeSchedule.ProbeTarget {
    OwnerProbeSchedule.ProbeTarget(owner: owner, addresses: [address], interfaces: .all)
  }

  @Test func `Probes all hosts after an owner change, then only the owner at long intervals`() {
    var watch = OwnerProbeSchedule()
    let subject = subject("worker-1")
    watch.setTarget(for: Self.web, to: subject, now: start)
    #expect(watch.dueProbes(limit: 32, now: start).map(\.hosts) == [[:]])
    #expect(
      watch.recordReplies([address: host], for: Self.web, target: subject, now: start).isEmpty)
    #expect(watch.dueProbes(limit: 32, now: start + .seconds(299)).isEmpty)
    #expect(watch.nextDeadline == start + .seconds(300))
    // Setting the same target again changes nothing.
    watch.setTarget(for: Self.web, to: subject, now: start + .seconds(10))
    #expect(watch.nextDeadline == start + .seconds(300))
    #expect(
      watch.dueProbes(limit: 32, now: start + .seconds(300)).map(\.hosts) == [[address: host]])
  }

  @Test func `An unanswered address is reported and probed again soon`() {
    var watch = OwnerProbeSchedule()
    let subject = subject("worker-1")
    watch.setTarget(for: Self.web, to: subject, now: start)
    #expect(watch.recordReplies([:], for: Self.web, target: subject, now: start) == [address])
    #expect(watch.nextDeadline == start + .seconds(30))
    // The Service moved while the probe was in progress.
    watch.setTarget(for: Self.web, to: self.subject("worker-2"), now: start)
    #expect(watch.recordReplies([:], for: Self.web, target: subject, now: start).isEmpty)
    watch.setTarget(for: Self.web, to: nil, now: start)
    #expect(watch.nextDeadline == nil)
  }

  @Test func `A batch is limited in size and to probes on the same interfaces`() {
    var watch = OwnerProbeSchedule()
    for number in 0..<10 {
      watch.setTarget(
        for: NamespacedName(namespace: "shop", name: "web-\(number)"), to: subject("worker-1"),
        now: start)
    }
    var other = subject("worker-1")
    other.interfaces = .named(["eth1"])
    watch.setTarget(for: Self.web, to: other, now: start - .seconds(1))
    #expect(watch.dueProbes(limit: 4, now: start).map(\.service) == [Self.web])
    watch.setTarget(for: Self.web, to: nil, now: start)
    #expect(watch.dueProbes(limit: 4, now: start).count == 4)
  }
}
