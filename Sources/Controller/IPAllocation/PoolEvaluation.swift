import Algorithms
package import NetworkAddresses

/// The addresses that one pool would allocate to a Service, or the reason why it cannot allocate any.
package struct PoolEvaluation: Sendable, Hashable {
  package enum Outcome: Sendable, Hashable {
    /// The addresses that the Service would get. A `PreferDualStack` Service gets a single address if only one family
    /// is available.
    case available([IPAddress])
    case rejected(PoolRejection)
  }

  package var pool: String
  package var outcome: Outcome

  /// The reason for the rejection, or `nil` if the pool has an address for the Service.
  package var rejection: PoolRejection? {
    if case .rejected(let rejection) = outcome { rejection } else { nil }
  }
}

/// The reason why a pool has no address for a Service.
package enum PoolRejection: Sendable, Hashable {
  case autoAssignDisabled
  /// The pool is restricted to other namespaces. The associated value lists them in sorted order.
  case namespaceMismatch([String])
  case labelMismatch
  case missingFamilies([AddressFamily])
  case full([AddressFamily], count: Int64)
  case onlyAvoidedLeft
  case onlyQuarantinedLeft
  case onlyReservedLeft
  /// All unallocated addresses are in use by Services that did not get them from this controller. The associated
  /// values are one such address and the Service that uses it.
  case usedExternally(IPAddress, by: ServiceKey)
  /// Another Service holds the only candidate address and cannot share it.
  case held(IPAddress, by: ServiceKey, SharingConflict)

  /// The change that would let the Service get an address from the pool.
  package enum Remedy: Sendable { case addAddresses, requestPool, editPool }

  /// The machine-readable reason for the rejection, a human-readable explanation, and the suggested fix.
  package var details: (reason: String, message: String, remedy: Remedy) {
    switch self {
    case .autoAssignDisabled:
      ("AutoAssignDisabled", "assigns addresses only on request (autoAssign: false)", .requestPool)
    case .namespaceMismatch([]):
      ("NamespaceMismatch", "its namespaceSelectors do not match any namespace", .editPool)
    case .namespaceMismatch(let names):
      (
        "NamespaceMismatch",
        "is restricted to namespace\(names.count == 1 ? "" : "s") \(names.formattedList)",
        .editPool
      )
    case .labelMismatch:
      ("LabelMismatch", "its serviceSelectors do not match the Service's labels", .editPool)
    case .missingFamilies(let families):
      ("MissingFamilies", "has no \(families.formattedList) addresses", .editPool)
    case .full(_, let count):
      (
        "Full", count == 1 ? "its only address is in use" : "all \(count) addresses are in use",
        .addAddresses
      )
    case .onlyAvoidedLeft:
      (
        "OnlyAvoidedLeft", "all free addresses end in .0 or .255 (avoidBuggyIPs: true)",
        .addAddresses
      )
    case .onlyQuarantinedLeft:
      ("OnlyQuarantinedLeft", "all free addresses are in use by other hosts", .addAddresses)
    case .onlyReservedLeft:
      (
        "OnlyReservedLeft",
        "all free addresses belong to a node, the API server, the platform or the Service network",
        .addAddresses
      )
    case .usedExternally(let address, let service):
      ("UsedExternally", "\(AllocationError.usedExternally(address, by: service))", .addAddresses)
    case .held(let address, let holder, let conflict):
      ("Held", "\(address) is already assigned to \(holder), \(conflict)", .addAddresses)
    }
  }
}

extension Allocator {
  /// Evaluates each pool as ``allocate(_:)`` would. Assumes that the Service has no address and does not request a
  /// specific one.
  ///
  /// Eligible pools come first, in allocation order, followed by the ineligible pools. If the Service requests a
  /// pool, only that pool and its alternatives are evaluated.
  package func evaluatePools(for request: ServiceRequest) -> [PoolEvaluation] {
    if let name = request.requestedPool {
      return ([name] + request.alternativePools).compactMap { table.index(ofPool: $0) }.map {
        evaluate(pool: $0, for: request)
      }
    }
    let (ineligible, eligible) = (0..<table.poolCount).partitioned { isEligible($0, for: request) }
    return (eligible + ineligible).map { evaluate(pool: $0, for: request) }
  }

  private func isEligible(_ pool: Int, for request: ServiceRequest) -> Bool {
    table.pool(pool).autoAssign && (try? checkServiceAllocation(request, pool: pool)) != nil
  }

  private func evaluate(pool: Int, for request: ServiceRequest) -> PoolEvaluation {
    let name = table.pool(pool).name
    guard table.pool(pool).autoAssign || request.requestedPool != nil else {
      return PoolEvaluation(pool: name, outcome: .rejected(.autoAssignDisabled))
    }
    do throws(AllocationError) {
      let placement = try firstPlacement(for: request, in: pool)
      return PoolEvaluation(pool: name, outcome: .available(table.addresses(at: placement)))
    } catch {
      return PoolEvaluation(
        pool: name, outcome: .rejected(rejection(for: error, pool: pool, request: request)))
    }
  }

  /// Converts an allocation error to a pool rejection.
  ///
  /// - Parameter error: The error that ``firstPlacement(for:in:)`` threw for the pool.
  private func rejection(
    for error: AllocationError, pool: Int, request: ServiceRequest
  ) -> PoolRejection {
    let expected = request.families.families
    switch error {
    case .namespaceNotAllowed:
      return .namespaceMismatch(table.pool(pool).serviceAllocation?.namespaces?.sorted() ?? [])
    case .labelsNotSelected: return .labelMismatch
    case .held(let address, let holder, let conflict):
      return .held(address, by: holder, conflict)
    case .quarantined: return .onlyQuarantinedLeft
    case .onlyReservedLeft: return .onlyReservedLeft
    case .usedExternally(let address, let service): return .usedExternally(address, by: service)
    case .poolMissingFamilies(_, let families):
      return table.avoidsAnyAddress(in: pool, families)
        ? .onlyAvoidedLeft : .missingFamilies(families)
    case .poolExhausted(_, let families):
      if firstUnassignedAddress(of: quarantinedAddresses, in: pool, families) != nil {
        return .onlyQuarantinedLeft
      }
      return table.avoidsAnyAddress(in: pool, families)
        ? .onlyAvoidedLeft : .full(families, count: table.capacity(of: pool, families))
    // The remaining errors cannot occur here, because they concern requested addresses or several pools.
    default:
      assertionFailure("\(error) does not refer to a single pool")
      return .full(expected, count: table.capacity(of: pool, expected))
    }
  }
}
