import NetworkAddresses

/// The position of an address in the pool table. Slots sort in allocation order: by pool, then by block in
/// configuration order, then by offset.
struct PoolSlot: Hashable, Comparable {
  var block: Int
  var offset: UInt128

  static func < (left: Self, right: Self) -> Bool {
    (left.block, left.offset) < (right.block, right.offset)
  }
}

/// The slots of a Service's addresses, in the same order as in the Service's status. There is one slot per family,
/// unless the Service has several addresses per family.
struct Placement {
  var first: PoolSlot
  var additionalSlots: [PoolSlot] = []

  var all: [PoolSlot] { [first] + additionalSlots }
}

extension Placement {
  /// Returns `nil` if there are no slots.
  init?(_ slots: [PoolSlot]) {
    guard let first = slots.first else { return nil }
    self.init(first: first, additionalSlots: Array(slots.dropFirst()))
  }
}

/// A single address family, or both families.
enum FamilyChoice {
  case one(AddressFamily)
  case both

  /// The families, in the order of a new status.
  var families: [AddressFamily] {
    switch self {
    case .one(let family): [family]
    case .both: [.ipv4, .ipv6]
    }
  }
}

extension FamilyRequirement {
  /// The choice that satisfies the requirement in full.
  var preferredChoice: FamilyChoice {
    switch self {
    case .single(let family): .one(family)
    case .preferDual, .requireDual: .both
    }
  }

  /// Calls `attempt` with each acceptable choice in order of preference, and returns the first non-`nil` result.
  func firstResult<Result>(_ attempt: (FamilyChoice) -> Result?) -> Result? {
    if let result = attempt(preferredChoice) { return result }
    guard case .preferDual(let first) = self else { return nil }
    return attempt(.one(first)) ?? attempt(.one(first.other))
  }
}

/// One value per address family.
struct PerFamily<Value> {
  var ipv4: Value
  var ipv6: Value

  subscript(family: AddressFamily) -> Value {
    get { family == .ipv4 ? ipv4 : ipv6 }
    _modify {
      switch family {
      case .ipv4: yield &ipv4
      case .ipv6: yield &ipv6
      }
    }
  }
}

extension PerFamily: Sendable where Value: Sendable {}
