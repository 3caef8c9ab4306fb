import KubernetesAPI
import KubernetesYAML
import Testing

@testable import ChangePlanning

struct NodeCheckTests {
  private static let job = "{apiVersion: batch/v1, kind: Job, name: crds, uid: current}"

  private func pod(_ yaml: String) throws -> Pod { try JSONValue(yaml: yaml).decode(Pod.self) }

  private func node(_ name: String, role: String = "infra", ready: String = "True") throws -> Node {
    try JSONValue(
      yaml: """
        metadata: {name: \(name), labels: {role: \(role)}}
        status: {conditions: [{type: Ready, status: "\(ready)"}]}
        """
    ).decode(Node.self)
  }

  private func check(pods: [Pod], nodes: [Node]) throws -> NodeCheck {
    let jobPod = try pod(
      """
      metadata: {name: crds, ownerReferences: [\(Self.job)]}
      spec: {nodeSelector: {role: infra}, containers: [{name: crds, image: new, command: [/metallb]}]}
      """)
    return try NodeCheck(jobPod: jobPod, otherImages: ["frr"], pods: pods, nodes: nodes)
  }

  private func checkPod(status: String, owner: String = job) throws -> Pod {
    try pod(
      """
      metadata: {name: check, labels: {component: node-check}, ownerReferences: [\(owner)]}
      spec: {nodeName: a, containers: [{name: image-0, image: new}]}
      status: \(status)
      """)
  }

  @Test func `The ready nodes of upstream's speakers and of the controller are checked`() throws {
    let speakers = try ["edge", "down"].map {
      try pod(
        "{metadata: {name: s, labels: {app.kubernetes.io/component: speaker}}, spec: {nodeName: \($0)}}"
      )
    }
    let earlier = try checkPod(
      status: "{phase: Succeeded}", owner: Self.job.replacing("current", with: "earlier"))
    let nodes = [
      try node("a"), try node("edge", role: "edge"), try node("other", role: "other"),
      try node("down", ready: "Unknown"),
    ]
    let result = try check(pods: speakers + [earlier], nodes: nodes)
    #expect(
      result.podsToCreate.map { $0[path: ["spec", "nodeName"]]?.stringValue } == ["a", "edge"])
    let specs = try result.podsToCreate.map { try $0.decode(Pod.self).spec }
    #expect(specs.map { $0?.containers?.compactMap(\.image) } == [["new"], ["new", "frr"]])
    #expect(specs.map { $0?.hostNetwork } == [false, true])
    #expect(!result.isFinished)
  }

  @Test(arguments: [
    ("{waiting: {reason: ContainerCreating}}", false, 0), ("{running: {}}", false, 0),
    ("{terminated: {exitCode: 0, reason: Completed}}", true, 0),
    ("{terminated: {exitCode: 255, reason: Error}}", true, 1),
    ("{waiting: {reason: ImagePullBackOff}}", true, 1),
    ("{waiting: {reason: CrashLoopBackOff}}", true, 1),
  ])
  func `A node passes only after the image has run`(state: String, isFinished: Bool, failures: Int)
    throws
  {
    let container = "{name: image-0, image: new, ready: false, restartCount: 0, state: \(state)}"
    let existing = try checkPod(status: "{containerStatuses: [\(container)]}")
    let result = try check(pods: [existing], nodes: [node("a")])
    #expect(result.podsToCreate.isEmpty)
    #expect(result.isFinished == isFinished)
    #expect(result.failures.count == failures)
  }

  @Test(arguments: [("OutOfpods", 0), ("Evicted", 1)])
  func `A rejected Pod stops the migration, unless its node is only full`(
    reason: String, failures: Int
  ) throws {
    let existing = try checkPod(status: "{phase: Failed, reason: \(reason)}")
    let result = try check(pods: [existing], nodes: [node("a")])
    #expect(result.isFinished && result.failures.count == failures)
  }
}
