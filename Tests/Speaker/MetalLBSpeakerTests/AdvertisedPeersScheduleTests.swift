import KubernetesAPI
import Testing

@testable import MetalLBSpeaker

struct AdvertisedPeersScheduleTests {
  private let start = ContinuousClock.now
  private let web = NamespacedName(namespace: "default", name: "web")
  private let mail = NamespacedName(namespace: "default", name: "mail")

  @Test func `Recent undelivered changes are rechecked when a peer catches up`() {
    var schedule = AdvertisedPeersSchedule()
    schedule.recordChange(of: web, now: start)
    schedule.recordChange(of: mail, now: start)
    #expect(schedule.takeDueServices(now: start) == [web, mail])
    #expect(schedule.takeDueServices(now: start) == [])
    schedule.recordDelivery(of: [mail])
    schedule.hasPeerCaughtUp = true
    #expect(schedule.takeDueServices(now: start + .seconds(1)) == [web])
    schedule.hasPeerCaughtUp = true
    #expect(schedule.takeDueServices(now: start + .seconds(5)) == [])
  }

  @Test func `All Services are checked after a session change and when a full check is due`() {
    var schedule = AdvertisedPeersSchedule()
    schedule.recordSessionChange(now: start)
    #expect(schedule.takeDueServices(now: start) == nil)
    let due = schedule.scheduleFullCheck(now: start)
    #expect(schedule.scheduleFullCheck(now: start + .seconds(1)) == due)
    #expect(schedule.takeDueServices(now: due - .seconds(1)) == [])
    #expect(schedule.takeDueServices(now: due) == nil)
  }
}
