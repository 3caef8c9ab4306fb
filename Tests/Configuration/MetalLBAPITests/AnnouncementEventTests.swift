import KubernetesAPI
import MetalLBAPI
import Testing

struct AnnouncementEventTests {
  private func decode(_ reason: EventReason, _ message: String) -> [String?]? {
    var event = Event(metadata: ObjectMeta(name: "event"), involvedObject: ObjectReference())
    (event.reason, event.message) = (reason.rawValue, message)
    return AnnouncementEvent(event).map { [$0.node, $0.protocolName, $0.failure] }
  }

  @Test func `The node, the protocol and the cause of a failure are decoded`() {
    let source = #"node "a" with protocol "layer2""#
    #expect(decode(.nodeAssigned, "announcing from \(source)") == ["a", "layer2", nil])
    let cause = #"no interface "eth1""#
    #expect(decode(.announceFailed, "from \(source): \(cause)") == ["a", "layer2", cause])
    #expect(decode(.serviceWithdrawn, source) == nil)
    #expect(decode(.announceFailed, #"peer "a" rejected "b""#) == nil)
  }
}
