import Announcement
import BGP
import KubernetesAPI
import Testing

@Suite struct SessionDetailTests {
  @Test func `Counter-based details are reported only for native sessions`() {
    var status = PeerStatus(name: "router", port: 179, state: .established, stateChangedAt: .now)
    status.sessionCount = 3
    #expect(SessionDetail.values(of: status)["flaps"] == 2)
    status.hasCounters = false
    #expect(SessionDetail.values(of: status)["flaps"] == nil)
  }

  @Test(arguments: [
    (90, 0, "1m30s"), (90, 900, "900ms"), (3, 6000, "3s"), (0, 900, "900ms"), (0, 0, "never"),
  ])
  func `The shortest enabled timer detects a dead node`(
    holdSeconds: Int, bfdMilliseconds: Int, expected: String
  ) {
    let bfd: Duration? = bfdMilliseconds > 0 ? .milliseconds(bfdMilliseconds) : nil
    #expect(SessionDetail.detectionTime(holdTime: .seconds(holdSeconds), bfd: bfd) == expected)
  }

  @Test func `No two details have the same key`() {
    #expect(Set(SessionDetail.all.map(\.key)).count == SessionDetail.all.count)
  }
}
