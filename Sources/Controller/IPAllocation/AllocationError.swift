package import NetworkAddresses

/// The reason why an address cannot be allocated to a Service, with the details that a user needs.
package enum AllocationError: Error, Hashable {
  case unknownPool(String)
  case notInAnyPool(IPAddress)
  case avoidedAddress(IPAddress, pool: String)
  case quarantined(IPAddress)
  /// All free addresses are reserved because the cluster itself uses them, so they must be requested explicitly. The
  /// associated value is one such address.
  case onlyReservedLeft(IPAddress)
  /// The address is retained in case a deleted Service is recreated.
  case retained(IPAddress, for: ServiceKey)
  /// Another Service has given up the address or is about to, but its status may still list it.
  case lingering(IPAddress, on: ServiceKey)
  /// Another Service is about to lose its current address, and then gets this one.
  case setAside(IPAddress, for: ServiceKey)
  /// Another Service lists the address in its `externalIPs`, or received it from another controller.
  case usedExternally(IPAddress, by: ServiceKey)
  case differentPools(IPAddress, pool: String, IPAddress, otherPool: String)
  case notInRequestedPool(IPAddress, owner: String, requested: String)
  case familyMismatch(addresses: [IPAddress], expected: [AddressFamily])
  case namespaceNotAllowed(pool: String, namespace: String)
  case labelsNotSelected(pool: String)
  case poolMissingFamilies(pool: String, [AddressFamily])
  case poolExhausted(pool: String, [AddressFamily])
  /// Another Service holds the address, and the two may not share it.
  case held(IPAddress, by: ServiceKey, SharingConflict)
  case noEligiblePool
  case noPoolWithFamilies([AddressFamily])
  case noPoolWithBothFamilies
  case exhausted([AddressFamily])
  /// An additional address was requested, but the Service has no assignment that can be extended.
  case nothingToExtend
  /// The Service would get other addresses than with the annotation that this annotation or label stands for.
  case misspelledRequest(key: String, replacement: String)
}

/// The reason why two Services may not share an address.
package enum SharingConflict: Hashable, Sendable {
  /// The holder has no sharing key.
  case holderDoesNotShare
  /// The holder has a sharing key, but the requesting Service does not.
  case requesterDoesNotShare
  /// The sharing keys differ.
  case keyDiffers
  /// The keys match, but the traffic policies differ.
  case backendDiffers
  /// Both Services are `Local` and have different selectors, and the pool does not enable `localSharing`.
  case selectorDiffers
  /// The holder listens on the same port.
  case portConflict(ServicePort)
}

extension AllocationError: CustomStringConvertible {
  /// The machine-readable reason and the human-readable message for logs and `explain`.
  package var details: (reason: PendingReason, message: String) { details(for: .administrator) }

