package import ClusterConfiguration
package import IPAllocation
package import KubernetesAPI
import LegacyConfiguration
package import NetworkAddresses

/// Decides about the addresses of one Service after the other. The status of the Services is the source of truth: their
/// addresses are adopted, the oldest Service first, before new ones are assigned.
///
/// ```
///  Service ──▶ ours? ──▶ families ──▶ keeps what it has? ──▶ allocate ──▶ decision: status, annotation, events
///               │no        │unclear       │no: release          │refused
///               ▼          ▼              └────────────────▶────┤
///            release     fail                                   ▼
///                                                    waits for the next release
/// ```
///
/// A value without clock, log and network. The shell writes the decision and calls ``confirm(_:)``. An unconfirmed
/// claim stays valid for the next decision, so that a failed write or an outdated Service does not lose an address.
package struct ServiceConvergence: Sendable {
  /// Only Services of this class are ours; those without a class when it is nil.
  let loadBalancerClass: String?
  package internal(set) var allocator = Allocator()
  /// False until the first configuration: there are no decisions before.
  package private(set) var isConfigured = false
  /// Whether pools may be missing because of faults. Then addresses that no pool covers stay with their Services.
  private(set) var mayMissPools = false
  var records: [ServiceKey: Record] = [:]
  /// Services that want more addresses than they have, with their requests.
  var waiting: [ServiceKey: ServiceRequest] = [:]
  private var servedAvailability: UInt64 = 0
  private var poolNames: Set<String> = []

  /// The addresses of nodes. A Service gets one only on request, and an event warns about it.
  private(set) var nodeAddresses = NodeAddresses()

  /// The memory of a Service from one decision to the next.
  struct Record {
    var age: Age
    /// The claim is not written into the Service yet.
    var isUnwritten = false
    /// Whether there is an unconfirmed decision, so that the status of the Service is outdated.
    var isOutdated = false
    /// The last reported refusal, which is not repeated with every pass.
    var told: String?
    /// Becomes `told` when the decision is confirmed.
    var telling: String?
    /// Annotations without an effect: those that have been reported, and those of the present decision.
    var toldDoubts: [String] = []
    var doubts: [String] = []
  }

  /// The age of a Service, which decides when two Services have one address.
  struct Age: Comparable {
    var created: Timestamp?
    var key: ServiceKey

    /// The older one is less. A Service without a time is not stored yet, so it is the youngest.
    static func < (left: Age, right: Age) -> Bool {
      switch (left.created, right.created) {
      case (let own?, let others?) where own != others: own < others
      case (.some, nil): true
      case (nil, .some): false
      case (.some, .some), (nil, nil): left.key < right.key
      }
    }
  }

  package init(loadBalancerClass: String? = nil) {
    self.loadBalancerClass = loadBalancerClass.flatMap { $0.isEmpty ? nil : $0 }
  }

  // MARK: Inputs besides single Services

  /// Replaces the pools. Every Service has to be adopted and converged afterwards.
  /// - Returns: the claims that no pool covers any more.
  package mutating func configure(_ assessment: ConfigurationAssessment) -> [Allocator.Loss] {
    isConfigured = true
    mayMissPools = assessment.mayMissAddresses
    poolNames = Set(assessment.configuration.pools.map(\.name))
    return allocator.setPools(assessment.configuration.pools.map(\.allocationPool))
  }

  /// Claims the present addresses of Services, the oldest first. ``converge(_:)`` handles those that cannot be claimed.
  package mutating func adopt(_ services: some Sequence<Service>) {
    let holders = services.filter { isOurs($0) && $0.spec?.type == "LoadBalancer" }
    // Sort indices instead of Services, which are large values: sorting thousands of them would take most of the time.
    let order = holders.indices.map { (age: age(of: holders[$0]), index: $0) }
      .sorted { $0.age < $1.age }
    for (age, index) in order {
      let service = holders[index]
      records[age.key, default: Record(age: age)].age = age
      guard service.status?.loadBalancer?.ingress != nil else { continue }
      let intent = intent(of: service)
      guard case .held(let addresses) = view(of: service, intent).addresses,
        case .success(let families) = intent.families
      else { continue }
      _ = try? allocator.assign(intent.request(families), to: addresses)
    }
  }

  /// Forgets a Service that is deleted, or not served any more.
  package mutating func forget(_ key: ServiceKey) {
    allocator.release(key)
    waiting[key] = nil
    records[key] = nil
  }

  /// Replaces the addresses of nodes.
  /// - Returns: the Services that have to be converged, as they have one of these addresses.
  package mutating func setNodeAddresses(_ new: NodeAddresses) -> [ServiceKey] {
    guard new != nodeAddresses else { return [] }
    let found = new.nodes.keys.filter { nodeAddresses[$0] == nil }
    nodeAddresses = new
    allocator.reserve(Set(new.nodes.keys))
    return found.flatMap { allocator.services(on: $0) }
  }

  /// Whether a Service that gives up an address gets another one. A Service that requests this address does not.
  package func hasAlternative(to address: IPAddress, for service: Service) -> Bool {
    guard let request = request(of: service), !request.requestedAddresses.contains(address) else {
      return false
    }
    return (try? allocator.check(request)) != nil
  }

  /// Takes an address out of use because another host has it. Its Services need another one.
  /// - Returns: the Services that have to be converged.
  package mutating func quarantine(_ address: IPAddress) -> [ServiceKey] {
    allocator.quarantine(address)
  }

  /// Makes the address available again.
  package mutating func endQuarantine(of address: IPAddress) {
    allocator.endQuarantine(of: address)
  }

  /// Confirms that the last decision about the Service is written and its events are recorded.
  package mutating func confirm(_ key: ServiceKey) {
    guard var record = records[key] else { return }
    record.isUnwritten = false
    record.isOutdated = false
    record.told = record.telling
    record.toldDoubts = record.doubts
    records[key] = record
  }

  /// Whether something became available since waiting Services were last served.
  package var hasNewsForWaiters: Bool {
    !waiting.isEmpty && allocator.availability != servedAvailability
  }

  var waitingCount: Int { waiting.count }

  /// Assigns free addresses to waiting Services, the oldest first.
  /// - Returns: the Services that got an address; they have to be converged.
  package mutating func serveWaiters() -> [ServiceKey] {
    let order = waiting.keys.compactMap { records[$0]?.age }.sorted()
    var served: [ServiceKey] = []
    for key in order.map(\.key) {
      guard let request = waiting[key] else { continue }
      do {
        if allocator.assignment(of: key) == nil {
          try allocator.allocate(request)
        } else if request.count > 1 {
          try allocator.grow(request)
        } else {
          try allocator.extend(request)
        }
        waiting[key] = nil
        records[key]?.isUnwritten = true
        served.append(key)
      } catch {
        continue
      }
    }
    servedAvailability = allocator.availability
    return served
  }

  // MARK: Facts

  /// Whether the Service's class is the one we serve.
  package func isOurs(_ service: Service) -> Bool {
    service.hasClass(loadBalancerClass ?? "")
  }

  /// The Service's request to the allocator. Nil while it cannot be read.
  package func request(of service: Service) -> ServiceRequest? {
    let intent = intent(of: service)
    guard let families = try? intent.families.get(),
      let addresses = try? intent.requestedAddresses.get()
    else { return nil }
    return intent.request(families, addresses: addresses)
  }

  /// The intent of a Service. A pool in the ConfigMap may have a name that is invalid for objects: a Service that
  /// requests it by that name gets the pool under its new name.
  func intent(of service: Service) -> ServiceIntent {
    var intent = ServiceIntent(service)
    if let name = intent.requestedPool, !poolNames.contains(name),
      let renamed = LegacyDocument.objectName(name), poolNames.contains(renamed)
    {
      intent.requestedPool = renamed
    }
    return intent
  }

  package func view(of service: Service) -> ServiceStatusView {
    view(of: service, ServiceIntent(service))
  }

  func view(of service: Service, _ intent: ServiceIntent) -> ServiceStatusView {
    let held = allocator.assignment(of: ServiceKey(service.namespacedName))?.addresses ?? []
    return ServiceStatusView(
      service, intent, isKnown: { held.contains($0) || allocator.pool(of: $0) != nil },
      mayMissPools: mayMissPools)
  }

  func age(of service: Service) -> Age {
    Age(created: service.metadata.creationTimestamp, key: ServiceKey(service.namespacedName))
  }
}

extension Service {
  /// Whether a controller for this load balancer class handles the Service. Empty: one for Services without a class.
  package func hasClass(_ name: String) -> Bool { (spec?.loadBalancerClass ?? "") == name }
}
