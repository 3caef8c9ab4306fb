import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import Testing

@testable import OperatorPlanning

/// Tests the conditions of rollouts that do not finish.
@Suite struct DiagnosisPlanTests {
  private let fixture = PlanFixture()

  private func install(_ variant: RenderingVariant) async throws {
    fixture.platform = variant.platform
    fixture.metalLB?.spec = variant.spec
    try await fixture.install()
  }

  /// Reconciles now, and again when a diagnosis is due.
  private func diagnose() async throws {
    try await fixture.reconcile(after: #require(fixture.reconcile().requeueDelay) * 2)
  }

  private static func podStatus(_ outcome: PodOutcome) -> JSONValue {
    let condition: JSONValue = [
      "type": outcome == .unschedulable ? "PodScheduled" : "Ready",
      "status": outcome == .ready ? "True" : "False", "message": .string(outcome.rawValue),
    ]
    return ["conditions": [condition]]
  }

  /// Reports the state of a workload whose first replacement Pod fails.
  private func inject(_ fault: RolloutFault, into workload: ObjectKey) throws {
    let name = workload.name.name
    let isDaemonSet = workload.resource == DaemonSet.resource
    guard fault == .rejected else {
      try fixture.setPods(
        of: name, on: ["a"], status: Self.podStatus(fault == .unready ? .unready : .unschedulable))
      return try fixture.setStatus(
        of: name, isDaemonSet ? ["numberReady": 1, "updatedNumberScheduled": 1] : ["replicas": 2])
    }
    if isDaemonSet {
      fixture.podRejection = { _ in "exceeded quota: pods" }
      try fixture.setStatus(
        of: name, ["currentNumberScheduled": 1, "numberReady": 1, "updatedNumberScheduled": 0])
    } else {
      let failure: JSONValue = [
        "type": "ReplicaFailure", "status": "True", "message": "exceeded quota: pods",
      ]
      try fixture.setStatus(of: name, ["updatedReplicas": 0, "conditions": [failure]])
    }
  }

  @Test(arguments: RenderingVariant.selected, RolloutFault.allCases)
  func `A replacement Pod that fails is reported with its cause, and then stalls the rollout`(
    variant: RenderingVariant, fault: RolloutFault
  ) async throws {
    try await install(variant)
    // A new image first starts the image pull Pods. A new log level replaces the Pods of all other workloads.
    for isImagePull in [true, false] {
      fixture.restart(isImagePull ? ["SPEAKER_IMAGE": PlanFixture.newImage] : [:])
      try await fixture.update(isImagePull ? [:] : ["logLevel": "debug"])
      let workloads = fixture.workloads.filter { ($0.name.name == "speaker-image") == isImagePull }
      try #require(!workloads.isEmpty)
      func expectExplanation(in type: MetalLB.ConditionType) {
        let message = fixture.message(type).replacing("making progress: ", with: "; ")
        for workload in workloads {
          #expect(fault.isExplained(by: message, for: workload), "\(workload): \(message)")
        }
      }
      for workload in workloads { try inject(fault, into: workload) }
      try await diagnose()
      // The API server's rejection of a required Pod is final, so it stalls the rollout without a delay.
      expectExplanation(in: fault == .rejected && !isImagePull ? .progressing : .reconciling)
      try await fixture.reconcile(after: .seconds(600))
      expectExplanation(in: .stalled)
      #expect(fixture.speakerPod?.containers?.first?.image == TestImages.own)
    }
    try await fixture.reportReady()
    #expect(fixture.isAvailable)
  }

  @Test func `A paused rollout names the object that the unready speaker rejects`() async throws {
    try await fixture.install()
    fixture.configurationStates = try ["a", "b"].map { node in
      let problems: JSONValue = [
        ["severity": "Error", "message": .string("BGPPeer of-\(node): no Secret")],
        ["severity": "Warning", "message": "IPAddressPool unused: not advertised"],
      ]
      let state: JSONValue = [
        "metadata": ["name": .string("speaker-\(node)")], "status": ["problems": problems],
      ]
      return try state.decode(ConfigurationState.self)
    }
    try await fixture.reconcile()
    #expect(fixture.isAvailable)
    try await fixture.update(["logLevel": "debug"])
    try inject(
      .unready, into: ObjectKey(DaemonSet.resource, "speaker", namespace: PlanFixture.namespace))
    try await diagnose()
    let message = fixture.message(.progressing)
    #expect(message.contains("BGPPeer of-a") && !message.contains(/of-b|unused/), "\(message)")
    try await fixture.reconcile(after: .seconds(600))
    #expect(fixture.message(.stalled).contains("BGPPeer of-a"))
  }

  @Test func `A Pod on a dead node does not keep the other nodes from being updated`() async throws
  {
    try await fixture.install()
    fixture.unreadyNodes = ["dead"]
    try fixture.setPods(of: "speaker", on: ["a", "dead"], status: [:])
    try fixture.setStatus(of: "speaker", ["updatedNumberScheduled": 0, "numberReady": 1])
    try await diagnose()
    try await fixture.reconcile()
    let strategy = fixture[DaemonSet.resource, "speaker"]?.value[path: ["spec", "updateStrategy"]]
    #expect(strategy?[path: ["rollingUpdate", "maxUnavailable"]] == 2)
  }

  @Test(arguments: ["speaker", "controller"])
  func `Only a DaemonSet counts as rolled out with a Pod on a dead node`(name: String) async throws
  {
    try await fixture.install()
    try fixture.setPods(of: name, on: ["a"], status: Self.podStatus(.ready))
    try fixture.setPods(of: name, on: ["dead"], status: [:])
    let workload = try #require(try fixture.snapshot().workload(name))
    let assessment = PodAssessment(
      workload, pods: fixture.pods, unreadyNodes: ["dead"], now: Timestamp(seconds: 1000))
    #expect(assessment.isRolledOutOnReadyNodes == (name == "speaker"))
  }

  @Test(arguments: RenderingVariant.selected, [true, false])
  func `A dead node is reported, and does not fail a rollout`(
    variant: RenderingVariant, isTainted: Bool
  ) async throws {
    try await install(variant)
    fixture.unreadyNodes = ["dead"]
    func reportWorkingNode(_ outcome: PodOutcome) async throws {
      let scheduled: JSONValue = isTainted ? 1 : 2
      for key in fixture.workloads {
        let name = key.name.name
        try fixture.setStatus(of: name)
        guard key.resource == DaemonSet.resource else { continue }
        try fixture.setPods(of: name, on: ["a"], status: Self.podStatus(outcome))
        try fixture.setPods(of: name, on: ["dead"], status: [:])
        try fixture.setStatus(
          of: name,
          [
            "desiredNumberScheduled": scheduled, "currentNumberScheduled": scheduled,
            "updatedNumberScheduled": 1, "numberReady": outcome == .ready ? 1 : 0,
            "numberMisscheduled": isTainted ? 1 : 0,
          ])
      }
      try await diagnose()
    }
    for level in ["info", "debug"] {
      try await fixture.update(["logLevel": .string(level)])
      try await reportWorkingNode(.ready)
      #expect(fixture.metalLB.map(RolloutHealth.init) == .current)
      #expect(fixture.isAvailable)
      #expect(fixture.active(.degraded)?.metalLBReason == .nodesNotReady)
      #expect(fixture.message(.degraded).contains("dead"))
    }
    for pod in fixture.pods {
      #expect(pod.spec?.containers?.first?.args?.contains("--log-level=debug") == true)
    }
    // The dead node must not hide a failure on the other node.
    try await fixture.update(["speakerConfig": ["annotations": ["changed": "true"]]])
    try await reportWorkingNode(.unready)
    #expect(fixture.message(.reconciling).contains(PodOutcome.unready.rawValue))
  }

  /// The state of a Pod that belongs to an earlier revision of its workload.
  enum Leftover: CaseIterable {
    case evicted, nodeShutdown, completed, evictedFromDeadNode, terminating, crashing

    var status: JSONValue {
      switch self {
      case .evicted, .evictedFromDeadNode:
        ["phase": "Failed", "reason": "Evicted", "message": "The node was low on memory."]
      case .nodeShutdown:
        ["phase": "Failed", "reason": "Terminated", "message": "The node is shutting down."]
      case .completed: ["phase": "Succeeded"]
      case .terminating: ["phase": "Running"]
      case .crashing: ["phase": "Running", "message": "The previous revision crashes."]
      }
    }
  }

  /// Adds a Pod whose name sorts before the names of the workload's other Pods, and which is older than those Pods.
  private func addPod(_ leftover: Leftover, of name: String) throws {
    for index in fixture.pods.indices {
      fixture.pods[index].metadata.creationTimestamp = Timestamp(seconds: 500)
    }
    try fixture.setPods(of: name, on: ["0"], status: leftover.status)
    var pod = fixture.pods.removeLast()
    pod.metadata.creationTimestamp = Timestamp(seconds: 100)
    pod.metadata.deletionTimestamp = leftover == .terminating ? Timestamp(seconds: 200) : nil
    pod.metadata.labels["pod-template-hash"] = "old"
    pod.metadata.labels["controller-revision-hash"] = "old"
    pod.metadata.labels["pod-template-generation"] = "0"
    fixture.pods.append(pod)
  }

  @Test(arguments: Leftover.allCases, ["controller", "speaker"])
  func `A Pod of an earlier revision does not hide why a rollout stalls`(
    leftover: Leftover, name: String
  ) async throws {
    try await fixture.install()
    try inject(.unschedulable, into: #require(fixture.workloads.first { $0.name.name == name }))
    try addPod(leftover, of: name)
    if leftover == .evictedFromDeadNode { fixture.unreadyNodes = ["0"] }
    try await diagnose()
    let message = fixture.message(.reconciling)
    #expect(message.contains("Pod \(name)-a cannot be scheduled"))
    #expect(!message.contains("Pod \(name)-0"))
    // Only a DaemonSet needs a Pod on the dead node.
    let needsDeadNode = leftover == .evictedFromDeadNode && name == "speaker"
    #expect(message.contains("node 0") == needsDeadNode)
  }

  @Test(arguments: [Leftover.evicted, .terminating, .crashing], ["controller", "speaker"])
  func `A Pod that has no replacement explains a stalled rollout`(leftover: Leftover, name: String)
    async throws
  {
    try await fixture.install()
    try inject(.unready, into: #require(fixture.workloads.first { $0.name.name == name }))
    fixture.pods = []
    try addPod(leftover, of: name)
    try await diagnose()
    #expect(fixture.message(.reconciling).contains("Pod \(name)-0"))
  }

  @Test func `A rollout without progress is reported until it finishes`() async throws {
    try await fixture.reconcile()
    try await fixture.reconcile(after: .seconds(599))
    #expect(fixture.active(.degraded) == nil)
    try await fixture.reconcile(after: .seconds(1))
    #expect(fixture.active(.degraded)?.reason == "ProgressDeadlineExceeded")
    try await fixture.reportReady()
    #expect(fixture.active(.degraded) == nil)
  }

  @Test func `A Deployment's ReplicaFailure message appears in the MetalLB status`() async throws {
    try await fixture.reconcile()
    try inject(.rejected, into: ObjectKey(Deployment.resource, "controller"))
    try await diagnose()
    #expect(fixture.active(.degraded)?.reason == "PodsRejected")
    #expect(fixture.message(.degraded).contains("exceeded quota: pods"))
  }

  @Test func `Pods that have only just gone missing are not reported as rejected`() async throws {
    try await fixture.install()
    try inject(.rejected, into: ObjectKey(DaemonSet.resource, "speaker"))
    try await fixture.reconcile()
    #expect(!fixture.isAvailable)
    #expect(fixture.active(.stalled) == nil)
  }

  @Test func `The scheduler's reason for a pending Pod is shown`() async throws {
    try await fixture.reconcile()
    try inject(.unschedulable, into: ObjectKey(DaemonSet.resource, "speaker"))
    try await diagnose()
    #expect(fixture.message(.progressing).contains(PodOutcome.unschedulable.rawValue))
  }
}
