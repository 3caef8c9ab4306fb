import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The load balancer status of a Service, split into MetalLB's ingress entries and those of other controllers.
///
/// MetalLB manages an entry if its address is allocated to the Service or belongs to a pool. It never manages entries
/// without `ip`. If the Service has the pool annotation and no other address is a better match, MetalLB also manages
/// an address outside all pools, on the assumption that the pool was deleted. If pools may be missing, every
/// plausible address is treated as managed.
///
/// MetalLB before 0.13.9 did not write the annotation. If such a version assigned an address from a pool that has
/// since been deleted, the address is considered stale. It is kept only until the Service gets another address.
package struct ServiceStatusView: Sendable {
  package enum Addresses: Sendable, Hashable {
    case none
    /// The addresses that MetalLB manages, in status order, up to the Service's limit per family.
    case held([IPAddress])
    /// The entries contain text that is not an IP address.
    case invalid([String])
    /// MetalLB assigned some of these addresses, but cannot determine which ones until the missing pools are restored.
    case ambiguous([String])
  }

  private let service: Service
  /// The ingress entries that MetalLB manages, in status order.
  private let managedIngress: [Service.LoadBalancerIngress]
  private let unmanagedIngress: [Service.LoadBalancerIngress]
  /// Entries from a deleted pool, assigned by an older MetalLB version that wrote no pool annotation.
  private let staleIngress: [Service.LoadBalancerIngress]
  /// Whether a missing pool may make it unclear which addresses MetalLB assigned.
  private let mayBeAmbiguous: Bool
  /// The number of addresses of each family that the Service may have.
  private let addressLimit: Int
  /// The `externalIPs` that MetalLB has assigned. They replace ``addressLimit`` in their family.
  private let externalAddresses: [IPAddress]
  private let sharingDigest: String?

  /// Splits the status of a Service.
  ///
  /// - Parameters:
  ///   - isKnown: Returns whether an address is held for the Service or belongs to a pool.
  ///   - mayBeMissingPools: Whether pools may be missing because of configuration errors.
  init(
    _ service: Service, _ intent: ServiceIntent, isKnown: (IPAddress) -> Bool,
    mayBeMissingPools: Bool
  ) {
    self.service = service
    let limit = intent.addressLimit
    self.addressLimit = limit
    let external = intent.externalAddresses.filter(intent.previousAddresses.contains)
    externalAddresses = external
    sharingDigest = intent.sharingDigest
    let entries = service.status?.loadBalancer?.ingress ?? []
    let withAddress = entries.filter { $0.ip?.isEmpty == false }
    let known = withAddress.filter { $0.address.map(isKnown) ?? true }
    let hasPoolAnnotation = intent.annotations.allocatedFromPool != nil
    let isWellFormed = Self.isWellFormed(
      withAddress.filter { external.isEmpty || $0.address.map(external.contains) != true },
      addressLimit: limit)
    let managesAll =
      known.isEmpty
      ? hasPoolAnnotation || mayBeMissingPools && isWellFormed
      : (hasPoolAnnotation || mayBeMissingPools) && isWellFormed && withAddress.count > 1
    let managed = managesAll ? withAddress : known
    mayBeAmbiguous = mayBeMissingPools && known.isEmpty
    self.managedIngress = managed
    let others = entries.filter { entry in !managed.contains(entry) }
    let isStale =
      managed.isEmpty && isWellFormed && withAddress.count == entries.count
      && !service.metadata.finalizers.contains(Self.cloudFinalizer)
    (staleIngress, unmanagedIngress) = isStale ? (others, []) : ([], others)
  }

  /// The finalizer that cloud providers and K3s set on Services whose load balancer they manage.
  private static let cloudFinalizer = "service.kubernetes.io/load-balancer-cleanup"

  /// Returns whether all entries are IP addresses and no family exceeds the limit.
  private static func isWellFormed(
    _ entries: [Service.LoadBalancerIngress], addressLimit limit: Int
  ) -> Bool {
    let families = entries.compactMap { $0.address?.family }
    return families.count == entries.count
      && AddressFamily.allCases.allSatisfy { family in families.count { $0 == family } <= limit }
  }

  package var addresses: Addresses {
    let texts = managedIngress.compactMap(\.ip)
    let parsed = texts.compactMap { IPAddress($0) }
    if texts.isEmpty { return .none }
    var counts: [AddressFamily: Int] = [:]
    let external = parsed.filter(externalAddresses.contains)
    let first = parsed.filter { address in
      if external.contains(where: { $0.family == address.family }) {
        return external.contains(address)
      }
      counts[address.family, default: 0] += 1
      return counts[address.family, default: 0] <= addressLimit
    }
    guard parsed.count == texts.count, first.count == parsed.count || !mayBeAmbiguous else {
      return mayBeAmbiguous ? .ambiguous(texts) : .invalid(texts)
    }
    // Another load balancer may have left several addresses of one family. Keep the first, which is the one that
    // clients use.
    return .held(first)
  }

  /// The addresses or hostnames in other controllers' entries. Entries with neither are omitted.
  package var unmanagedAddresses: [String] {
    unmanagedIngress.compactMap { $0.ip?.isEmpty == false ? $0.ip : $0.hostname }
  }

  /// The addresses from a deleted pool, which are removed as soon as the Service gets a new address.
  var staleAddresses: [String] { staleIngress.compactMap(\.ip) }

  /// Returns a copy of the Service with these addresses in its status and with matching annotations. Returns `nil` if
  /// the Service is already up to date.
  func assigning(_ addresses: [IPAddress], pool: String) -> Service? {
    let entries = addresses.map { address in
      managedIngress.first { $0.address == address }
        ?? Service.LoadBalancerIngress(ip: address.description)
    }
    return updatedService(withIngress: entries, pool: pool)
  }

  /// Returns the Service without MetalLB's addresses and the pool annotation, or `nil` if there is nothing to remove.
  func clearingAddresses() -> Service? { updatedService(withIngress: [], pool: nil) }

  private func updatedService(withIngress entries: [Service.LoadBalancerIngress], pool: String?)
    -> Service?
  {
    var annotations = service.metadata.annotations
    annotations[ServiceAnnotation.allocatedFromPool.key] = pool
    // Upstream's controller wrote the deprecated key before 0.14.9.
    if let key = ServiceAnnotation.allocatedFromPool.deprecatedKey { annotations[key] = nil }
    // The most recent addresses stay in the annotation after they are released. A change of the type is the exception,
    // because the Service would look like a restored one when it becomes a load balancer again.
    let last = (entries.isEmpty ? managedIngress : entries).compactMap(\.address)
    if service.spec?.type != .loadBalancer, annotations != service.metadata.annotations {
      annotations[ServiceAnnotation.lastAddresses.key] = nil
    } else if !last.isEmpty {
      annotations[ServiceAnnotation.lastAddresses.key] =
        LastAddresses(service: service.namespacedName, addresses: last).description
    }
    let digest = entries.isEmpty ? nil : sharingDigest
    let isConditionCurrent = service.sharingCondition?.reason == digest.map(Self.sharingReason)
    guard
      entries != managedIngress || annotations != service.metadata.annotations
        || !isConditionCurrent
    else { return nil }
    var changed = service
    changed.metadata.annotations = annotations
    let ingress = entries + unmanagedIngress + (entries.isEmpty ? staleIngress : [])
    var status = changed.status ?? Service.Status()
    status.loadBalancer = Service.LoadBalancerStatus(ingress: ingress.isEmpty ? nil : ingress)
    if !isConditionCurrent {
      var conditions = (status.conditions ?? []).filter { $0.type != Self.sharingConditionType }
      if let digest {
        conditions.append(
          Condition(
            type: Self.sharingConditionType, status: .true,
            lastTransitionTime: service.sharingCondition?.lastTransitionTime
              ?? service.metadata.creationTimestamp ?? Timestamp(seconds: 0),
            reason: Self.sharingReason(digest),
            message: "the reason contains a digest of the sharing key, ports and traffic policy"))
      }
      status.conditions = conditions.isEmpty ? nil : conditions
    }
    changed.status = status
    return changed
  }

  /// The type of the condition that records the terms on which a Service shares its addresses. After a restart, the
  /// condition shows which Service caused a conflict. An annotation would not do, because a tenant can forge it.
  fileprivate static let sharingConditionType = "metallb.io/AddressShareable"

  /// The digest follows this prefix in the reason, because a Service's status has no other field for it.
  private static let sharingReasonPrefix = "SharingKeySet:"

  private static func sharingReason(_ digest: String) -> String { sharingReasonPrefix + digest }

  /// Returns whether the Service's sharing key, ports or traffic policy have changed since its status was written.
  static func hasChangedSharing(_ service: Service) -> Bool {
    guard let reason = service.sharingCondition?.reason, reason.hasPrefix(sharingReasonPrefix)
    else { return false }
    return reason != ServiceIntent(service).sharingDigest.map(sharingReason)
  }
}

extension Service {
  fileprivate var sharingCondition: Condition? {
    status?.conditions?.first { $0.type == ServiceStatusView.sharingConditionType }
  }
}

extension Service.LoadBalancerIngress {
  fileprivate var address: IPAddress? { ip.flatMap { IPAddress($0) } }
}
