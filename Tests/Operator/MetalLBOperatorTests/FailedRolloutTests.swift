import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import TestEnvironment
import Testing

@testable import MetalLBOperator
@testable import OperatorPlanning

/// Tests the status of rollouts that do not finish, with Kubernetes' own workload controllers.
///
/// `DiagnosisPlanTests` covers every case without a server. Unless `METALLB_TEST_ALL=1`, this suite runs only the cases
/// that depend most on those controllers.
@Suite(.serialized, .timeLimit(.minutes(9)), .needsExclusiveCluster) struct FailedRolloutTests {
  private static let quota = ResourceKind(
    version: "v1", kind: "ResourceQuota", plural: "resourcequotas")

  private static let variants =
    TestEnvironment.runsAllCases
    ? RenderingVariant.selected : [RenderingVariant(platform: .kubernetes, backend: .native)]
  private static let faults = TestEnvironment.runsAllCases ? RolloutFault.allCases : [.rejected]

  private func withInstallation(
    _ variant: RenderingVariant,
    _ body: (OperatorFixture, APIClient, SimulatedNodes) async throws -> Void
  ) async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      var fixture = fixture
      fixture.podDiagnosisInterval = .milliseconds(200)
      try await variant.prepare(fixture)
      let account = try await fixture.operatorClient()
      try await SimulatedNodes.run(fixture) { [fixture] nodes in
        try await fixture.createMetalLB { $0 = variant.spec }
        try await fixture.withOperator(as: account) { try await waitUntilAvailable(fixture) }
        try await body(fixture, account, nodes)
      }
    }
  }

  private func waitFor(
    _ description: String, _ fixture: OperatorFixture,
    _ condition: @escaping @Sendable (MetalLB) -> Bool
  ) async throws {
    try await fixture.cluster.eventually(MetalLB.self, "metallb", description, within: .seconds(90))
    {
      $0.map { $0.status?.observedGeneration == $0.metadata.generation && condition($0) } ?? false
    }
  }

  private func waitUntilAvailable(_ fixture: OperatorFixture) async throws {
    try await waitFor("it is available", fixture) { $0.condition(.available)?.status == .true }
  }

  private func setLogLevel(_ level: String, _ fixture: OperatorFixture) async throws {
    _ = try await fixture.client.patch(
      MetalLB.self, "metallb", namespace: fixture.namespace,
      .merge(["spec": ["logLevel": .string(level)]]))
  }

  private func inject(_ fault: RolloutFault, _ fixture: OperatorFixture, _ nodes: SimulatedNodes)
    async throws
  {
    guard fault == .rejected else {
      return try await nodes.setOutcome(fault == .unready ? .unready : .unschedulable)
    }
    let none: JSONValue = ["pods": "0"]
    _ = try await fixture.client.create(
      [
        "apiVersion": "v1", "kind": "ResourceQuota",
        "metadata": ["name": "full", "namespace": .string(fixture.namespace)],
        "spec": ["hard": none],
      ], Self.quota)
    _ = try await fixture.client.patch(
      Self.quota, "full", namespace: fixture.namespace,
      .merge(["status": ["hard": none, "used": none]]),
      subresource: "status")
    var pod = PodSpec()
    pod.containers = [Container(name: "main", image: TestImages.own)]
    try await pollUntil("the API server enforces the quota") {
      try await fixture.admissionError(pod, as: fixture.client) != nil
    }
  }

  @Test(arguments: variants)
  func `A replacement Pod that fails is reported with its cause, and then stalls the rollout`(
    variant: RenderingVariant
  ) async throws {
    try await withInstallation(variant) { fixture, account, nodes in
      let all = try variant.render(variant.spec, fixture).filter {
        $0.value[path: ["spec", "template"]] != nil
      }
      var impatient = fixture
      impatient.progressDeadline = .zero
      for (fault, level) in zip(Self.faults, ["debug", "warn", "error"]) {
        try await inject(fault, fixture, nodes)
        // A new image first starts the image pull Pods. A new log level replaces the Pods of all other workloads.
        for isImagePull in [true, false] {
          let workloads = all.filter { ($0.name.name == ComponentName.speakerImage) == isImagePull }
          let variables = isImagePull ? ["SPEAKER_IMAGE": "example.org/metallb:\(level)"] : [:]
          if !isImagePull { try await setLogLevel(level, fixture) }
          // The API server's rejection of a required Pod is final, so it stalls the rollout without a delay.
          let first: MetalLB.ConditionType =
            fault == .rejected && !isImagePull ? .progressing : .reconciling
          for (runner, type) in [(fixture, first), (impatient, .stalled)] {
            try await runner.withOperator(variables, as: account) {
              try await waitFor("\(type) explains \(fault) for \(workloads)", fixture) { metalLB in
                guard let condition = metalLB.condition(type), condition.status == .true else {
                  return false
                }
                let message = condition.message.replacing("making progress: ", with: "; ")
                return workloads.allSatisfy { fault.isExplained(by: message, for: ObjectKey($0)) }
              }
            }
          }
          let speaker = try await fixture.eventuallyExists(DaemonSet.self, ComponentName.speaker)
          #expect(speaker.spec?.template.spec.containers?.first?.image == TestImages.own)
        }
        guard fault != .rejected else { continue }
        try await nodes.setOutcome(.ready)
        try await fixture.withOperator(as: account) { try await waitUntilAvailable(fixture) }
      }
    }
  }

  @Test(arguments: variants, TestEnvironment.runsAllCases ? [true, false] : [false])
  func `A dead node is reported, and does not fail a rollout`(
    variant: RenderingVariant, isTainted: Bool
  ) async throws {
    try await withInstallation(variant) { fixture, account, nodes in
      let dead = SimulatedNodes.names[1]
      try await fixture.withOperator(as: account) {
        try await nodes.kill(dead, isTainted: isTainted)
        for level in ["info", "debug"] {
          try await setLogLevel(level, fixture)
          try await waitFor("only the node is reported at level \(level)", fixture) { metalLB in
            let degraded = metalLB.condition(.degraded)
            return RolloutHealth(metalLB) == .current
              && metalLB.condition(.available)?.status == .true
              && degraded?.metalLBReason == .nodesNotReady
              && degraded?.message.contains(dead) == true
          }
        }
        let pods = try await fixture.client.list(Pod.self, namespace: fixture.namespace).items
        for pod in pods where pod.spec?.nodeName != dead && pod.metadata.deletionTimestamp == nil {
          #expect(
            pod.spec?.containers?.first?.args?.contains("--log-level=debug") == true,
            "\(pod.metadata.name)")
        }

        // The dead node must not hide a failure on the other node.
        try await nodes.setOutcome(.unready)
        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["speakerConfig": ["annotations": ["changed": "true"]]]]))
        try await waitFor("the failure is reported", fixture) {
          $0.condition(.reconciling)?.message.contains(PodOutcome.unready.rawValue)
            == true
        }
      }
    }
  }

  @Test(arguments: ["pods", "daemonsets"])
  func `A policy against NET_ADMIN takes no speaker down, and its removal is noticed`(
    resource: String
  ) async throws {
    try await withInstallation(RenderingVariant(platform: .kubernetes, backend: .native)) {
      fixture, account, _ in
      func speakersHaveNetAdmin() async throws -> [Bool] {
        try await fixture.client.list(
          Pod.self, namespace: fixture.namespace,
          options: ListOptions(labelSelector: "component=speaker")
        ).items.map { $0.spec?.addedCapabilities.contains("NET_ADMIN") == true }
      }
      func waitForPlatform(reportsRejection: Bool) async throws {
        try await waitFor("it is available, and reports a rejection: \(reportsRejection)", fixture)
        {
          $0.condition(.platformSupported)?.message.contains("NET_ADMIN") == reportsRejection
            && $0.condition(.available)?.status == .true
            && $0.condition(.degraded)?.status == .false
        }
      }
      #expect(try await speakersHaveNetAdmin() == [true, true])
      let before = try await fixture.eventuallyExists(DaemonSet.self, "speaker")
      try await fixture.denyNetAdmin(in: resource, of: before)
      try await setLogLevel("debug", fixture)
      try await fixture.withOperator(as: account) {
        try await waitForPlatform(reportsRejection: true)
        #expect(try await speakersHaveNetAdmin() == [false, false])
        // The operator has applied no template other than the admitted one.
        let after = try await fixture.eventuallyExists(DaemonSet.self, "speaker")
        #expect(after.metadata.generation == before.metadata.generation.map { $0 + 1 })

        try await fixture.client.delete(NodeFailure.policyBinding, "no-net-admin")
        try await waitForPlatform(reportsRejection: false)
        #expect(try await speakersHaveNetAdmin() == [true, true])
      }
    }
  }
}
