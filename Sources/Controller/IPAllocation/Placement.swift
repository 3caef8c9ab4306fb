import NetworkAddresses

/// The position of an address in the pool table. Places sort in allocation order: by pool, then by block in
/// configuration order, then by offset.
struct Place: Hashable, Comparable {
  var block: Int
  var offset: UInt128

  static func < (left: Self, right: Self) -> Bool {
    (left.block, left.offset) < (right.block, right.offset)
  }
}

/// The places of a Service's addresses, in status order. There are one or two, or more if the Service has several
/// addresses per family.
struct Placement {
  var first: Place
  var second: Place?
  var further: [Place] = []

  var all: [Place] { [first] + (second.map { [$0] } ?? []) + further }
}

extension Placement {
  /// Returns `nil` if there are no places.
  init?(_ places: [Place]) {
    guard let first = places.first else { return nil }
    self.init(first: first, second: places.dropFirst().first, further: Array(places.dropFirst(2)))
  }
}

/// A single address family, or both families in a given order.
enum FamilyChoice {
  case one(AddressFamily)
  case both(first: AddressFamily)

  /// The families in status order.
  var families: [AddressFamily] {
    switch self {
    case .one(let family): [family]
    case .both(let first): [first, first.other]
    }
  }
}

extension FamilyDemand {
  /// The choice that satisfies the demand in full.
  var fullChoice: FamilyChoice {
    switch self {
    case .single(let family): .one(family)
    case .preferDual(let first), .requireDual(let first): .both(first: first)
    }
  }

  /// Tries the choices that satisfy the demand, the best first, until `attempt` succeeds.
  func firstResult<Result>(_ attempt: (FamilyChoice) -> Result?) -> Result? {
    if let result = attempt(fullChoice) { return result }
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
