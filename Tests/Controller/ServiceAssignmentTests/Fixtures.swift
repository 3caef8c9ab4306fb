import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

@testable import ServiceAssignment

let testNamespace = "metallb-system"

/// Creates a LoadBalancer Service with a creation time of `age` seconds after the epoch. It has one cluster IP by
/// default.
func service(
  _ name: String = "web", created age: Int64 = 0, clusterIPs: [String] = ["10.96.0.1"],
  addresses: [String] = [], pool: String? = nil, annotations: [String: String] = [:],
  labels: [String: String] = [:], port: Int = 80, _ change: (inout Service) -> Void = { _ in }
) -> Service {
  var spec = Service.Spec(type: "LoadBalancer")
  spec.clusterIPs = clusterIPs
  spec.clusterIP = clusterIPs.first
  spec.ports = [Service.Port(port: port)]
  var metadata = ObjectMeta(
    name: name, namespace: "default", uid: "uid-\(name)", resourceVersion: "1",
    creationTimestamp: Timestamp(seconds: age), labels: labels, annotations: annotations)
  metadata.annotations["metallb.io/ip-allocated-from-pool"] = pool
  if pool != nil, !addresses.isEmpty, addresses.allSatisfy({ IPAddress($0) != nil }),
    annotations["metallb.io/last-addresses"] == nil
  {
    metadata.annotations["metallb.io/last-addresses"] =
      "default/\(name)=\(addresses.joined(separator: ","))"
  }
  var service = Service(metadata: metadata, spec: spec)
  if !addresses.isEmpty {
    service.status = Service.Status(
      loadBalancer: .init(ingress: addresses.map { Service.LoadBalancerIngress(ip: $0) }))
  }
  change(&service)
  return service
}

func dualStackService(
  _ name: String = "web", policy: IPFamilyPolicy = "PreferDualStack", addresses: [String] = [],
  pool: String? = nil, annotations: [String: String] = [:]
) -> Service {
  service(
    name, clusterIPs: ["10.96.0.1", "fd96::1"], addresses: addresses, pool: pool,
    annotations: annotations
  ) { $0.spec?.ipFamilyPolicy = policy }
}

func pool(
  _ name: String, _ addresses: [String], autoAssign: Bool? = nil, avoidBuggyIPs: Bool? = nil,
  allocation: IPAddressPool.ServiceAllocation? = nil
) -> IPAddressPool {
  IPAddressPool(
    metadata: ObjectMeta(
      name: name, namespace: testNamespace, uid: "uid-\(name)",
      creationTimestamp: Timestamp(seconds: 0)),
    spec: IPAddressPool.Spec(
      addresses: addresses, autoAssign: autoAssign, avoidBuggyIPs: avoidBuggyIPs,
      serviceAllocation: allocation))
}

func poolWithExtensions(_ pool: IPAddressPool, _ extensions: IPAddressPool.Extensions)
  -> IPAddressPool
{
  var pool = pool
  pool.spec.extensions = extensions
  return pool
}

extension ClockedConvergence {
  /// Creates a `ServiceConvergence` that has not seen a configuration yet.
  init() { self.init(base: ServiceConvergence(loadBalancerClass: nil)) }

  /// Creates a `ServiceConvergence` configured with the given pools.
  init(_ pools: IPAddressPool..., loadBalancerClass: String? = nil) {
    self.init(base: ServiceConvergence(loadBalancerClass: loadBalancerClass))
    configure(pools)
  }

  /// Applies the pools using a new assembler, as after a restart.
  mutating func configure(_ pools: [IPAddressPool], record: [String: String] = [:]) {
    var assembler = ConfigurationAssembler()
    var sources = ConfigurationSources(ipAddressPools: pools)
    sources.retainedAddresses = RetainedAddresses.entries(in: record)
    _ = configure(assembler.assemble(sources))
  }

  /// Returns the data that the controller would store in the retention ConfigMap.
  mutating func record(includesAllServices: Bool = false) -> [String: String] {
    RetainedAddresses.data(for: base.limitRetentions(includesAllServices: includesAllServices))
  }

  /// Converges the Service and confirms the decision. Returns the decision and the Service as the API server would
  /// store it.
  mutating func settle(_ service: Service) -> (decision: ServiceDecision, service: Service) {
    let decision = converge(service)
    confirmDecision(for: ServiceKey(service.namespacedName))
    return (decision, decision.update ?? service)
  }
}

extension Service {
  var allocatedFromPool: String? { metadata.annotations["metallb.io/ip-allocated-from-pool"] }
}

extension ServiceDecision {
  var reasons: [ServiceEvent.Reason] { events.map(\.reason) }
}

func ip(_ text: String) -> IPAddress {
  IPAddress(text) ?? .v4(IPv4Address(rawValue: 0))
}
