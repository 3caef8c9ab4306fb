import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@Suite struct ServingProbePolicyTests {
  private static func target(
    _ name: String = "web", isLocal: Bool = true, tcp: UInt16? = 80, sourceRanges: [String] = []
  ) throws -> ServingProbePolicy.Target {
    var info = ServiceInfo.web
    info.key = NamespacedName(namespace: "default", name: name)
    info.hasLocalTrafficPolicy = isLocal
    info.ports = .init(tcp: tcp, healthCheck: isLocal ? 30_000 : nil)
    info.ports.sourceRanges = sourceRanges
    let pool = ConfiguredPool(
      name: "gold", source: .testObject, ranges: [try #require(AddressRange("192.168.1.0/24"))],
      l2Advertisements: [.everywhere])
    let snapshot = ServiceSnapshot(
      info.key, info, endpoints: UsableEndpoints(hasAny: true, nodes: ["node1", "node2"]),
      configuration: ValidatedConfiguration(pools: [pool]))
    return try #require(ServingProbePolicy.Target(snapshot, owner: "node1"))
  }

  /// A simulated node that probes one Service owned by `node1`, using a virtual clock.
  private struct Prober {
    var policy = ServingProbePolicy()
    var now = ContinuousClock.now
    var activeProbes: [ServingProbePolicy.Probe] = []

    mutating func setTarget(_ target: ServingProbePolicy.Target) {
      activeProbes = policy.updateTarget(target, of: target.service)
    }

    /// Runs rounds of probes. Returns the first round after which the owner is considered failed, or nil if there is
    /// none.
    @discardableResult
    mutating func run(_ rounds: Int, syn: ProbeResult, health: ProbeResult) -> Int? {
      for round in 1...rounds {
        for probe in activeProbes {
          _ = policy.record(probe.kind == .syn ? syn : health, of: probe, now: now)
        }
        if policy.failedOwners == ["node1"] { return round }
        now += .milliseconds(500)
      }
      return nil
    }
  }

  struct Row: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var absence: ServingSummary.SpeakerUnavailability? = .down
    var hasLocalTrafficPolicy = true
    var tcpPort: UInt16? = 80
    var synResult = ProbeResult.success
    var healthCheckResult = ProbeResult.success
    /// The round after which the owner is considered failed, or nil if that never happens.
    var expectedFailureRound: Int?
  }

  private static let rows = [
    Row(testDescription: "only the speaker is down"),
    Row(testDescription: "the Pods have stopped", synResult: .refused, expectedFailureRound: 2),
    Row(
      testDescription: "the Cluster policy", hasLocalTrafficPolicy: false, synResult: .refused,
      expectedFailureRound: 5),
    Row(testDescription: "kube-proxy restarts at the same time", healthCheckResult: .refused),
    Row(
      testDescription: "kube-proxy has stopped, UDP only", tcpPort: nil,
      healthCheckResult: .refused,
      expectedFailureRound: 2),
    Row(
      testDescription: "everything has stopped", synResult: .timedOut, healthCheckResult: .refused,
      expectedFailureRound: 1),
    Row(
      testDescription: "packets are lost", synResult: .timedOut, healthCheckResult: .timedOut,
      expectedFailureRound: 9),
    Row(testDescription: "this node has no link", synResult: .notSent, healthCheckResult: .notSent),
    Row(
      testDescription: "the node hangs", absence: .suspected, healthCheckResult: .stalled,
      expectedFailureRound: 1),
    Row(
      testDescription: "a partition", absence: .suspected, synResult: .timedOut,
      healthCheckResult: .timedOut),
    Row(
      testDescription: "a Pod crashes during a suspicion", absence: .suspected, synResult: .refused),
    Row(
      testDescription: "the speaker is healthy", absence: nil, synResult: .refused,
      healthCheckResult: .stalled),
  ]

  @Test(arguments: rows)
  func `Owner failure depends on the speaker's state and the probe results`(row: Row) throws {
    var prober = Prober()
    prober.setTarget(try Self.target(isLocal: row.hasLocalTrafficPolicy, tcp: row.tcpPort))
    prober.run(1, syn: .success, health: .success)
    _ = prober.policy.updateUnavailableSpeakers(row.absence.map { ["node1": $0] } ?? [:])
    #expect(
      prober.run(60, syn: row.synResult, health: row.healthCheckResult) == row.expectedFailureRound)
    _ = prober.policy.updateUnavailableSpeakers([:])
    #expect(prober.policy.failedOwners == [])
  }

  @Test(arguments: rows)
  func `Probes that already failed while the owner was healthy do not count`(row: Row) throws {
    var prober = Prober()
    prober.setTarget(try Self.target(isLocal: row.hasLocalTrafficPolicy, tcp: row.tcpPort))
    prober.run(1, syn: .success, health: .success)
    prober.run(2, syn: row.synResult, health: row.healthCheckResult)
    _ = prober.policy.updateUnavailableSpeakers(["node1": .down])
    #expect(prober.run(60, syn: row.synResult, health: row.healthCheckResult) == nil)
  }

  @Test func `An earlier success does not count after the source ranges have changed`() throws {
    var prober = Prober()
    prober.setTarget(try Self.target())
    prober.run(1, syn: .success, health: .success)
    prober.setTarget(try Self.target(sourceRanges: ["198.51.100.0/24"]))
    _ = prober.policy.updateUnavailableSpeakers(["node1": .down])
    #expect(prober.run(60, syn: .timedOut, health: .success) == nil)
  }

  @Test func `Only a sample of an owner's Services is probed, preferring the Local policy`()
    throws
  {
    var probes = ServingProbePolicy()
    for index in 0..<20 {
      let target = try Self.target("web\(index)", isLocal: index == 10)
      _ = probes.updateTarget(target, of: target.service)
    }
    func sample() -> Set<NamespacedName> {
      _ = probes.updateUnavailableSpeakers([:])
      return Set(probes.updateUnavailableSpeakers(["node1": .down]).map(\.target.service))
    }
    let local = NamespacedName(namespace: "default", name: "web10")
    let first = sample()
    #expect(first.count == ServingProbePolicy.sampleSize && first.contains(local))
    _ = probes.updateTarget(nil, of: local)
    let second = sample()
    #expect(second.count == ServingProbePolicy.sampleSize && !second.contains(local))
  }
}
