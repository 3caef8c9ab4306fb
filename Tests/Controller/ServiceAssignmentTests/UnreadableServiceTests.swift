import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ServiceAssignment

@Suite struct UnreadableServiceTests {
  @Test func `The address of an undecodable Service is withheld until the Service is deleted`()
    throws
  {
    let text = #"{"spec":{"ports":1},"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.1"}]}}}"#
    let encoded = try EncodedObject(parsing: Array(text.utf8))
    #expect((try? encoded.decode(Service.self)) == nil)
    var assembler = ConfigurationAssembler()
    var convergence = ClockedConvergence()
    _ = convergence.configure(
      assembler.assemble(ConfigurationSources(ipAddressPools: [pool("gold", ["192.0.2.1/32"])])))
    let unreadable = service("unreadable").metadata
    convergence.base.withholdAddresses(encoded.ingressIPs, ofUnreadable: unreadable)
    #expect(convergence.converge(service("new")).update == nil)
    convergence.forget(ServiceKey(unreadable.namespacedName))
    #expect(convergence.converge(service("new")).update?.ingressIPs == ["192.0.2.1"])
  }
}
