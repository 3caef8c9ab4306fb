import Announcement
import LinuxNetwork
import NetworkAddresses
import NodeRules

/// Counts the connections to each Service address, using a bounded amount of memory.
struct ConnectionCounter {
  typealias AddressPair = ConnectionScan.AddressPair

  /// The maximum number of client and Service address pairs that are counted separately. Any further clients count as
  /// external.
  static let pairLimit = 16_384
  /// The maximum number of clients whose route is looked up. The clients with the most connections are chosen.
  private static let routeLookupLimit = 256

  private var countsByAddress: [IPAddress: Int] = [:]
  private var countsByPair: [AddressPair: Int] = [:]

  mutating func add(from client: IPAddress, to service: IPAddress) {
    countsByAddress[service, default: 0] += 1
    let pair = AddressPair(client: client, service: service)
    if countsByPair.count < Self.pairLimit || countsByPair[pair] != nil {
      countsByPair[pair, default: 0] += 1
    }
  }

  /// Returns the number of external connections to each address. Connections from this node and its Pods are
  /// excluded, because their packets never arrive at another node.
  func externalConnectionCounts(links: [LinkAddress]) throws(LinuxError) -> [IPAddress: Int] {
    guard !countsByAddress.isEmpty else { return [:] }
    let interfaces = try NetworkInterface.all()
    return connectionCounts { client in
      (try? RouteLookup(to: client))?.isInternal(interfaces, links: links) ?? false
    }
  }

  /// Returns the links on which strict reverse path filtering (RFC 3704 §2.2) would drop forwarded packets, each with a
  /// client that shows it. The route to such a client uses another interface than the link.
  ///
  /// - Parameters:
  ///   - previous: The last result. Its clients are checked again, even if their connections have closed.
  ///   - routedAddresses: Service addresses outside of all `links`. Their clients are expected behind the default route.
  func filteredLinks(
    _ links: [LinkAddress], previous: [LinkAddress: AddressPair] = [:],
    routedAddresses: [IPAddress] = []
  ) throws(LinuxError) -> [LinkAddress: AddressPair] {
    let remote = routedAddresses.map {
      AddressPair(client: HandoverProbe.source(in: $0.family), service: $0)
    }
    let interfaces = try NetworkInterface.all()
    var filtered: [LinkAddress: AddressPair] = [:]
    // The ruleset can be large, so it is read only if it matters. If that fails, the link is not known to work.
    lazy var firewallFamilies = try? NetfilterSocket().reversePathFilterFamilies()
    for link in links {
      guard let interface = interfaces.first(where: { $0.has(link) }) else { continue }
      let pairs = (Array(previous.values) + remote + countsByPair.keys).filter {
        links.link(for: $0.service) == link
      }
      let asymmetricPair = pairs.prefix(Self.routeLookupLimit).first { pair in
        guard let route = try? RouteLookup(to: pair.client) else { return false }
        return route.interfaceIndex != interface.index
          && !route.isInternal(interfaces, links: links)
      }
      guard let asymmetricPair else { continue }
      let family = link.address.family
      if interface.hasStrictRPFilter(in: family) || firewallFamilies?.contains(family) != false {
        filtered[link] = asymmetricPair
      }
    }
    return filtered
  }

  /// Returns whether any of the links has a strict reverse path filter, so that ``filteredLinks(_:previous:routedAddresses:)``
  /// depends on the clients.
  static func hasStrictFilter(on links: [LinkAddress]) throws(LinuxError) -> Bool {
    let interfaces = try NetworkInterface.all()
    let firewallFamilies = try NetfilterSocket().reversePathFilterFamilies()
    return links.contains { link in
      firewallFamilies.contains(link.address.family)
        || interfaces.contains { $0.has(link) && $0.hasStrictRPFilter(in: link.address.family) }
    }
  }

  /// Returns the connection count for each address, excluding local clients. Addresses without connections are omitted.
  func connectionCounts(excluding isLocal: (IPAddress) -> Bool) -> [IPAddress: Int] {
    let clients = countsByPair.reduce(into: [IPAddress: Int]()) {
      $0[$1.key.client, default: 0] += $1.value
    }
    let busiest = clients.sorted { $0.value > $1.value }.prefix(Self.routeLookupLimit).map(\.key)
    let local = Set(busiest.filter(isLocal))
    var counts = countsByAddress
    for (pair, count) in countsByPair where local.contains(pair.client) {
      counts[pair.service, default: 0] -= count
    }
    return counts.filter { $0.value > 0 }
  }
}

extension ConnectionScan {
  /// Reads the conntrack table of the calling thread's network namespace.
  func run() throws(LinuxError) -> Result {
    var counter = ConnectionCounter()
    try NetfilterSocket().forEachTranslatedConnection {
      if addresses.contains($0.destination) { counter.add(from: $0.source, to: $0.destination) }
    }
    var result = Result(counts: try counter.externalConnectionCounts(links: network.links))
    result.filteredLinks = try counter.filteredLinks(
      network.links, previous: filteredLinks, routedAddresses: network.routedAddresses)
    if looksForStrictFilter {
      result.hasStrictFilter = (try? ConnectionCounter.hasStrictFilter(on: network.links)) == true
    }
    return result
  }
}

extension RouteLookup {
  /// Returns whether the destination is this node or one of its Pods. A Pod is directly reachable through a veth device
  /// or bridge that is not in `links`.
  fileprivate func isInternal(_ interfaces: [NetworkInterface], links: [LinkAddress]) -> Bool {
    guard !hasGateway, let interface = interfaces.first(where: { $0.index == interfaceIndex })
    else { return isLocal }
    return isLocal
      || ["veth", "bridge"].contains(interface.kind) && !links.contains(where: interface.has)
  }
}

extension NetworkInterface {
  fileprivate func hasStrictRPFilter(in family: AddressFamily) -> Bool {
    guard family == .ipv4 else { return false }
    let modes = ["all", name].compactMap {
      try? KernelParameter.readInteger("net/ipv4/conf/\($0)/rp_filter")
    }
    return modes.max() == 1
  }

  fileprivate func has(_ link: LinkAddress) -> Bool {
    addresses.contains { $0.address == link.address }
  }
}
