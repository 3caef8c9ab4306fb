import KubernetesAPI
import NetworkAddresses
import Testing

@testable import Announcement

/// Tests the probing of node `b` with one Service.
@Suite struct NodeProberTests {
  private var prober = NodeProber()
  private var now = ContinuousClock.now

  init() throws {
    let path = Probe.Path(
      interface: "eth0", subnet: try #require(CIDRBlock("192.168.1.0/24")),
      nodeAddress: try #require(IPAddress("192.168.1.2")))
    let probe = Probe(
      kind: .connection, node: "b", service: ServiceInfo.web.key,
      address: ServiceInfo.web.addresses[0], port: 80, path: path)
    setSituation(.healthy)
    prober.setProbes([probe], of: "b", now: now)
  }

  private mutating func setSituation(_ situation: NodeProber.Situation) {
    prober.setRole(.init(situation: situation, position: 0), of: "b", now: now)
  }

  /// Answers the next probes, and returns whether the node is then failing.
  @discardableResult
  private mutating func answer(
    _ result: ProbeResult, times: Int = 1, control: ProbeResult = .success
  ) -> Bool {
    for _ in 0..<times {
      now = max(now, prober.nextDeadline ?? now)
      for probe in prober.takeDueProbes(now: now) {
        if result == .timedOut { now += ProbeResult.connectTimeout }
        guard let next = prober.record(result, of: probe, now: now) else { continue }
        _ = prober.record(control, of: next, now: now)
      }
    }
    return prober.failingNodes == ["b"]
  }

  @Test
  mutating func `A healthy node fails after eight timeouts and recovers after three successes`() {
    answer(.success)
    let states = [
      answer(.timedOut, times: 7), answer(.timedOut), answer(.timedOut, times: 5),
      answer(.success, times: 2), answer(.success),
    ]
    #expect(states == [false, true, true, true, false])
  }

  @Test mutating func `A probe that has never succeeded is reported without blaming the node`() {
    answer(.timedOut, times: 2)
    #expect(prober.failingProbes.isEmpty)
    answer(.timedOut)
    #expect(prober.failingProbes.count == 1 && prober.failingNodes.isEmpty)
    answer(.success)
    #expect(prober.failingProbes.isEmpty)
  }

  @Test mutating func `Timeouts do not count while this node may be cut off`() {
    answer(.success)
    prober.setRole(.init(situation: .suspected, position: nil), of: "c", now: now)
    let whileSuspected = answer(.timedOut, times: 20)
    prober.setRole(nil, of: "c", now: now)
    let states = [whileSuspected, answer(.timedOut, times: 7), answer(.timedOut)]
    #expect(states == [false, false, true])
  }

  @Test(arguments: [ProbeResult.timedOut, .refused, .notSent, .answeredByOwner])
  mutating func `A Service that also fails from this node moves no address`(result: ProbeResult) {
    answer(.success)
    let isFailing = answer(result, times: 30, control: result)
    #expect(!isFailing)
  }

  @Test(
    arguments: [.healthy, .starting, .networkUnavailable, .speakerDown, .suspected, .missing]
      as [NodeProber.Situation], [ProbeResult.timedOut, .refused, .unreachable])
  mutating func `A probe that has never succeeded is no evidence`(
    situation: NodeProber.Situation, result: ProbeResult
  ) {
    setSituation(situation)
    let isFailing = answer(result, times: 30)
    #expect(!isFailing)
  }

  @Test(
    arguments: [
      (.networkUnavailable, .timedOut, 1), (.networkUnavailable, .refused, 2),
      (.speakerDown, .refused, 5), (.speakerDown, .timedOut, 9),
    ] as [(NodeProber.Situation, ProbeResult, Int)])
  mutating func `The situation determines how much evidence is needed`(
    situation: NodeProber.Situation, result: ProbeResult, count: Int
  ) {
    answer(.success)
    setSituation(situation)
    let states = [answer(result, times: count - 1), answer(result)]
    #expect(states == [false, true])
  }

  @Test(arguments: [ProbeResult.timedOut, .refused, .answeredByOwner])
  mutating func `A node that has returned is failing until its probes succeed`(
    failure: ProbeResult
  ) {
    answer(.success)
    setSituation(.missing)
    setSituation(.starting)
    let states = [answer(failure), answer(.success), answer(failure)]
    #expect(states == [true, false, false])
  }
}
