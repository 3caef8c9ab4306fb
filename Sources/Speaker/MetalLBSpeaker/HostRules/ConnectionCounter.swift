import Announcement
import LinuxNetwork
import NetworkAddresses

/// Counts the connections to each Service address, using a bounded amount of memory.
struct ConnectionCounter {
  private struct AddressPair: Hashable {
    var client: IPAddress
    var service: IPAddress
  }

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
  ///
  /// A client counts as a local Pod if it is directly reachable through a veth device or bridge that is not in
  /// `links`.
  func externalConnectionCounts(links: [LinkAddress]) throws(LinuxError) -> [IPAddress: Int] {
    guard !countsByAddress.isEmpty else { return [:] }
    let podInterfaces = try NetworkInterface.all().filter { interface in
      ["veth", "bridge"].contains(interface.kind)
        && !interface.addresses.contains { own in links.contains { $0.address == own.address } }
    }
    return connectionCounts { client in
      guard let route = try? RouteLookup(to: client) else { return false }
      return route.isLocal
        || !route.hasGateway && podInterfaces.contains { $0.index == route.interfaceIndex }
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
