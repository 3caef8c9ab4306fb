import ErrorText
package import Membership
package import NetworkAddresses

/// The configuration of a member, including its addresses and metadata.
package struct MembershipConfiguration: Sendable {
  /// The member's name, which is the name of its Kubernetes node. It must be unique in the cluster.
  package var name: String
  /// The address to bind for UDP and TCP. The unspecified address listens on all interfaces.
  package var bindAddress: IPAddress
  /// The UDP and TCP port of this member and of all peers. Use 0 for any free port.
  package var port: UInt16
  /// The address to advertise to other members. The advertised port is the same as the listening port.
  ///
  /// Defaults to the bind address. If the bind address is unspecified, the source address of the default route is
  /// used.
  package var advertisedAddress: IPAddress?
  /// The cluster label, at most 255 bytes. Clusters with different labels ignore each other.
  package var label = ""
  /// The gossip keys. The first key encrypts by default, and any key can decrypt. An empty list disables encryption.
  package var keys: [GossipKey] = []
  /// The metadata that this member publishes to the cluster, at most `Limits.maximumMetadataSize` bytes.
  package var metadata: [UInt8] = []
  package var versions = ProtocolVersions()
  package var parameters = MemberlistParameters.lan

  package static let defaultPort: UInt16 = 7946

  package init(name: String, bindAddress: IPAddress, port: UInt16 = defaultPort) {
    self.name = name
    self.bindAddress = bindAddress
    self.port = port
  }

  func stateMachineConfiguration(address: MemberAddress) -> MembershipStateMachine.Configuration {
    var configuration = MembershipStateMachine.Configuration(name: name, address: address)
    configuration.label = label
    configuration.keys = keys
    configuration.metadata = metadata
    configuration.versions = versions
    configuration.parameters = parameters
    return configuration
  }
}

/// An error that prevents a member from starting or from accepting a connection.
package enum MembershipError: Error, Sendable {
  /// The UDP or TCP socket cannot be bound.
  case bindFailed(address: IPAddress, port: UInt16, cause: any Error)
  /// The bind address is unspecified, and no interface has an address to advertise.
  case noAddressToAdvertise
  case invalidConfiguration(MembershipStateMachine.ConfigurationError)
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
    case .invalidConfiguration(let error): "cannot start memberlist: \(error)"
    case .tooManyStreams: "memberlist has too many open connections"
    }
  }
}

/// A snapshot of the cluster as seen by this member.
package struct MembershipView: Sendable, Hashable {
  /// All members in the table, including this one, sorted by name.
  package var members: [Member] = []
  /// The health of each node, keyed by member name. A member is listed only if its node's health overrides its
  /// gossip state.
  package var nodeHealth: [String: NodeHealth] = [:]
  /// The time at which each departed member was last known to be alive, by name.
  package var lastSeen: [String: ContinuousClock.Instant] = [:]
  /// The configured peers that gossip cannot reach because they have no address in this member's IP family. Their
  /// liveness has to come from another source.
  package var unreachablePeers: Set<MemberAddress> = []
  /// The configured peers that respond, but cannot join because they share no key with this member.
  package var peersWithOtherKey: Set<MemberAddress> = []
  /// The final metadata of members that left before this member joined, keyed by member name.
  package var departedMemberMetadata: [String: [UInt8]] = [:]
  /// Whether the initial join has finished. A peer that has not joined by then is assumed not to be running.
  package var isInitialJoinComplete = false
  /// The local health score. It is 0 when this member is healthy, and rises when outgoing probes fail.
  package var healthScore = 0

  package init() {}

  /// The members that count as part of the cluster: alive or suspect members whose node is not dead, and members that
  /// are expected back soon.
  package var presentMembers: [Member] {
    members.filter { nodeHealth[$0.name]?.isPresent ?? $0.state.isPresent }
  }

  /// The time when each dead node was last known to be alive, keyed by node name. A node is dead if its kernel does
  /// not respond.
  ///
  /// A node is removed when its speaker or kernel responds again, or after ten minutes.
  package var deadNodes: [String: ContinuousClock.Instant] {
    nodeHealth.compactMapValues { health in
      guard case .dead(let since) = health else { return nil }
      return since
    }
  }
}
