import KubernetesAPI
import NetworkAddresses
import Testing

@testable import Announcement

/// Tests the probing of node `b` with one Service, and a control through node `c`.
@Suite struct NodeProberTests {
  private var prober = NodeProber()
  private var reason = NodeProber.Reason.returned
  private var now = ContinuousClock.now

  private mutating func begin(_ reason: NodeProber.Reason, canProbe: Bool = true) throws {
    self.reason = reason
    let check = NodeProber.Check(node: "b", reason: reason, kind: .connection, traffic: .all)
    let path = Probe.Path(
      interface: "eth0", subnet: try #require(CIDRBlock("192.168.1.0/24")),
      nodeAddress: try #require(IPAddress("192.168.1.2")), macAddress: .zero)
    let probes = ["b", "c"].map {
      Probe(
        check: check, node: $0, service: ServiceInfo.web.key, address: ServiceInfo.web.addresses[0],
        port: 80, path: path)
    }
    let samples = canProbe ? [NodeProber.Sample(probe: probes[0], control: probes[1])] : []
    prober.setChecks([check: samples], of: "b", start: now)
  }

  private var isServing: Bool { prober.verdicts(on: "b", reason) == [.all: true] }

  /// Answers the next probes, and returns whether traffic may then use the node.
  @discardableResult
  private mutating func answer(
    _ result: ProbeResult, times: Int = 1, control: ProbeResult = .success
  ) -> Bool {
    for _ in 0..<times {
      now = max(now, prober.nextDeadline ?? now)
      for probe in prober.takeDueProbes(now: now) {
        if result.isTimeout { now += ProbeResult.connectTimeout }
        guard let next = prober.record(result, of: probe, now: now) else { continue }
        _ = prober.record(control, of: next, now: now)
      }
    }
    return isServing
  }

  @Test(
    arguments: [
      (.networkUnavailable, .timedOut, 1), (.networkUnavailable, .refused, 1),
      (.speakerAway, .refused, 4), (.speakerAway, .timedOut, 7), (.gossipLost, .unreachable, 7),
    ] as [(NodeProber.Reason, ProbeResult, Int)])
  mutating func `The reason determines how much evidence is needed, and the decision is final`(
    reason: NodeProber.Reason, result: ProbeResult, count: Int
  ) throws {
    try begin(reason)
    let states = [answer(.success), answer(result, times: count - 1), answer(result)]
    #expect(states == [true, true, false])
    #expect(prober.nextDeadline == nil)
  }

  @Test(arguments: [NodeProber.Reason.returned, .speakerAway], [ProbeResult.timedOut, .refused])
  mutating func `Probes stop without blaming the node if their controls fail too`(
    reason: NodeProber.Reason, result: ProbeResult
  ) throws {
    try begin(reason)
    answer(result, times: 3, control: result)
    #expect(isServing && prober.nextDeadline == nil)
  }

  @Test(arguments: [ProbeResult.timedOut, .refused, .answeredByOwner, .notSent])
  mutating func `A node that has returned is probed until its first success`(failure: ProbeResult)
    throws
  {
    try begin(.returned)
    let states = [isServing, answer(failure, times: 10), answer(.success)]
    #expect(states == [false, false, true])
    #expect(prober.nextDeadline == nil)
  }

  @Test(arguments: [NodeProber.Reason.speakerAway, .networkUnavailable])
  mutating func `Probes back off while they succeed`(reason: NodeProber.Reason) throws {
    try begin(reason)
    let start = now
    answer(.success, times: 5)
    #expect(now - start == .milliseconds(9250))
  }

  @Test(
    arguments: [
      (.returned, true), (.speakerAway, true), (.networkUnavailable, false), (.gossipLost, false),
    ] as [(NodeProber.Reason, Bool)])
  mutating func `Only a restart postpones the move of traffic that cannot be probed`(
    reason: NodeProber.Reason, expected: Bool
  ) throws {
    try begin(reason, canProbe: false)
    #expect(isServing == expected && prober.nextDeadline == nil)
  }
}
