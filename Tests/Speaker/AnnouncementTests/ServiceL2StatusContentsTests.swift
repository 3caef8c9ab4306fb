import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct ServiceL2StatusContentsTests {
  let service = NamespacedName(namespace: "ns", name: "web")

  func status(selecting interfaces: NameSelection) -> ServiceL2Status.Status {
    ServiceL2Status.makeStatus(
      of: Layer2Announcement(
        pool: "gold", addresses: [], settings: AnnouncementSettings(interfaces: interfaces)),
      for: service, node: "node1", usableInterfaces: ["eth0", "eth1", "eth2"])
  }

  @Test func `Lists the interfaces in use unless all interfaces are selected`() {
    #expect(status(selecting: .all).interfaces == nil)
    #expect(
      status(selecting: .named(["eth2", "eth0", "gone"])).interfaces?.map(\.name) == [
        "eth0", "eth2",
      ])
    #expect(status(selecting: .all).node == "node1")
    #expect(status(selecting: .all).serviceName == "web")
    #expect(status(selecting: .all).serviceNamespace == "ns")
  }

  @Test func `Recovers the Service and node from the labels`() {
    let labels = ServiceL2Status.labels(for: service, node: "node1")
    #expect(
      labels == [
        "metallb.io/node": "node1", "metallb.io/service-name": "web",
        "metallb.io/service-namespace": "ns",
      ])
    let object = ServiceL2Status(metadata: ObjectMeta(name: "l2-abcde", labels: labels))
    #expect(object.subject == service)
    #expect(object.node == "node1")
    #expect(ServiceL2Status(metadata: ObjectMeta(name: "l2-x")).subject == nil)
  }
}
