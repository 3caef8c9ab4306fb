import Announcement
import ClusterConfiguration
import KubernetesAPI
import Testing

@Suite struct SpeakerShutdownReasonTests {
  struct Row: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var node: NodeState?
    var isReplaced = false
    var isPodDeleted = true
    var isDaemonSetDeleted = false
    var fitsNode = true
    var expected: SpeakerShutdownReason
  }

  @Test(arguments: [
    Row(testDescription: "in service", node: NodeState(), expected: .restart),
    Row(
      testDescription: "cordoned", node: NodeState(drainTriggers: [.cordoned]), expected: .nodeDrain
    ),
    Row(
      testDescription: "under maintenance",
      node: NodeState(drainTriggers: [.maintenanceInProgress]),
      expected: .nodeDrain),
    Row(
      testDescription: "cordoned, and the speaker is updated",
      node: NodeState(drainTriggers: [.cordoned]), isReplaced: true, expected: .restart),
    Row(
      testDescription: "shutting down", node: .shuttingDown, isReplaced: true,
      expected: .nodeShutdown),
    Row(testDescription: "unknown", node: nil, expected: .restart),
    Row(
      testDescription: "the Pod is not deleted", node: NodeState(), isPodDeleted: false,
      expected: .containerStop),
    Row(
      testDescription: "uninstalled", node: NodeState(), isDaemonSetDeleted: true,
      expected: .uninstall),
    Row(testDescription: "no longer fits", node: NodeState(), fitsNode: false, expected: .eviction),
    Row(
      testDescription: "an update excludes the cordoned node",
      node: NodeState(drainTriggers: [.cordoned]), isReplaced: true, fitsNode: false,
      expected: .eviction),
    Row(
      testDescription: "no longer fits, but the Pod stays", node: NodeState(), isPodDeleted: false,
      fitsNode: false, expected: .containerStop),
  ])
  func `A stopped speaker is expected to return unless its node is leaving`(row: Row) {
    var workload = SpeakerWorkload(
      isPodDeleted: row.isPodDeleted, isPodOutdated: row.isReplaced,
      isDaemonSetDeleted: row.isDaemonSetDeleted)
    workload.fitsNode = row.fitsNode
    #expect(SpeakerShutdownReason(node: row.node, workload: workload) == row.expected)
  }

  /// A test case that describes a stopping speaker Pod and its DaemonSet, which is at template generation 3.
  struct RolloutCase: Sendable, CustomTestStringConvertible {
    var testDescription: String
    /// The template generation and revision hash of the stopping Pod.
    var pod: (template: String, hash: String) = ("3", "c")
    var otherPods: [(template: String, hash: String)] = []
    var isRolloutComplete = false
    var hasTemplateGeneration = true
    var isPodDeleted = true
    var expected: Bool
  }

  @Test(arguments: [
    RolloutCase(testDescription: "current revision", expected: false),
    RolloutCase(testDescription: "first Pod of an update", pod: ("2", "b"), expected: true),
    RolloutCase(
      testDescription: "a later Pod of an update", pod: ("2", "b"), otherPods: [("3", "c")],
      expected: true),
    RolloutCase(
      testDescription: "kept by a rollback", pod: ("1", "a"), otherPods: [("3", "a"), ("2", "b")],
      expected: false),
    RolloutCase(
      testDescription: "kept by a rollback that replaced no Pods", pod: ("1", "a"),
      isRolloutComplete: true,
      expected: false),
    RolloutCase(
      testDescription: "no template generation", hasTemplateGeneration: false,
      expected: true),
    RolloutCase(
      testDescription: "no template generation, Pod not deleted", hasTemplateGeneration: false,
      isPodDeleted: false, expected: false),
  ])
  func `An update replaces Pods of older revisions`(update: RolloutCase) {
    func pod(_ version: (template: String, hash: String)) -> Pod {
      Pod(
        metadata: ObjectMeta(
          name: version.hash,
          labels: [
            "controller-revision-hash": version.hash, "pod-template-generation": version.template,
          ]))
    }
    var own = pod(update.pod)
    if update.isPodDeleted { own.metadata.deletionTimestamp = Timestamp(microseconds: 1) }
    var daemonSet = DaemonSet(
      metadata: ObjectMeta(
        name: "speaker", annotations: ["deprecated.daemonset.template.generation": "3"]))
    daemonSet.metadata.generation = 7
    var status = DaemonSet.Status(
      currentNumberScheduled: 3, numberMisscheduled: 0, desiredNumberScheduled: 3, numberReady: 3)
    status.observedGeneration = 7
    status.updatedNumberScheduled = update.isRolloutComplete ? 3 : 2
    daemonSet.status = status
    if !update.hasTemplateGeneration { daemonSet.metadata.annotations = [:] }
    #expect(
      own.isBeingReplaced(
        by: daemonSet, among: update.otherPods.map(pod))
        == update.expected)
  }
}

extension NodeState {
  fileprivate static var shuttingDown: NodeState {
    var node = NodeState()
    node.isShuttingDown = true
    return node
  }
}
