import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

@Suite struct ProbeBacklogTests {
  /// Returns a probe for the Service with the given name.
  private func makeProbe(_ kind: ServingProbePolicy.Probe.Kind, service name: String) throws
    -> ServingProbePolicy.Probe
  {
    let key = NamespacedName(namespace: "default", name: name)
    var info = ServiceInfo(key: key, addresses: [try #require(IPAddress("192.0.2.1"))])
    info.ports = .init(tcp: 80, healthCheck: 30_000)
    let pool = ConfiguredPool(
      name: "gold", source: ConfigurationObject(reference: ObjectReference()),
      ranges: [try #require(AddressRange("192.0.2.0/24"))],
      l2Advertisements: [])
    let snapshot = ServiceSnapshot(
      key, info, endpoints: UsableEndpoints(hasAny: true, nodes: []),
      configuration: ValidatedConfiguration(pools: [pool]))
    var probes = ServingProbePolicy()
    let due = probes.updateTarget(ServingProbePolicy.Target(snapshot, owner: "node2"), of: key)
    return try #require(due.first { $0.kind == kind })
  }

  @Test func `Urgent probes are sent first, and each probe is sent once`() throws {
    let (a, b, c) = (
      try makeProbe(.syn, service: "a"), try makeProbe(.syn, service: "b"),
      try makeProbe(.syn, service: "c")
    )
    var backlog = ProbeBacklog()
    for probe in [a, b, c, a] { backlog.add(probe, isUrgent: false) }
    backlog.add(c, isUrgent: true)
    backlog.add(c, isUrgent: false)
    let sent = (0..<4).map { _ in
      let probe = backlog.takeNext(.syn)
      if let probe { backlog.finish(probe) }
      return probe
    }
    #expect(sent == [c, a, b, nil])
  }

  @Test func `A health check does not wait for SYN probes`() throws {
    let healthCheck = try makeProbe(.healthCheck, service: "a")
    var backlog = ProbeBacklog()
    backlog.add(try makeProbe(.syn, service: "a"), isUrgent: true)
    backlog.add(healthCheck, isUrgent: false)
    let next = backlog.takeNext(.healthCheck)
    #expect(next == healthCheck)
  }

  @Test func `A probe that is added while it is in flight waits for its result`() throws {
    let probe = try makeProbe(.healthCheck, service: "a")
    var backlog = ProbeBacklog()
    backlog.add(probe, isUrgent: false)
    _ = backlog.takeNext(.healthCheck)
    backlog.add(probe, isUrgent: true)
    let whileInFlight = backlog.takeNext(.healthCheck)
    backlog.finish(probe)
    let afterward = backlog.takeNext(.healthCheck)
    #expect(whileInFlight == nil && afterward == probe)
  }
}
