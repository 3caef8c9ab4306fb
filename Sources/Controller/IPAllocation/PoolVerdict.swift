package import NetworkAddresses

/// The answer of one pool to a Service that looks for an address.
package struct PoolVerdict: Sendable, Hashable {
  package enum Answer: Sendable, Hashable {
    /// The addresses that the Service would get there. A Service that prefers two families gets one if the pool has no more.
    case offers([IPAddress])
    case refuses(PoolRefusal)
  }

  package var pool: String
  package var answer: Answer

  package init(pool: String, answer: Answer) {
    self.pool = pool
    self.answer = answer
  }

  /// Nil for a pool that has an address for the Service.
  package var refusal: PoolRefusal? {
    if case .refuses(let refusal) = answer { refusal } else { nil }
  }
}

/// Why a pool has no address for a Service.
package enum PoolRefusal: Sendable, Hashable {
  case onRequestOnly
  /// The pool serves these namespaces, sorted.
  case otherNamespaces([String])
  case otherLabels
  case lacksFamilies([AddressFamily])
  case full([AddressFamily], count: Int64)
  case onlyAvoidedLeft
  case onlyQuarantinedLeft
  /// Another Service holds the deciding address, and does not share it.
  case held(IPAddress, by: ServiceKey, SharingConflict)

  /// The change that lets the Service have an address of the pool.
  package enum Remedy: Sendable { case addAddresses, askForPool, editPool }

  /// The word for machines, the sentence for people about the pool, and what mends it.
  package var row: (word: String, sentence: String, remedy: Remedy) {
    switch self {
    case .onRequestOnly:
      ("onRequestOnly", "assigns addresses only on request (autoAssign: false)", .askForPool)
    case .otherNamespaces([]):
      ("otherNamespaces", "its namespaceSelectors do not match any namespace", .editPool)
    case .otherNamespaces(let names):
      (
        "otherNamespaces",
        "is restricted to namespace\(names.count == 1 ? "" : "s") \(names.listed)",
        .editPool
      )
    case .otherLabels:
      ("otherLabels", "its serviceSelectors do not match the Service's labels", .editPool)
    case .lacksFamilies(let families):
      ("lacksFamilies", "has no \(families.listed) addresses", .editPool)
    case .full(_, let count):
      (
        "full", count == 1 ? "its only address is in use" : "all \(count) addresses are in use",
        .addAddresses
      )
    case .onlyAvoidedLeft:
      (
        "onlyAvoidedLeft", "all free addresses end in .0 or .255 (avoidBuggyIPs: true)",
        .addAddresses
      )
    case .onlyQuarantinedLeft:
      ("onlyQuarantinedLeft", "all free addresses are in use by other hosts", .addAddresses)
    case .held(let address, let holder, let conflict):
      ("held", "\(address) is already assigned to \(holder), \(conflict)", .addAddresses)
    }
  }
}

extension Allocator {
  /// The answer of each pool to a Service that holds nothing and asks for no address, by the rules of ``allocate(_:)``.
  /// The pools that the allocator tries come first, in its order, then those that are not open to the Service. For a
  /// Service that requests a pool, the answer is about that pool only.
  package func verdicts(for request: ServiceRequest) -> [PoolVerdict] {
    if let name = request.requestedPool {
      return table.index(ofPool: name).map { [verdict(on: $0, for: request)] } ?? []
    }
    let all = (0..<table.poolCount).map { pool in
      (isOpen: isOpen(pool, to: request), verdict: verdict(on: pool, for: request))
    }
    return all.filter(\.isOpen).map(\.verdict) + all.filter { !$0.isOpen }.map(\.verdict)
  }

  private func isOpen(_ pool: Int, to request: ServiceRequest) -> Bool {
    table.pool(pool).autoAssign && (try? checkCompatibility(request, pool: pool)) != nil
  }

  private func verdict(on pool: Int, for request: ServiceRequest) -> PoolVerdict {
    let name = table.pool(pool).name
    guard table.pool(pool).autoAssign || request.requestedPool != nil else {
      return PoolVerdict(pool: name, answer: .refuses(.onRequestOnly))
    }
    do throws(AllocationError) {
      let placement = try firstPlacement(for: request, in: pool)
      return PoolVerdict(pool: name, answer: .offers(table.addresses(at: placement)))
    } catch {
      return PoolVerdict(pool: name, answer: .refuses(refusal(error, pool: pool, request)))
    }
  }

  /// - Parameter error: why ``firstPlacement(for:in:)`` found nothing in the pool.
  private func refusal(
    _ error: AllocationError, pool: Int, _ request: ServiceRequest
  ) -> PoolRefusal {
    let wanted = request.families.families
    switch error {
    case .namespaceNotServed:
      return .otherNamespaces(table.pool(pool).serviceAllocation?.namespaces?.sorted() ?? [])
    case .labelsNotSelected: return .otherLabels
    case .held(let address, let holder, let conflict):
      return .held(address, by: holder, conflict)
    case .quarantined: return .onlyQuarantinedLeft
    case .poolLacksFamilies(_, let families):
      return table.avoidsAny(of: pool, families) ? .onlyAvoidedLeft : .lacksFamilies(families)
    case .poolExhausted(_, let families):
      if hasQuarantined(in: pool, families) { return .onlyQuarantinedLeft }
      return table.avoidsAny(of: pool, families)
        ? .onlyAvoidedLeft : .full(families, count: table.capacity(of: pool, families))
    // The other errors concern requested addresses or several pools.
    default:
      assertionFailure("\(error) does not refer to a single pool")
      return .full(wanted, count: table.capacity(of: pool, wanted))
    }
  }

  private func hasQuarantined(in pool: Int, _ families: [AddressFamily]) -> Bool {
    quarantined.union(reserved).contains { address in
      families.contains(address.family) && services(on: address).isEmpty
        && table.place(of: address).map { table.pool(of: $0) == pool } ?? false
    }
  }
}