  /// Returns the machine-readable reason and the human-readable message. The switch is exhaustive so that a new case
  /// must define both.
  package func details(for audience: Audience) -> (reason: PendingReason, message: String) {
    switch self {
    case .unknownPool(let pool): (.unknownPool, "pool \"\(pool)\" does not exist")
    case .notInAnyPool(let address): (.addressNotInPool, "\(address) is not in any pool")
    case .avoidedAddress(let address, let pool):
      (
        .addressNotInPool,
        "\(address) ends in .0 or .255, and pool \"\(pool)\" excludes such addresses (avoidBuggyIPs)"
      )
    case .quarantined(let address):
      (.addressHeld, "\(address) is in use by another host on the network")
    case .onlyReservedLeft(let address):
      (
        .poolsFull,
        "no available IPs: the remaining addresses, such as \(address), belong to a node, the API server, the platform or the Service network, or are the network or broadcast address of a node's subnet; add other addresses to the pool, or request one of these with the metallb.io/loadBalancerIPs annotation"
      )
    case .retained(let address, let service) where !audience.mayKnow(service):
      (
        .addressHeld,
        "\(address) is retained for a deleted Service in another namespace; use a different address, or ask an administrator to release it as shown by 'metallb explain \(address)'"
      )
    case .retained(let address, let service):
      (
        .addressHeld,
        "\(address) is retained for the deleted Service \(service); use a different address, or ask an administrator to release it by removing the key \(service.namespace).\(service.name) from the ConfigMap metallb-retained-addresses"
      )
    case .lingering(let address, let service):
      (.addressHeld, "\(address) is still listed in the status of \(audience.name(of: service))")
    case .setAside(let address, let service):
      (
        .addressHeld,
        "\(address) is reserved for \(audience.name(of: service)), whose current address is expiring"
      )
    case .usedExternally(let address, let service):
      (
        .addressHeld,
        "\(address) is in use by \(audience.name(of: service)), which has it in spec.externalIPs or got it from another controller"
      )
    case .differentPools(let first, let firstPool, let second, let secondPool):
      (
        .addressNotInPool,
        "\(first) is in pool \"\(firstPool)\" and \(second) is in pool \"\(secondPool)\": both addresses must come from the same pool"
      )
    case .notInRequestedPool(let address, let owner, let requested):
      (
        .addressNotInPool,
        "\(address) is in pool \"\(owner)\", not in the requested pool \"\(requested)\""
      )
    case .familyMismatch(let addresses, let expected):
      (
        .familyMismatch,
        "the IP families of \(addresses.formattedList) do not match the Service, which requires \(expected.formattedList)"
      )
    case .namespaceNotAllowed(let pool, let namespace):
      (.noPoolFits, "pool \"\(pool)\" is not available to namespace \"\(namespace)\"")
    case .labelsNotSelected(let pool):
      (.noPoolFits, "the Service's labels do not match the serviceSelectors of pool \"\(pool)\"")
    case .poolMissingFamilies(let pool, let families):
      (
        .familyMismatch,
        "no available IPs: pool \"\(pool)\" has no \(families.formattedList) addresses"
      )
    case .poolExhausted(let pool, let families):
      (
        .poolsFull,
        "no available IPs: all \(families.formattedList) addresses in pool \"\(pool)\" are in use"
      )
    case .held(let address, let holder, let conflict):
      (.addressHeld, "\(address) is already assigned to \(audience.name(of: holder)), \(conflict)")
    case .noEligiblePool:
      (
        .noPoolFits,
        "no available IPs: no pool with autoAssign enabled matches the Service's namespace and labels"
      )
    case .noPoolWithFamilies(let families):
      (
        .familyMismatch,
        "no available IPs: no eligible pool has \(families.formattedList) addresses"
      )
    case .noPoolWithBothFamilies:
      (
        .familyMismatch,
        "no available IPs: no eligible pool has both IPv4 and IPv6 addresses"
      )
    case .exhausted(let families):
      (
        .poolsFull,
        "no available IPs: all \(families.formattedList) addresses in the eligible pools are in use"
      )
    case .nothingToExtend:
      (.noPoolFits, "the Service has no assignment that can be extended")
    case .misspelledRequest(let key, let replacement):
      (
        .invalidRequest,
        "\(key) looks like a request but has no effect, so the Service would get a different address than intended: use the annotation \(replacement) instead, or remove it"
      )
    }
  }

  package var description: String { details.message }
}

/// A machine-readable reason why a Service has no address. Related errors share a reason.
package enum PendingReason: Sendable, Hashable {
  case noPool, noPoolFits, poolsFull, addressHeld, addressNotInPool, unknownPool, familyMismatch
  case invalidRequest, controllerUnresponsive
}

extension Collection where Element: CustomStringConvertible {
  /// The elements as an English list: `a`, `a and b`, `a, b and c`. A long list shows the first five and the number
  /// remaining.
  var formattedList: String {
    var items = map(\.description)
    if items.count > 6 { items = items.prefix(5) + ["\(items.count - 5) more"] }
    guard let last = items.popLast(), !items.isEmpty else { return map(\.description).joined() }
    return "\(items.joined(separator: ", ")) and \(last)"
  }
}

extension SharingConflict: CustomStringConvertible {
  /// A clause that completes "10.0.0.5 is already assigned to ns/a, …".
  package var description: String {
    switch self {
    case .holderDoesNotShare: "which does not allow sharing"
    case .requesterDoesNotShare: "which shares it only with Services that have the same sharing key"
    case .keyDiffers: "which has a different sharing key"
    case .backendDiffers: "which has a different externalTrafficPolicy or selector"
    case .selectorDiffers:
      "which has a different selector; with externalTrafficPolicy Local, this requires spec.extensions.localSharing: Enabled in the pool"
    case .portConflict(let port): "which also uses port \(port)"
    }
  }
}
