import Announcement
package import NetworkAddresses

/// Counts the connections to each Service address, using a bounded amount of memory.
package struct ConnectionCounter {
  typealias AddressPair = ConnectionScan.AddressPair

  /// The maximum number of client and Service address pairs that are counted separately. Any further clients count as
  /// external.
  static let pairLimit = 16_384
  /// The maximum number of clients whose route is looked up. The clients with the most connections are chosen.
  private static let routeLookupLimit = 256

  private let scan: ConnectionScan
  private var countsByAddress: [IPAddress: Int] = [:]
  private var countsByPair: [AddressPair: Int] = [:]

  package init(_ scan: ConnectionScan) { self.scan = scan }

  package mutating func add(from client: IPAddress, to service: IPAddress) {
    guard scan.addresses.contains(service) else { return }
    countsByAddress[service, default: 0] += 1
    let pair = AddressPair(client: client, service: service)
    if countsByPair.count < Self.pairLimit || countsByPair[pair] != nil {
      countsByPair[pair, default: 0] += 1
    }
  }

  /// Returns the result of the scan.
  ///
  /// - Parameters:
  ///   - route: Returns the node's route to a client, or nil if it has none.
  ///   - isStrict: Returns whether an interface has a strict reverse path filter (RFC 3704 §2.2). It is called only if
  ///     that matters, because a firewall's ruleset can be large.
  package func result(
    interfaces: [NodeInterface], route: (IPAddress) -> ClientRoute?,
    isStrict: (NodeInterface, AddressFamily) -> Bool
  ) -> ConnectionScan.Result {
    let links = scan.network.links
    let own = links.map(\.address)
    var result = ConnectionScan.Result(
      counts: counts { route($0)?.isInternal(interfaces, links: own) == true })
    // The clients of an address outside of all links are expected behind the default route.
    let remote = scan.network.routedAddresses.map {
      AddressPair(client: HandoverProbe.source(in: $0.family), service: $0)
    }
    for link in links {
      guard let interface = interfaces.first(where: { $0.has(link.address) }) else { continue }
      let pairs = (Array(scan.filteredLinks.values) + remote + countsByPair.keys).filter {
        links.link(for: $0.service) == link
      }
      let asymmetricPair = pairs.prefix(Self.routeLookupLimit).first { pair in
        guard let route = route(pair.client) else { return false }
        return route.interface != interface.name && !route.isInternal(interfaces, links: own)
      }
      guard asymmetricPair != nil || scan.looksForStrictFilter,
        isStrict(interface, link.address.family)
      else { continue }
      (result.filteredLinks[link], result.hasStrictFilter) = (asymmetricPair, true)
    }
    return result
  }

  /// Returns the count of each address that has external clients. The packets of this node and its Pods never arrive at
  /// another node.
  private func counts(excluding isInternal: (IPAddress) -> Bool) -> [IPAddress: Int] {
    let clients = countsByPair.reduce(into: [IPAddress: Int]()) {
      $0[$1.key.client, default: 0] += $1.value
    }
    let busiest = clients.sorted { $0.value > $1.value }.prefix(Self.routeLookupLimit).map(\.key)
    let local = Set(busiest.filter(isInternal))
    var counts = countsByAddress
    for (pair, count) in countsByPair where local.contains(pair.client) {
      counts[pair.service, default: 0] -= count
    }
    return counts.filter { $0.value > 0 }
  }
}

/// The route from a node to a client.
package struct ClientRoute: Sendable {
  let interface: String?
  let hasGateway: Bool
  /// Whether the client's address is one of the node's own.
  let isLocal: Bool

  package init(interface: String?, hasGateway: Bool = false, isLocal: Bool = false) {
    (self.interface, self.hasGateway, self.isLocal) = (interface, hasGateway, isLocal)
  }

  /// Returns whether the client is this node or one of its Pods.
  fileprivate func isInternal(_ interfaces: [NodeInterface], links: [IPAddress]) -> Bool {
    isLocal
      || !hasGateway && interfaces.contains { $0.name == interface && $0.leadsToPods(links: links) }
  }
}
