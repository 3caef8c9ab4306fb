import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

@testable import ServiceAssignment

/// The invariants about the addresses that automatic allocation chooses.
extension ClusterModel {
  mutating func recordClaims() {
    for name in Self.serviceNames {
      let claim = convergence.allocator.assignment(of: ServiceKey(namespace: "default", name: name))
      for address in claim?.addresses ?? [] { claimants[address, default: []].insert(name) }
    }
  }

  /// Describes the harmful new assignments from pools that still have a never-used address. An assignment is harmful if
  /// it takes another Service's recent address, or makes upstream's speakers elect two nodes.
  mutating func harmfulChoices(since before: ClusterModel) -> [String] {
    defer { recentAddresses.formUnion(services.values.flatMap(\.ingressIPs)) }
    // A step that changes the pools or restores etcd empties the set.
    guard !recentAddresses.isEmpty else { return [] }
    var violations: [String] = []
    for (name, service) in services where ServiceAnnotations(service.metadata).addresses == nil {
      for text in service.ingressIPs
      where before.claimants[ip(text)]?.contains(name) != true
        && hasNeverUsedAddress(like: ip(text))
      {
        let sharers = services.values.filter { $0 != service && $0.ingressIPs.contains(text) }
        let wasHeld = before.services.values.contains { $0.ingressIPs.contains(text) }
        // The Services that have changed in this step may have had the address in between.
        let isOnlyChange = services.allSatisfy {
          $0.key == name || before.services[$0.key] == $0.value
        }
        guard isOnlyChange else { continue }
        if sharers.isEmpty, !wasHeld, before.recentAddresses.contains(text) {
          violations.append("\(name) got \(text), which another Service had recently")
        }
        if sharers.contains(where: { $0.ingressIPs.first != service.ingressIPs.first }) {
          violations.append("two nodes would answer for \(text), which \(name) has joined")
        }
      }
    }
    return violations
  }

  /// Checks that a Service that is recreated without a request gets a pool of the same rank as a new, identical Service.
  mutating func rankViolations(recreating name: String) -> [String] {
    var recreated = service(name, created: lastCreationTime + 1)
    recreated.metadata.uid = "recreated"
    randomize(&recreated)
    recreated.metadata.annotations = recreated.metadata.annotations.filter {
      $0.key == ServiceAnnotation.allowSharedIP.key
    }
    var (withMemory, afterDeletion, new) = (convergence, convergence, recreated)
    afterDeletion.forget(ServiceKey(recreated.namespacedName))
    if randomBool(percentTrue: 50) { withMemory = afterDeletion }
    new.metadata.name = "new"
    let chosen = [withMemory.settle(recreated), afterDeletion.settle(new)].map { result in
      pools.first { $0.metadata.name == result.service.allocatedFromPool }
    }
    let ranks = chosen.map { pool in
      pool.map {
        let priority = $0.spec.serviceAllocation.map { $0.priority ?? 0 }
        return [$0.spec.autoAssign == false ? 1 : 0, priority ?? -1]
      }
    }
    return ranks[0] == ranks[1]
      ? [] : ["\(name) and a new Service would get \(chosen.map { $0?.metadata.name })"]
  }

  private func hasNeverUsedAddress(like address: IPAddress) -> Bool {
    let pool = convergence.configuration.pool(containing: address)
    return (pool?.allocationPool.blocks ?? []).contains { block in
      block.family == address.family
        && (0..<block.count).compactMap { block.first.advanced(by: $0) }.contains {
          claimants[$0] == nil && (pool?.avoidBuggyIPs == false || $0.bytes.last != 0)
        }
    }
  }
}
