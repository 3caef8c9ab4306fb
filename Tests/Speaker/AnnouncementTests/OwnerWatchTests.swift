import Announcement
import KubernetesAPI
import Layer2
import NetworkAddresses
import Testing

@Suite struct OwnerWatchTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")
  private let start = ContinuousClock.now
  private let address = IPAddress("192.0.2.8") ?? .v4(.unspecified)
  private let host = MACAddress("02:00:00:00:00:01") ?? .zero

  private func subject(_ owner: String) -> OwnerWatch.Subject {
    OwnerWatch.Subject(owner: owner, addresses: [address], interfaces: .all)
  }

  @Test func `Probes all hosts after an owner change and then only the owner at a long interval`() {
    var watch = OwnerWatch()
    let subject = subject("worker-1")
    watch.follow(Self.web, subject, now: start)
    #expect(watch.due(32, now: start).map(\.hosts) == [[:]])
    #expect(watch.note([address: host], for: Self.web, subject, now: start).isEmpty)
    #expect(watch.due(32, now: start + .seconds(299)).isEmpty)
    #expect(watch.next == start + .seconds(300))
    // Repeating the same subject changes nothing.
    watch.follow(Self.web, subject, now: start + .seconds(10))
    #expect(watch.next == start + .seconds(300))
    #expect(watch.due(32, now: start + .seconds(300)).map(\.hosts) == [[address: host]])
  }

  @Test func `An unanswered address is reported and probed again soon`() {
    var watch = OwnerWatch()
    let subject = subject("worker-1")
    watch.follow(Self.web, subject, now: start)
    #expect(watch.note([:], for: Self.web, subject, now: start) == [address])
    #expect(watch.next == start + .seconds(30))
    // The Service moved while the probe was in progress.
    watch.follow(Self.web, self.subject("worker-2"), now: start)
    #expect(watch.note([:], for: Self.web, subject, now: start).isEmpty)
    watch.follow(Self.web, nil, now: start)
    #expect(watch.next == nil)
  }

  @Test func `A batch uses the same interfaces and respects the size limit`() {
    var watch = OwnerWatch()
    for number in 0..<10 {
      watch.follow(
        NamespacedName(namespace: "shop", name: "web-\(number)"), subject("worker-1"), now: start)
    }
    var other = subject("worker-1")
    other.interfaces = .named(["eth1"])
    watch.follow(Self.web, other, now: start - .seconds(1))
    #expect(watch.due(4, now: start).map(\.service) == [Self.web])
    watch.follow(Self.web, nil, now: start)
    #expect(watch.due(4, now: start).count == 4)
  }
}
