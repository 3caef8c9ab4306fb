import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import Testing

@testable import ServiceAssignment

/// Tests the handling of addresses that OVN-Kubernetes and OpenShift declare.
struct PlatformAddressTests {
  /// Every field that declares an address. The fields of both kinds have different names.
  static let declarations: [JSONValue] = [
    ["spec": ["egressIPs": ["invalid", "203.0.113.0"]]],
    ["status": ["items": [["node": "a", "egressIP": "203.0.113.0"]]]],
    ["spec": ["platformSpec": ["baremetal": ["apiServerInternalIPs": ["203.0.113.0"]]]]],
    ["spec": ["platformSpec": ["vsphere": ["ingressIPs": ["2001:db8::1", "203.0.113.0"]]]]],
    ["status": ["platformStatus": ["baremetal": ["apiServerInternalIPs": ["203.0.113.0"]]]]],
    ["status": ["platformStatus": ["openstack": ["apiServerInternalIP": "203.0.113.0"]]]],
    ["status": ["platformStatus": ["nutanix": ["ingressIPs": ["203.0.113.0"]]]]],
    ["status": ["platformStatus": ["type": "VSphere", "vsphere": ["ingressIP": "203.0.113.0"]]]],
    ["status": ["platformStatus": ["ovirt": ["nodeDNSIP": "203.0.113.0"]]]],
  ]

  private func occupiedAddresses(_ declaration: JSONValue, nodes: [Node] = []) throws
    -> OccupiedAddresses
  {
    var object = declaration
    object["metadata"] = ["name": "cluster"]
    return try OccupiedAddresses(
      nodes, egressIPs: [object.decode(EgressIP.self)],
      infrastructures: [object.decode(Infrastructure.self)])
  }

  @Test(arguments: declarations)
  func `A declared address is assigned only on request`(declaration: JSONValue) throws {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/29"]))
    _ = convergence.base.setOccupiedAddresses(try occupiedAddresses(declaration))
    #expect(convergence.settle(service("first")).service.ingressIPs == ["203.0.113.1"])
    let requesting = service(annotations: ["metallb.io/loadBalancerIPs": "203.0.113.0"])
    #expect(convergence.settle(requesting).service.ingressIPs == ["203.0.113.0"])
  }

  @Test(arguments: declarations)
  func `A Service keeps an address that is declared later, with a warning`(declaration: JSONValue)
    throws
  {
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/29"]))
    let web = convergence.settle(service()).service
    let affected = convergence.base.setOccupiedAddresses(try occupiedAddresses(declaration))
    #expect(affected.map(\.name) == ["web"])
    let decision = convergence.converge(web)
    #expect(decision.reasons == [.addressOfPlatform] && decision.update == nil)
  }

  @Test func `A pool of node addresses does not release a declared address`() throws {
    let node: JSONValue = [
      "metadata": ["name": "a"],
      "status": ["addresses": [["type": "InternalIP", "address": "203.0.113.0"]]],
    ]
    var convergence = ClockedConvergence(pool("gold", ["203.0.113.0/32"]))
    _ = convergence.base.setOccupiedAddresses(
      try occupiedAddresses(Self.declarations[0], nodes: [node.decode(Node.self)]))
    #expect(convergence.settle(service()).service.ingressIPs.isEmpty)
  }
}
