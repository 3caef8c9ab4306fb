import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import OperatorPlanning

/// Tests that a plan changes nothing because of what its snapshot does not know.
@Suite struct UnreadableInputPlanTests {
  private let fixture = PlanFixture()
  private static let forbidden = KubernetesError(.forbidden)

  @Test(arguments: [
    ReadFailure.notListed(MetalLB.resource), .rejected(MetalLB.resource, forbidden),
  ])
  func `A MetalLB resource that cannot be read is not uninstalled`(failure: ReadFailure)
    async throws
  {
    try await fixture.install()
    var snapshot = try fixture.snapshot()
    snapshot.metalLB = .unknown(failure)
    try await fixture.reconcile(from: snapshot)
    #expect(fixture.writes.isEmpty)
    #expect(fixture.isAvailable)
  }

  @Test(arguments: [DaemonSet.resource, Deployment.resource])
  func `Workloads that cannot be listed are not taken over`(kind: ResourceKind) async throws {
    try await fixture.install()
    var snapshot = try fixture.snapshot()
    snapshot.availability[kind] = .rejected(Self.forbidden)
    for key in fixture.workloads where key.resource == kind {
      try snapshot.setObject(nil, for: key)
    }
    try await fixture.reconcile(from: snapshot)
    #expect(fixture.writes.isEmpty)
    #expect(fixture.active(.degraded)?.metalLBReason == .unreadableInput)
  }

  @Test func `An undecodable workload is reported with its field`() async throws {
    try await fixture.install()
    let key = try #require(fixture.workloads.first)
    try fixture.set(["spec", "selector"], of: key, to: "text")
    try await fixture.reconcile()
    #expect(fixture.writes.isEmpty)
    #expect(fixture.message(.degraded).contains("spec.selector"))
  }

  @Test func `Settings stay as they were rendered while their sources cannot be read`() async throws
  {
    fixture.platform = .openshift
    var tls = OperatorEnvironment.TLSOptions()
    tls.minVersion = "VersionTLS13"
    let owner = OwnerReference(apiVersion: "v1", kind: "Namespace", name: "owner", uid: "1")
    var known = try fixture.snapshot()
    known.hasFloatingIPHooks = true
    known.cluster.apiServerPorts = [443, 8443]
    known.cluster.clusterOwner = owner
    known.cluster.operatorDeployment = owner
    known.setClusterTLS(.present(tls))
    try await fixture.reconcile(from: known)

    fixture.restart()
    var unknown = try fixture.snapshot()
    unknown.hasFloatingIPHooks = nil
    unknown.cluster.isComplete = false
    unknown.cluster.areAPIServerPortsKnown = false
    unknown.setClusterTLS(.unknown(.rejected(TLSProfile.resource, Self.forbidden)))
    try await fixture.reconcile(from: unknown)
    #expect(fixture.writes.map(\.key) == [])
  }

  @Test func `FRRConfigurations stay while other speakers cannot be ruled out`() async throws {
    try fixture.addFRRConfigurations()
    fixture.metalLB = nil
    var snapshot = try fixture.snapshot()
    snapshot.hasScannedDaemonSets = false
    try await fixture.reconcile(from: snapshot)
    #expect(fixture.frrConfigurations.count == 3)
  }
}
