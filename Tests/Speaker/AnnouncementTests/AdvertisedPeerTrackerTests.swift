import Announcement
import KubernetesAPI
import Testing

@Suite struct AdvertisedPeerTrackerTests {
  private let start = ContinuousClock.now
  private let web = NamespacedName(namespace: "ns", name: "web")

  /// Records that `peers` have the Service's routes `time` seconds after the start, and returns the Services whose
  /// status changed.
  private func update(
    _ reach: inout AdvertisedPeerTracker, after time: Int, _ peers: Set<String>
  ) -> [NamespacedName] {
    let now = start + .seconds(time)
    reach.updateSessions(established: peers, among: ["a", "b"], now: now)
    return reach.update([web: peers], now: now)
  }

  @Test func `A brief session outage does not change the status`() {
    var reach = AdvertisedPeerTracker(start: start)
    #expect(update(&reach, after: 1, ["a", "b"]) == [web])
    #expect(reach[web] == ["a", "b"])
    #expect(update(&reach, after: 40, ["a"]) == [])
    #expect(update(&reach, after: 69, ["a"]) == [])
    #expect(update(&reach, after: 69, ["a", "b"]) == [])
    #expect(update(&reach, after: 80, ["a"]) == [])
    #expect(update(&reach, after: 110, ["a"]) == [web])
    #expect(reach[web] == ["a"])
  }

  @Test func `A Service without peers is not reported until sessions have had time to start`() {
    var reach = AdvertisedPeerTracker(start: start)
    #expect(update(&reach, after: 1, []) == [])
    #expect(reach[web] == nil)
    #expect(reach.isWaiting(now: start + .seconds(1)))
    #expect(update(&reach, after: 31, []) == [web])
    #expect(reach[web] == [])
    #expect(!reach.isWaiting(now: start + .seconds(31)))
  }

  @Test func `Updating one Service does not affect other Services`() {
    var reach = AdvertisedPeerTracker(start: start)
    let other = NamespacedName(namespace: "ns", name: "other")
    #expect(reach.update([web: ["a"], other: ["a"]], now: start) == [other, web])
    #expect(reach.update([web: ["a", "b"]], of: [web], now: start) == [web])
    #expect(reach.update([:], of: [web], now: start) == [web])
    #expect(reach[web] == nil && reach[other] == ["a"])
  }

  @Test func `A withdrawn Service is removed immediately`() {
    var reach = AdvertisedPeerTracker(start: start)
    _ = update(&reach, after: 1, ["a"])
    #expect(reach.update([:], now: start + .seconds(2)) == [web])
    #expect(reach[web] == nil)
  }
}
