import Announcement
import KubernetesAPI
import Testing

@Suite struct AdvertisedPeerTrackerTests {
  private let start = ContinuousClock.now
  private let web = NamespacedName(namespace: "ns", name: "web")

  /// Records that `peers` have the Service's routes `time` seconds after the start, and returns the Services whose
  /// status changed.
  private func update(
    _ tracker: inout AdvertisedPeerTracker, after time: Int, _ peers: Set<String>
  ) -> [NamespacedName] {
    let now = start + .seconds(time)
    tracker.updateSessions(established: peers, among: ["a", "b"], now: now)
    return tracker.update([web: peers], now: now)
  }

  @Test func `A brief session outage does not change the status`() {
    var tracker = AdvertisedPeerTracker(start: start)
    #expect(update(&tracker, after: 1, ["a", "b"]) == [web])
    #expect(tracker[web] == ["a", "b"])
    #expect(update(&tracker, after: 40, ["a"]) == [])
    #expect(update(&tracker, after: 69, ["a"]) == [])
    #expect(update(&tracker, after: 69, ["a", "b"]) == [])
    #expect(update(&tracker, after: 80, ["a"]) == [])
    #expect(update(&tracker, after: 110, ["a"]) == [web])
    #expect(tracker[web] == ["a"])
  }

  @Test func `A Service without peers is not reported while the backend lacks routes`() {
    var tracker = AdvertisedPeerTracker()
    #expect(update(&tracker, after: 100, []) == [])
    tracker.start = start + .seconds(100)
    #expect(update(&tracker, after: 101, []) == [])
    #expect(update(&tracker, after: 102, ["a"]) == [web])
  }

  @Test func `A Service without peers is not reported until sessions have had time to start`() {
    var tracker = AdvertisedPeerTracker(start: start)
    #expect(update(&tracker, after: 1, []) == [])
    #expect(tracker[web] == nil)
    #expect(tracker.hasPendingTimeout(now: start + .seconds(1)))
    #expect(update(&tracker, after: 31, []) == [web])
    #expect(tracker[web] == [])
    #expect(!tracker.hasPendingTimeout(now: start + .seconds(31)))
  }

  @Test func `A new speaker waits for the peers that its predecessor reported`() {
    for (time, peers) in [(2, Set(["a", "b"])), (30, ["a"])] {
      var tracker = AdvertisedPeerTracker(start: start)
      #expect(tracker.update([web: ["a"]], now: start + .seconds(1)) { _ in ["a", "b"] } == [])
      #expect(
        tracker.update([web: peers], now: start + .seconds(time)) { _ in ["a", "b"] } == [web])
      #expect(tracker[web] == peers)
    }
  }

  @Test func `Updating one Service does not affect other Services`() {
    var tracker = AdvertisedPeerTracker(start: start)
    let other = NamespacedName(namespace: "ns", name: "other")
    #expect(tracker.update([web: ["a"], other: ["a"]], now: start) == [other, web])
    #expect(tracker.update([web: ["a", "b"]], of: [web], now: start) == [web])
    #expect(tracker.update([:], of: [web], now: start) == [web])
    #expect(tracker[web] == nil && tracker[other] == ["a"])
  }

  @Test func `A withdrawn Service is removed immediately`() {
    var tracker = AdvertisedPeerTracker(start: start)
    _ = update(&tracker, after: 1, ["a"])
    #expect(tracker.update([:], now: start + .seconds(2)) == [web])
    #expect(tracker[web] == nil)
  }
}
