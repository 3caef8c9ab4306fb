package import NetworkAddresses

/// The namespace and name of a Service.
package struct ServiceKey: Sendable, Hashable {
  package var namespace: String
  package var name: String

  package init(namespace: String, name: String) {
    self.namespace = namespace
    self.name = name
  }
}

extension ServiceKey: Comparable, CustomStringConvertible {
  package static func < (left: Self, right: Self) -> Bool {
    (left.namespace, left.name) < (right.namespace, right.name)
  }

  /// The key in the form `namespace/name`.
  package var description: String { "\(namespace)/\(name)" }
}

/// A protocol and port that a Service listens on. Two Services may share an address only if their ports do not
/// conflict. Node ports and target ports are ignored.
package struct ServicePort: Sendable, Hashable {
  package enum Transport: String, Sendable, Hashable, CaseIterable {
    case tcp = "TCP"
    case udp = "UDP"
    case sctp = "SCTP"
  }

  package var transport: Transport
  package var number: UInt16

  package init(_ transport: Transport, _ number: UInt16) {
    self.transport = transport
    self.number = number
  }
}

extension ServicePort: CustomStringConvertible {
  /// The protocol and port, such as `TCP/53`.
  package var description: String { "\(transport.rawValue)/\(number)" }
}

/// The properties that two Services must have in common to share an address.
package struct SharingIdentity: Sendable, Hashable {
  /// The value of the `allow-shared-ip` annotation; never empty.
  package var key: String
  /// The canonical Pod selector for `externalTrafficPolicy: Local`, or empty for `Cluster`.
  package var backendKey: String

  /// Returns `nil` if `key` is empty, which means that the Service does not share addresses.
  package init?(key: String, backendKey: String) {
    guard !key.isEmpty else { return nil }
    self.key = key
    self.backendKey = backendKey
  }

  /// The identity in a pool with `localSharing`, where only the traffic policy must match and not the selector.
  var ignoringSelector: SharingIdentity {
    var copy = self
    // Every canonical selector contains an equals sign, so this value is not a selector.
    if !backendKey.isEmpty { copy.backendKey = "*" }
    return copy
  }
}

/// The address families that a Service requests.
package enum FamilyRequirement: Sendable, Hashable {
  case single(AddressFamily)
  /// Both families, or one if no pool has both. `first` is the primary family, which is preferred if only one
  /// address is allocated.
  case preferDual(first: AddressFamily)
  /// Both families or no address at all.
  case requireDual

  /// The requested families, IPv4 first.
  package var families: [AddressFamily] { preferredChoice.families }
}

/// The properties of a Service that the allocator needs. The caller extracts them, so this module has no logic for
/// annotations or cluster IPs.
package struct ServiceRequest: Sendable, Hashable {
  package var service: ServiceKey
  package var labels: [String: String]
  package var ports: [ServicePort]
  package var sharing: SharingIdentity?
  package var families: FamilyRequirement
  /// The requested addresses, or empty if any address will do.
  package var requestedAddresses: [IPAddress]
  /// The requested pool.
  package var requestedPool: String?
  /// The pools that also satisfy the request for ``requestedPool``, in order of preference.
  package var alternativePools: [String] = []
  /// The number of addresses requested per family.
  package var addressesPerFamily = 1
  /// The addresses to try first, whatever the rank of their pool, in the order of the Service's status.
  package var preferredAddresses: [IPAddress] = []
  /// Whether the Service gets ``preferredAddresses`` from a backup, even if their pool sets `autoAssign: false`.
  package var isRestored = false
  /// The Service's own external IPs. The Service may hold them in addition to ``addressesPerFamily``.
  package var externalAddresses: [IPAddress] = []
  /// The mistake in the Service's annotations, if it could affect the addresses.
  package var misspelling: Misspelling?

  package init(
    service: ServiceKey, labels: [String: String] = [:], ports: [ServicePort],
    sharing: SharingIdentity? = nil, families: FamilyRequirement,
    requestedAddresses: [IPAddress] = [], requestedPool: String? = nil
  ) {
    self.service = service
    self.labels = labels
    self.ports = ports
    self.sharing = sharing
    self.families = families
    self.requestedAddresses = requestedAddresses
    self.requestedPool = requestedPool
  }
}

/// A misspelled request. A Service gets its first addresses only if the intended request would get them too.
package indirect enum Misspelling: Sendable, Hashable {
  /// - Parameters:
  ///   - replacement: The annotation that was meant.
  ///   - intended: The request with the mistake corrected, or `nil` if that request is invalid.
  case key(String, replacement: String, intended: ServiceRequest?)
}

extension AddressFamily {
  var other: AddressFamily { self == .ipv4 ? .ipv6 : .ipv4 }
}
