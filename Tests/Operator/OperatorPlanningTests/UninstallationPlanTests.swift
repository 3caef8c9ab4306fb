import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import Testing

@testable import OperatorPlanning

/// Tests the writes when there is no MetalLB resource.
@Suite struct UninstallationPlanTests {
  private let fixture = PlanFixture()

  /// Installs MetalLB with as many kinds of objects as possible.
  private func installEverything() async throws {
    (fixture.platform, fixture.nodeCount) = (.openshift, 3)
    fixture.metalLB?.spec = .init()
    fixture.metalLB?.spec?.extensions = .init(failover: .init(failedNodePods: .markNotReady))
    try fixture.addFRRConfigurations()
    try await fixture.install(["bgpBackend": "frr-k8s"])
  }

  private func expectUninstalled() throws {
    #expect(try fixture.snapshot().objects.keys.map(\.name.name) == ["metallb-tls-config"])
    #expect(fixture.frrConfigurations == ["metallb-mine"])
  }

  @Test func `Uninstalling deletes the workloads, the frr-k8s webhook and the permissions`()
    async throws
  {
    try await installEverything()
    #expect(fixture[FRRK8sWebhook.resource, ObjectName.frrK8sWebhookConfiguration] != nil)
    for kind in [ClusterRoleBinding.resource, NodeFailure.policyBinding, NodeFailure.policy] {
      #expect(fixture[kind, "metallb-node-failure"] != nil)
    }
    fixture.metalLB = nil
    try await fixture.reconcile()
    #expect(
      fixture.writes.prefix(2).map(\.key.resource) == [
        FRRK8sWebhook.resource, ClusterRoleBinding.resource,
      ])
    try expectUninstalled()
  }

  @Test func `Orphaned objects stay, in whichever order the informers observe the deletion`()
    async throws
  {
    try await installEverything()
    let owned = try fixture.snapshot()
    var deleting = fixture.metalLB
    deleting?.metadata.deletionTimestamp = Timestamp(seconds: 1000)
    deleting?.metadata.finalizers = ["orphan"]
    fixture.metalLB = deleting
    try await fixture.reconcile()
    #expect(fixture.writes.isEmpty)

    for key in fixture.objects.keys {
      try fixture.set(["metadata", "ownerReferences"], of: key, to: nil)
    }
    fixture.metalLB = nil
    fixture.restart()
    for var snapshot in [owned, try fixture.snapshot()] {
      for cached in [owned.metalLB.ifPresent, deleting, nil] {
        snapshot.metalLB = cached.map(Presence.present) ?? .absent
        try await fixture.reconcile(from: snapshot)
        #expect(fixture.writes.isEmpty)
      }
    }

    for key in fixture.workloads where ["controller", "speaker"].contains(key.name.name) {
      fixture.objects[key] = nil
    }
    try await fixture.reconcile()
    try expectUninstalled()
  }

  @Test func `Obsolete objects from an earlier operator run are deleted at startup`() async throws {
    try fixture.add(
      ConfigMap(
        metadata: ObjectMeta(
          name: "metallb-excludel2", labels: [Inventory.label: PlanFixture.namespace])))
    try fixture.add(ConfigMap(metadata: ObjectMeta(name: "somebody-elses")))
    fixture.metalLB = nil
    try await fixture.reconcile()
    #expect(fixture[ConfigMap.resource, "metallb-excludel2"] == nil)
    #expect(fixture[ConfigMap.resource, "somebody-elses"] != nil)
  }

  @Test(arguments: [true, false])
  func `Uninstalling deletes the speakers' FRRConfigurations`(isWatched: Bool) async throws {
    fixture.restart(TestImages.upstreamVariables)
    try await fixture.update([
      "bgpBackend": "frr-k8s-external", "frrk8sConfig": ["namespace": "external"],
    ])
    try fixture.addFRRConfigurations(in: "external")
    fixture.metalLB = nil
    if !isWatched {
      // After garbage collection, only the environment specifies the namespace.
      for key in fixture.workloads { fixture.objects[key] = nil }
      fixture.restart(["FRRK8S_EXTERNAL_NAMESPACE": "external"])
    }
    try await fixture.reconcile()
    try expectUninstalled()
  }

  @Test func `FRRConfigurations of another installation's speakers are not deleted`() async throws {
    try fixture.addUnmanagedSpeakers(bgpType: "frr-k8s")
    try fixture.addFRRConfigurations()
    fixture.metalLB = nil
    try await fixture.reconcile()
    #expect(fixture.frrConfigurations.count == 3)
  }
}
