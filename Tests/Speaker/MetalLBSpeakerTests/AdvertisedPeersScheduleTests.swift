import KubernetesAPI
import Testing

@testable import MetalLBSpeaker

struct AdvertisedPeersScheduleTests {
  private let start = ContinuousClock.now
  private let webService = NamespacedName(namespace: "default", name: "web")
  private let mailService = NamespacedName(namespace: "default", name: "mail")

  @Test func `Recent undelivered changes are rechecked when a peer catches up`() {
    var schedule = AdvertisedPeersSchedule()
    schedule.recordChange(of: webService, now: start)
    schedule.recordChange(of: mailService, now: start)
    #expect(schedule.takeDueServices(now: start) == [webService, mailService])
    #expect(schedule.takeDueServices(now: start) == [])
    schedule.recordDelivery(of: [mailService])
    schedule.hasPeerCaughtUp = true
    #expect(schedule.takeDueServices(now: start + .seconds(1)) == [webService])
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
