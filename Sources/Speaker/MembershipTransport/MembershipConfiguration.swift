import ErrorText
package import Membership
package import NetworkAddresses

/// The addresses of a member and its metadata.
package struct MembershipConfiguration: Sendable {
  /// Unique in the cluster; the Kubernetes node's.
  package var name: String
  /// The address for UDP and TCP. An unspecified address receives everywhere.
  package var bindAddress: IPAddress
  /// For UDP and TCP alike, here and with all peers; 0 for any free one.
  package var port: UInt16
  /// The address at which others reach this member, at the same port. Nil: the bound address, or when that is unspecified
  /// the source address of this machine's default route.
  package var advertisedAddress: IPAddress?
  /// At most 255 bytes. Clusters with different labels ignore each other.
  package var label = ""
  /// The first encrypts, all decrypt; none for a cluster in clear.
  package var keys: [GossipKey] = []
  /// At most ``Limits/metadata`` bytes, which all members receive.
  package var metadata: [UInt8] = []
  package var versions = ProtocolVersions()
  package var parameters = MemberlistParameters.lan

  package static let defaultPort: UInt16 = 7946

  package init(name: String, bindAddress: IPAddress, port: UInt16 = defaultPort) {
    self.name = name
    self.bindAddress = bindAddress
    self.port = port
  }

  func core(at address: MemberAddress) -> Memberlist.Configuration {
    var core = Memberlist.Configuration(name: name, address: address)
    core.label = label
    core.keys = keys
    core.metadata = metadata
    core.versions = versions
    core.parameters = parameters
    return core
  }
}

/// Why a member cannot begin.
package enum MembershipError: Error, Sendable {
  /// UDP or TCP cannot be bound.
  case bindFailed(address: IPAddress, port: UInt16, cause: any Error)
  /// The address bound to is unspecified, and no interface has one to advertise.
  case noAddressToAdvertise
  case badConfiguration(Memberlist.ConfigurationError)
  /// There are too many incoming connections.
  case tooManyStreams
}

extension MembershipError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .bindFailed(let address, let port, let cause):
      "memberlist cannot listen on \(address) port \(port) (UDP and TCP): \(cause.plainText)"
    case .noAddressToAdvertise:
      "memberlist has no address to advertise: bind it to a specific address instead of the wildcard address"
    case .badConfiguration(let error): "cannot start memberlist: \(error)"
    case .tooManyStreams: "memberlist has too many open connections"
    }
  }
}

/// The members as this one sees them at a moment.
package struct MembershipView: Sendable, Hashable {
  /// All members in the table, including this one, by name.
  package var members: [Member] = []
  /// The members about whose nodes more is known than gossip says.
  package var verdicts: [String: NodeVerdict] = [:]
  /// When those that are gone were last known to be alive, by name.
  package var lastSigns: [String: ContinuousClock.Instant] = [:]
  /// Peers that were named and have no address of this member's family, so that gossip cannot reach them: another source
  /// has to tell whether they are alive.
  package var outOfReach: Set<MemberAddress> = []
  /// Whether the first attempt to join has ended. A peer that is missing then did not run.
  package var isSettled = false
  /// 0 when this member is healthy, higher when its own probes fail.
  package var healthScore = 0

  package init() {}

  /// Those that count as members: alive or suspect, unless their node is dead, and those that will soon be back.
  package var present: [Member] {
    members.filter { verdicts[$0.name]?.isPresent ?? $0.state.isPresent }
  }

  /// The members that will soon be back, while their nodes forward traffic as before.
  package var absentees: Set<String> { Set(verdicts.filter(\.value.isPresent).keys) }

  /// The nodes of lost members whose kernels are silent, by name, with the last sign of life of each. A node stays in it until
  /// its speaker or its kernel is heard again, for ten minutes at most.
  package var deadNodes: [String: ContinuousClock.Instant] {
    verdicts.compactMapValues { verdict in
      guard case .dead(let since) = verdict else { return nil }
      return since
    }
  }
}
