import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import Testing

@testable import OperatorPlanning

/// Tests the writes and conditions of installations and updates.
@Suite struct ReconcilePlanTests {
  private let fixture = PlanFixture()

  @Test func `A healthy installation needs no requests and no polling`() async throws {
    try await fixture.install()
    let plan = try await fixture.reconcile()
    #expect(fixture.writes.isEmpty && fixture.reads.isEmpty)
    #expect(plan.requeueDelay == nil && plan.skippedWrites.isEmpty)
    #expect(fixture.events == ["Available"])
  }

  @Test func `Another installation's controller stops before the new controller starts`()
    async throws
  {
    func maxSurge() -> JSONValue? {
      fixture[Deployment.resource, "controller"]?
        .value[path: ["spec", "strategy", "rollingUpdate", "maxSurge"]]
    }
    let labels = ["app": "metallb", "component": "controller"]
    let template = PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: PodSpec())
    try fixture.add(
      Deployment(
        metadata: ObjectMeta(name: "controller"),
        spec: .init(selector: LabelSelector(matchLabels: labels), template: template)))
    try await fixture.reconcile()
    #expect(maxSurge() == 0)
    // The strategy outlasts a restart of the operator, until the old Pod has been replaced.
    fixture.restart()
    try fixture.setStatus(of: "controller", ["updatedReplicas": 0])
    try await fixture.reconcile()
    #expect(maxSurge() == 0)
    try await fixture.reportReady()
    #expect(maxSurge() == nil)
  }

  @Test func `An object that only the cache lacks is not taken for another installation's`()
    async throws
  {
    // A takeover would be blocked by these changes, because they lose settings.
    try await fixture.update(["logLevel": "debug", "nodeSelector": ["rack": "a"]])
    try await fixture.install()
    try await fixture.update(["logLevel": "info", "nodeSelector": ["rack": "b"]])
    let installed = fixture.objects
    try await fixture.reconcile()
    let expected = fixture.objects.mapValues { $0.value["spec"] }
    for key in installed.keys {
      fixture.objects = installed
      var snapshot = try fixture.snapshot()
      try snapshot.setObject(nil, for: key)
      try await fixture.reconcile(from: snapshot)
      #expect(fixture.objects.mapValues { $0.value["spec"] } == expected, "\(key)")
    }
  }

  @Test(arguments: [false, true])
  func `The gossip Secret is created before the workloads, unless it exists`(exists: Bool)
    async throws
  {
    let secret = ObjectName.memberlistSecret
    if exists { try fixture.add(Secret(metadata: ObjectMeta(name: secret))) }
    try await fixture.reconcile()
    let keys = fixture.writes.map(\.key).filter {
      $0.name.name == secret || fixture.workloads.contains($0)
    }
    #expect(keys.map(\.name.name) == (exists ? [] : [secret]) + ["speaker", "controller"])
  }

  @Test(arguments: [
    (Deployment.resource, "metallb-controller", true), (Deployment.resource, "controller", false),
    (MetalLB.resource, "metallb", true),
  ])
  func `The gossip key outlives its previous owner`(
    resource: ResourceKind, name: String, isAdopted: Bool
  ) async throws {
    var metadata = ObjectMeta(name: ObjectName.memberlistSecret)
    metadata.ownerReferences = [
      OwnerReference(apiVersion: resource.apiVersion, kind: resource.kind, name: name, uid: "old")
    ]
    try fixture.add(Secret(metadata: metadata))
    try await fixture.install()
    let owners = fixture[Secret.resource, metadata.name]?.metadata.ownerReferences
    #expect(owners?.map(\.uid) == [isAdopted ? "metallb" : "old"])
  }

  @Test func `A change rolls out through Progressing to Available`() async throws {
    try await fixture.install()
    try await fixture.update(["logLevel": "debug"])
    #expect(fixture.message(.progressing).contains("observed"))
    #expect(!fixture.isAvailable)
    #expect(fixture.speakerPod?.containers?.first?.args?.contains("--log-level=debug") == true)
    try await fixture.reportReady()
    #expect(fixture.isAvailable)
  }

  @Test func `The status returns to Progressing when Pods fail`() async throws {
    try await fixture.install()
    try fixture.setStatus(of: "speaker", ["numberReady": 1])
    try await fixture.reconcile()
    #expect(fixture.message(.progressing).hasPrefix("DaemonSet speaker: 1/2"))
  }

  @Test func `MetalLB is not available without any speakers`() async throws {
    try await fixture.install(["nodeSelector": ["role": "edge"]])
    try fixture.setStatus(
      of: "speaker",
      [
        "desiredNumberScheduled": 0, "currentNumberScheduled": 0, "numberReady": 0,
        "updatedNumberScheduled": 0,
      ])
    try await fixture.reconcile()
    #expect(!fixture.isAvailable)
    #expect(fixture.active(.degraded)?.reason == "NoNodeSelected")
    #expect(fixture.message(.degraded).contains("spec.nodeSelector (role=edge)"))
    #expect(fixture.events.last == "NoNodeSelected")
  }

  @Test func `An invalid spec is reported, and running workloads are left unchanged`() async throws
  {
    try await fixture.reconcile()
    try await fixture.reportReady()
    try await fixture.update(["bgpBackend": "bird", "logLevel": "debug"])
    #expect(fixture.active(.degraded)?.reason == "InvalidSpec")
    #expect(fixture.message(.degraded).hasPrefix("spec.bgpBackend: "))
    #expect(fixture.message(.degraded).contains("\"bird\""))
    #expect(fixture.events.last == "InvalidSpec")
    #expect(fixture.writes.isEmpty)
    #expect(fixture.active(.available)?.observedGeneration == 2)
  }

  @Test func `Objects that are no longer rendered are deleted`() async throws {
    try await fixture.reconcile()
    #expect(fixture[NetworkPolicy.resource, "controller"] != nil)
    fixture.restart(["DISABLE_NETWORK_POLICIES": "true"])
    try await fixture.reconcile()
    #expect(fixture[NetworkPolicy.resource, "controller"] == nil)
  }

  @Test func `A missing Prometheus Operator is reported in the status`() async throws {
    fixture.unservedKinds = Set(Monitors.kinds)
    fixture.restart(["DEPLOY_SERVICEMONITORS": "true"])
    try await fixture.install()
    #expect(fixture.active(.degraded)?.reason == "MonitorsUnavailable")
    #expect(fixture.message(.degraded).contains("ServiceMonitor"))
  }

  @Test func `The OpenShift manifest's monitors are created only if their CRD exists`() async throws
  {
    let installation = OperatorManifest(
      platform: .openshift, image: try ImageReference(TestImages.own))
    fixture.restart(installation.operatorVariables.filter { $0.key.hasPrefix("DEPLOY_") })
    // MicroShift has no Prometheus Operator.
    fixture.unservedKinds = Set(Monitors.kinds)
    try await fixture.install()
    #expect(fixture.active(.degraded) == nil)
    fixture.unservedKinds.remove(Monitors.serviceMonitor)
    try await fixture.reconcile()
    #expect(fixture[Monitors.serviceMonitor, "speaker-monitor"] != nil)
  }

  @Test func `TLS settings that would prevent the webhook server from starting are omitted`()
    async throws
  {
    fixture.metalLB = nil
    fixture.restart([
      "TLS_CIPHER_SUITES": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_CURVE_PREFERENCES": "29",
    ])
    try await fixture.reconcile()
    let expected: JSONValue = [
      "TLS_CIPHER_SUITES": "", "TLS_CURVE_PREFERENCES": "29", "TLS_MIN_VERSION": "",
    ]
    #expect(fixture[ConfigMap.resource, "metallb-tls-config"]?.value["data"] == expected)
  }

  @Test(arguments: ["", metalLBGroup])
  func `Another application's RoleBinding for the account controller is kept`(group: String)
    async throws
  {
    let metadata = ObjectMeta(name: "controller")
    let subject = Subject(
      kind: "ServiceAccount", name: "controller", namespace: PlanFixture.namespace)
    try fixture.add(
      Role(
        metadata: metadata,
        rules: [PolicyRule(apiGroups: [group], resources: ["*"], verbs: ["get"])]))
    try fixture.add(
      RoleBinding(
        metadata: metadata, roleRef: RoleReference(kind: "Role", name: "controller"),
        subjects: [subject]))
    let binding = fixture[RoleBinding.resource, "controller"]
    try await fixture.install()
    #expect(fixture[RoleBinding.resource, "controller"] == (group == metalLBGroup ? nil : binding))
  }

  @Test func `MetalLB becomes available after a rollback leaves a later version's policy behind`()
    async throws
  {
    let key = ObjectKey(NodeFailure.policyBinding, "later")
    fixture.objects[key] = try LiveObject([
      "metadata": ["name": "later", "labels": [Inventory.label: .string(PlanFixture.namespace)]]
    ])
    fixture.writeError = { $0.key == key ? KubernetesError(.forbidden) : nil }
    try await fixture.install()
    #expect(try await fixture.reconcile().skippedWrites[key] != nil)
  }

  @Test func `The operator polls until the workloads are rolled out`() async throws {
    #expect(try await fixture.reconcile().requeueDelay != nil)
    try await fixture.reportReady()
    #expect(try await fixture.reconcile().requeueDelay == nil)
  }
}
