import LinuxNetwork
import Testing

@testable import Layer2Transport

@Suite struct NotificationThrottleTests {
  /// Simulates notifications that arrive at a fixed interval. Returns the number of turns in the second minute.
  private func turnsPerMinute(
    interval: Duration, duration: Duration, publishes: Bool
  ) -> Int {
    var throttle = NotificationThrottle()
    let start = ContinuousClock.now
    var (now, count) = (start, 0)
    while now < start + .seconds(120) {
      if now >= start + .seconds(60) { count += 1 }
      let next = throttle.recordTurn(duration: duration, didPublish: publishes, now: now + duration)
      #expect(next ?? now <= now + duration + NotificationThrottle.maximumPause)
      now = max(now + max(interval, duration), next ?? now)
    }
    return count
  }

  @Test func `An interface that flaps ten times a second is published twice a second`() {
    #expect(turnsPerMinute(interval: .milliseconds(50), duration: .zero, publishes: true) == 120)
  }

  @Test func `An endless burst of Pods gets a tenth of the time`() {
    #expect(turnsPerMinute(interval: .zero, duration: .milliseconds(20), publishes: false) == 300)
  }

  @Test func `Ordinary changes are not delayed`() {
    #expect(
      turnsPerMinute(interval: .seconds(1), duration: .milliseconds(5), publishes: true) == 60)
    #expect(
      turnsPerMinute(interval: .milliseconds(20), duration: .milliseconds(1), publishes: false)
        == 3000)
  }

  @Test func `Repeated flaps are reduced to the last outage and the final state`() {
    let down = InterfaceTable.Change.updated(NetworkInterface(index: 2, name: "eth0", flags: .up))
    let up = InterfaceTable.Change.updated(
      NetworkInterface(index: 2, name: "eth0", flags: [.up, .running]))
    let other = InterfaceTable.Change.removed(index: 3)
    #expect([down, up, other, down, up, up].coalesced() == [other, down, up])
    #expect([up, down, up, down].coalesced() == [down])
    #expect([up, up].coalesced() == [up])
  }
}
