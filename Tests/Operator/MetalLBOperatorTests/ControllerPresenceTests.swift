import KubernetesAPI
import MetalLBAPI
import Testing

@testable import MetalLBOperator

struct ControllerPresenceTests {
  @Test func `A peer loses its session count when no controller updates it`() {
    let now = Timestamp(seconds: 1)
    var peer = BGPPeer(
      metadata: ObjectMeta(name: "router", generation: 1),
      spec: .init(myASN: 64_500, peerASN: 64_512, peerAddress: "192.0.2.1"))
    peer.status = ConfigurationStatus()
    peer.status?.observedGeneration = 1
    peer.status?.conditions = [
      Condition(
        type: "SessionsEstablished", status: .true, lastTransitionTime: now,
        reason: "AllEstablished", message: "3/3")
    ]
    #expect(ControllerPresence.own.status(of: peer, now: now) == peer.status)
    let unserved = ControllerPresence.absent.status(of: peer, now: now)
    #expect(unserved?.conditions?.map(\.type) == ["Unserved"])
  }
}
