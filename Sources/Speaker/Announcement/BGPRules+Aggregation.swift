package import ClusterConfiguration
package import NetworkAddresses

/// An aggregate that a BGPAdvertisement asks for and that is not announced. The node announces single addresses instead.
package struct DeclinedAggregate: Sendable, Hashable {
  package enum Reason: Sendable, Hashable {
    /// `externalTrafficPolicy: Local`: routers would also send clients to nodes without an endpoint.
    case localPolicy
    /// The aggregate contains addresses of nodes, and is more specific than the prefix of their link. Routers would reach all
    /// nodes through the one that announces it.
    case holdsNodes
  }

  package var prefix: CIDRBlock
  package var advertisement: ConfigurationObject
  package var reason: Reason

  package init(_ prefix: CIDRBlock, of advertisement: ConfigurationObject, _ reason: Reason) {
    self.prefix = prefix
    self.advertisement = advertisement
    self.reason = reason
  }
}

extension DeclinedAggregate {
  /// One sentence for users, with the field to change.
  package var explanation: String {
    let field = prefix.family == .ipv4 ? "aggregationLength" : "aggregationLengthV6"
    let reason =
      switch reason {
      case .localPolicy:
        "because externalTrafficPolicy is Local, routers would also send traffic for \(prefix) to nodes that have no endpoint"
      case .holdsNodes:
        "\(prefix) contains node addresses, which routers could no longer reach directly"
      }
    return
      "\(reason): ignoring spec.\(field) of \(advertisement) and advertising host routes instead"
  }
}

extension BGPRules {
  /// The prefix for one address; nil when another advertisement already covers the address for the same peers.
  ///
  /// - Parameter all: the advertisements by which this node announces the Service.
  func prefix(
    of address: IPAddress, _ service: ServiceFacts, _ advertisement: ConfiguredBGPAdvertisement,
    among all: [ConfiguredBGPAdvertisement], _ cluster: ClusterView
  ) -> (prefix: CIDRBlock?, declined: DeclinedAggregate?) {
    let width = address.family.bitWidth
    let length = advertisement.aggregationLength(for: address.family)
    guard length < width, let aggregate = CIDRBlock(address, prefixLength: length) else {
      return (CIDRBlock(address, prefixLength: length), nil)
    }
    // Routers prefer the routes of single addresses, so an additional aggregate does no harm.
    let isAccompanied = all.contains { other in
      other.aggregationLength(for: address.family) == width
        && (other.peers.isEmpty
          || !advertisement.peers.isEmpty && Set(advertisement.peers).isSubset(of: other.peers))
    }
    let reason: DeclinedAggregate.Reason
    if cutsOffNodes(aggregate, cluster) {
      reason = .holdsNodes
    } else if service.isLocal, !isAccompanied {
      reason = .localPolicy
    } else {
      return (aggregate, nil)
    }
    return (
      isAccompanied ? nil : CIDRBlock(address),
      DeclinedAggregate(aggregate, of: advertisement.source, reason)
    )
  }

  /// Whether routers would prefer the aggregate to their present route to some node.
  ///
  /// Every Node counts, also one that is down, so that the answer stays while nodes come and go.
  private func cutsOffNodes(_ aggregate: CIDRBlock, _ cluster: ClusterView) -> Bool {
    let own = cluster.nodes[node]?.addresses ?? []
    return cluster.nodes.values.contains { other in
      other.addresses.contains { address in
        guard aggregate.contains(address) else { return false }
        // Links of other nodes mostly have the same prefix length.
        let link = linkLength(of: [address]) ?? linkLength(of: own)
        return aggregate.prefixLength > link ?? 0
      }
    }
  }

  /// The length of the most specific network of this node that contains one of the addresses.
  private func linkLength(of addresses: [IPAddress]) -> Int? {
    let lengths = (networks ?? []).filter { network in addresses.contains { network.contains($0) } }
      .map(\.prefixLength)
    // DHCPv6 assigns single addresses, on links with the usual /64 (RFC 4291 §2.5.4).
    return lengths.max().map { $0 == 128 ? 64 : $0 }
  }
}

extension ValidatedConfiguration {
  /// Whether any BGPAdvertisement aggregates addresses.
  package var hasAggregates: Bool {
    pools.contains { pool in
      pool.bgpAdvertisements.contains { advertisement in
        AddressFamily.allCases.contains { advertisement.aggregationLength(for: $0) < $0.bitWidth }
      }
    }
  }
}
