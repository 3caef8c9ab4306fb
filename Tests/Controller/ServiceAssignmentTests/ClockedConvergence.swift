import ClusterConfiguration
import IPAllocation
import KubernetesAPI

@testable import ServiceAssignment

/// A `ServiceConvergence` whose events happen at the time that the test has set.
@dynamicMemberLookup
struct ClockedConvergence {
  var base: ServiceConvergence
  var now: Timestamp?

  subscript<Value>(dynamicMember path: KeyPath<ServiceConvergence, Value>) -> Value {
    base[keyPath: path]
  }

  mutating func converge(_ service: Service) -> ServiceDecision { base.converge(service, now: now) }

  mutating func configure(_ assessment: ConfigurationAssessment) -> [Allocator.LostClaim] {
    base.configure(assessment, now: now)
  }

  mutating func adopt(_ services: some Collection<Service>) { base.adopt(services, now: now) }

  mutating func readopt(_ services: some Collection<Service>) { base.readopt(services, now: now) }

  mutating func forget(_ key: ServiceKey) { base.forget(key, now: now) }

  mutating func confirmDecision(for key: ServiceKey) { base.confirmDecision(for: key, now: now) }

  mutating func expireRetentions() -> Duration? { base.expireRetentions(now: now) }

  mutating func restoreRetentions(_ entries: [RetainedAddresses]) {
    base.restoreRetentions(entries, now: now)
  }
}
