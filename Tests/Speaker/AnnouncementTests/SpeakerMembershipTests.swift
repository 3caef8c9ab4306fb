import Announcement
import KubernetesAPI
import Testing

@Suite struct SpeakerMembershipTests {
  func node(_ name: String, ready: ConditionStatus? = "True") -> Node {
    var node = Node(metadata: ObjectMeta(name: name))
    var status = Node.Status()
    status.conditions = ready.map { [NodeCondition(type: "Ready", status: $0)] }
    node.status = status
    return node
  }

  func speaker(on node: String, ready: ConditionStatus = "True", isTerminating: Bool = false) -> Pod
  {
    var pod = Pod(metadata: ObjectMeta(name: "speaker-\(node)"))
    pod.metadata.deletionTimestamp = isTerminating ? Timestamp(seconds: 0) : nil
    var spec = PodSpec()
    spec.nodeName = node
    pod.spec = spec
    var status = PodStatus()
    status.conditions = [PodCondition(type: "Ready", status: ready)]
    pod.status = status
    return pod
  }

  @Test func `A ready Node with a ready speaker is a member`() {
    let members = SpeakerMembership.members(
      nodes: [
        node("good"), node("down", ready: "Unknown"), node("new", ready: nil), node("starting"),
        node("ending"), node("empty"),
      ],
      speakers: [
        speaker(on: "good"), speaker(on: "down"), speaker(on: "new"),
        speaker(on: "starting", ready: "False"), speaker(on: "ending", isTerminating: true),
        speaker(on: "unknown"),
      ])
    #expect(members == ["good"])
  }

  @Test func `A node with both a terminating and a new speaker is a member`() {
    let members = SpeakerMembership.members(
      nodes: [node("n")], speakers: [speaker(on: "n", isTerminating: true), speaker(on: "n")])
    #expect(members == ["n"])
  }

  @Test func `Without a speaker selector, every ready Node is a member`() {
    let members = SpeakerMembership.members(
      nodes: [node("a"), node("b", ready: "False")], speakers: nil)
    #expect(members == ["a"])
  }
}
