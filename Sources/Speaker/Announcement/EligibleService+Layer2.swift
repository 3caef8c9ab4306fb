import ClusterConfiguration
package import NetworkAddresses

extension EligibleService {
  /// The L2Advertisements of its pool that select the Service, for any node.
  var l2Advertisements: [ConfiguredL2Advertisement] {
    pool.l2Advertisements.filter { $0.selectsService(labels: facts.labels) }
  }

  /// The interfaces on which nodes announce it on layer 2.
  package var layer2Interfaces: NameSelection { l2Advertisements.interfaceSelection }
}

extension [ConfiguredL2Advertisement] {
  /// Whether nodes answer ARP and NDP, which one of the advertisements is enough to ask for.
  var resolveAddresses: Bool { isEmpty || contains(where: \.resolvesAddresses) }

  /// Whether addresses stay with their node while its speaker restarts. One that moves them is enough to ask for it.
  var stayOnRestart: Bool { allSatisfy(\.staysOnRestart) }

  /// The interfaces of all of them, taken together.
  var interfaceSelection: NameSelection {
    map { $0.interfaces.isEmpty ? .all : .named(Set($0.interfaces)) }
      .reduce(.named([])) { $0.union($1) }
  }
}
