import KubernetesAPI
import MetalLBAPI
import Testing

struct AnnouncementEventTests {
  private func decode(_ reason: EventReason, _ message: String, annotations: [String: String] = [:])
    -> [String?]?
  {
    var event = Event(metadata: ObjectMeta(name: "event"), involvedObject: ObjectReference())
    (event.reason, event.message) = (reason.rawValue, message)
    event.metadata.annotations = annotations
    return AnnouncementEvent(event).map { [$0.node, $0.protocolName, $0.failure] }
  }

  @Test(arguments: ["", #"from node "b" with protocol "bgp": other"#], [nil, "eth1 is down"])
  func `Annotations take precedence over the message`(message: String, cause: String?) {
    let annotations = AnnouncementEvent.annotations(
      node: "a", protocolName: "layer2", failure: cause)
    let reason: EventReason = cause == nil ? .nodeAssigned : .announceFailed
    #expect(decode(reason, message, annotations: annotations) == ["a", "layer2", cause])
  }

  @Test func `An event without annotations is decoded from its message`() {
    let source = #"node "a" with protocol "layer2""#
    #expect(decode(.nodeAssigned, "announcing from \(source)") == ["a", "layer2", nil])
    let cause = #"no interface "eth1""#
    #expect(decode(.announceFailed, "from \(source): \(cause)") == ["a", "layer2", cause])
    #expect(decode(.serviceWithdrawn, source) == nil)
    #expect(decode(.announceFailed, #"peer "a" rejected "b""#) == nil)
  }
}
