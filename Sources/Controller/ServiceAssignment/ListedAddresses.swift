import KubernetesAPI
import NetworkAddresses

/// The addresses that a Service's status lists or may come to list.
///
/// A write that timed out or lost its response may have been applied. Every write is conditional on a resource version,
/// so the doubt ends when a write succeeds or the Service has another version.
struct ListedAddresses: Sendable {
  private(set) var all: [IPAddress] = []
  /// The addresses in the status once the last decision is written.
  private var decided: [IPAddress] = []
  /// The resource version that the unconfirmed writes are based on.
  private var version: String?

  /// Adds the addresses in the Service's status. This is safe while a write is in flight.
  mutating func include(_ service: Service) { add(Self.addresses(of: service)) }

  /// Records a decision about the latest version of a Service. No write may be in flight.
  ///
  /// - Returns: Whether an earlier write of other addresses may have been applied.
  mutating func recordDecision(about service: Service, update: Service?) -> Bool {
    if version != service.metadata.resourceVersion { all = [] }
    version = service.metadata.resourceVersion
    let current = Self.addresses(of: service)
    let isInDoubt = all.contains { !current.contains($0) }
    decided = update.map(Self.addresses) ?? current
    add(current + decided)
    return isInDoubt
  }

  /// Records that the last decision has been written.
  mutating func confirmWrite() { all = decided }

  private mutating func add(_ addresses: [IPAddress]) {
    for address in addresses where !all.contains(address) { all.append(address) }
  }

  private static func addresses(of service: Service) -> [IPAddress] {
    service.ingressIPs.compactMap { IPAddress($0) }
  }
}
