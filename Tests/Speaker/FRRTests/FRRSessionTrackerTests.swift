import BGP
import ClusterConfiguration
import FRRTesting
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import FRR

@Suite struct FRRSessionTrackerTests {
  private let start = ContinuousClock.now
  private let startTimeSinceEpoch = Duration.seconds(1_700_000_000)

  private func session(
    _ state: BGPSessionState.BGPStatus, since: Int64? = nil, _ reset: String? = nil
  )
    -> FRRSessionState
  {
    var session = FRRSessionState(neighbor: "192.0.2.1", state: state)
    session.establishedAt = since
    session.lastReset = reset
    return session
  }

  @Test func `An implausible session time is ignored`() throws {
    var tracker = FRRSessionTracker()
    let peers = try configuredPeers([peer("a")])
    let events = [1, Int64.min, .max].map { time in
      tracker.update(
        [session(.established, since: time)], of: peers, now: start,
        timeSinceEpoch: startTimeSinceEpoch)
    }
    #expect(events.last?.isEmpty == true)
  }

  @Test func `Each session change is reported once`() throws {
    var tracker = FRRSessionTracker()
    let peers = try configuredPeers([peer("a"), peer("other", "192.0.2.2")])
    func update(_ session: FRRSessionState, after seconds: Int64) -> [PeerReport.Event] {
      tracker.update(
        [session], of: peers, now: start + .seconds(seconds),
        timeSinceEpoch: startTimeSinceEpoch + .seconds(seconds)
      ).map(\.event)
    }
    #expect(update(session(.active, "Waiting for NHT"), after: 0) == [])
    #expect(update(session(.connect, "Waiting for NHT"), after: 5) == [])
    let unreachable = SessionFailure.notConnected(.unreachable)
    #expect(update(session(.active, "Waiting for NHT"), after: 10) == [.failed(unreachable)])
    #expect(update(session(.active, "Waiting for NHT"), after: 20) == [])
    #expect(tracker.peers.map(\.name) == ["a"])
    #expect(tracker.peers.first?.failingSince == start)

    let up = session(.established, since: 1_700_000_021, "Waiting for peer OPEN")
    #expect(update(up, after: 22) == [.established(nil)])
    #expect(update(up, after: 23) == [])
    #expect(tracker.peers.first?.stateChangedAt == start + .seconds(21))
    #expect(tracker.peers.first?.failingSince == nil)
    #expect(tracker.peers.first?.lastFailure == nil)
    // The session went down and came back between two polls.
    #expect(
      update(session(.established, since: 1_700_000_030), after: 31) == [.established(nil)])
    #expect(update(session(.idle, "BFD down received"), after: 32) == [.lost(.bfdDown)])
    #expect(update(session(.idle, "BFD down received"), after: 60) == [])
  }

  @Test func `A session that was already up at startup is not reported as newly established`()
    throws
  {
    var tracker = FRRSessionTracker()
    let reports = tracker.update(
      [session(.established, since: 1_699_999_000)], of: try configuredPeers([peer("a")]),
      now: start,
      timeSinceEpoch: startTimeSinceEpoch)
    #expect(reports.map(\.event) == [.synchronized])
    #expect(tracker.peers.first?.stateChangedAt == start - .seconds(1000))
  }

  /// bfdd starts only once the session is up. Without an event for the BFD change, the status written when the session
  /// came up would never be updated.
  @Test func `A BFD state change is reported while the session stays up`() throws {
    var tracker = FRRSessionTracker()
    let peers = try configuredPeers([peer("a")])
    func update(_ state: BGPSessionState.BGPStatus, isPathUp: Bool) -> [PeerReport.Event] {
      var session = session(state, since: state == .established ? 1_700_000_000 : nil)
      session.isPathUp = isPathUp
      return tracker.update([session], of: peers, now: start, timeSinceEpoch: startTimeSinceEpoch)
        .map(\.event)
    }
    _ = update(.established, isPathUp: false)
    #expect(update(.established, isPathUp: true) == [.synchronized])
    #expect(tracker.peers.first?.isPathUp == true)
    #expect(update(.established, isPathUp: true) == [])
    #expect(update(.established, isPathUp: false) == [.synchronized])
  }

  @Test func `The label-style neighbor address in frr-k8s objects is parsed`() {
    var status = BGPSessionState.Status()
    status.peer = "2001-0db8-0000-0000-0000-0000-0000-0002"
    status.bgpStatus = .established
    status.bfdStatus = .up
    let object = BGPSessionState(metadata: ObjectMeta(name: "a"), status: status)
    let state = FRRSessionState(object)
    #expect(state?.neighbor == "2001:db8::2")
    #expect(state?.isPathUp == true)
    #expect(FRRSessionState(BGPSessionState(metadata: ObjectMeta(name: "a"))) == nil)
  }
}
