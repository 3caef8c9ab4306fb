package import NetworkAddresses

/// A validated address pool. Its blocks do not overlap each other or those of another pool.
package struct Pool: Sendable, Hashable {
  package var name: String
  /// The blocks in configuration order, with ranges split into CIDR blocks. Addresses are allocated in this order,
  /// lowest first.
  package var blocks: [CIDRBlock]
  /// Whether the pool is used for Services that request no specific pool or address.
  package var autoAssign: Bool
  /// Whether IPv4 addresses that end in `.0` or `.255` are excluded.
  package var avoidBuggyIPs: Bool
  /// The Services that the pool is restricted to, or `nil` for an unpinned pool.
  package var serviceAllocation: ServiceAllocation?
  /// The time for which a deleted Service's addresses stay reserved. If it is `nil`, they are not reserved.
  package var retainFor: Duration?
  /// Whether `Local` Services with different selectors may share an address.
  package var allowsLocalSharing: Bool
  package var advertising: Advertising

  /// How the addresses of a pool are announced.
  package enum Advertising: Sendable, Hashable {
    /// No advertisement selects the pool.
    case unadvertised
    /// One node announces each address, possibly in addition to BGP.
    case layer2
    case bgpOnly
  }

  /// The precedence of a pool in automatic allocation. A lower rank is tried first.
  package enum Rank: Sendable, Comparable {
    /// The pool has a `serviceAllocation`. A priority of 0 counts as the highest number.
    case pinned(priority: Int)
    case unpinned
    /// The pool sets `autoAssign: false`.
    case onRequest
  }

  var rank: Rank {
    guard autoAssign else { return .onRequest }
    guard let priority = serviceAllocation?.priority else { return .unpinned }
    return .pinned(priority: priority == 0 ? .max : priority)
  }

  package init(
    name: String, blocks: [CIDRBlock], autoAssign: Bool = true, avoidBuggyIPs: Bool = false,
    serviceAllocation: ServiceAllocation? = nil, retainFor: Duration? = nil,
    allowsLocalSharing: Bool = false, advertising: Advertising = .layer2
  ) {
    self.advertising = advertising
    self.allowsLocalSharing = allowsLocalSharing
    self.retainFor = retainFor
    self.name = name
    self.blocks = blocks
    self.autoAssign = autoAssign
    self.avoidBuggyIPs = avoidBuggyIPs
    self.serviceAllocation = serviceAllocation
  }
}

/// The Services that a pool is pinned (restricted) to. Pinned pools are tried before unpinned pools.
package struct ServiceAllocation: Sendable, Hashable {
  /// The pool's priority. Lower values are tried first, except that 0 is tried last.
  package var priority: Int
  /// The namespaces that the pool serves. `nil` means all namespaces, and an empty set means none.
  package var namespaces: Set<String>?
  /// Label selectors, at least one of which must match the Service. Empty means no restriction.
  package var serviceSelectors: [ServiceSelector]

  package init(
    priority: Int = 0, namespaces: Set<String>? = nil, serviceSelectors: [ServiceSelector] = []
  ) {
    self.priority = priority
    self.namespaces = namespaces
    self.serviceSelectors = serviceSelectors
  }

  func matches(namespace: String) -> Bool {
    namespaces?.contains(namespace) ?? true
  }

  func matches(labels: [String: String]) -> Bool {
    serviceSelectors.isEmpty || serviceSelectors.contains { $0.matches(labels) }
  }
}

/// A label selector: all requirements must hold.
package struct ServiceSelector: Sendable, Hashable {
  package enum Requirement: Sendable, Hashable {
    case isIn(key: String, values: Set<String>)
    case isNotIn(key: String, values: Set<String>)
    case exists(key: String)
    case doesNotExist(key: String)
  }

  package var requirements: [Requirement]

  package init(_ requirements: [Requirement]) {
    self.requirements = requirements
  }

  package func matches(_ labels: [String: String]) -> Bool {
    requirements.allSatisfy { requirement in
      switch requirement {
      case .isIn(let key, let values): labels[key].map(values.contains) ?? false
      // As in Kubernetes, an absent label is not in any set.
      case .isNotIn(let key, let values): labels[key].map { !values.contains($0) } ?? true
      case .exists(let key): labels[key] != nil
      case .doesNotExist(let key): labels[key] == nil
      }
    }
  }
}

/// The address counts of a pool. A shared address is counted once, and counts saturate at `Int64.max`.
package struct PoolCounters: Sendable, Hashable {
  package struct Family: Sendable, Hashable {
    /// The number of addresses that the pool may assign.
    package var capacity: Int64 = 0
    /// The number of assigned addresses.
    package var assigned: Int64 = 0
    /// The number of free addresses, saturating at `Int64.max`.
    package var available: Int64 = 0
  }

  package var ipv4 = Family()
  package var ipv6 = Family()
}
