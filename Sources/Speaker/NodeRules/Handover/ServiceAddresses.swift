import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses

/// The addresses of the Services that this installation may announce from any node. An update takes time only for the
/// Services that have changed.
struct ServiceAddresses: Sendable {
  /// All but the nodes' own addresses, which never move and also receive other traffic.
  private(set) var movable: Set<IPAddress> = []
  /// A TCP port of each movable address that has one.
  private(set) var tcpPorts: [IPAddress: UInt16] = [:]
  /// The addresses that this node announces over any protocol, and on layer 2.
  private(set) var announced: Set<IPAddress> = []
  private(set) var announcedOnLayer2: Set<IPAddress> = []
  private var services: [IPAddress: [NamespacedName]] = [:]
  private var nodeAddresses: NodeAddresses?

  var all: [IPAddress] { Array(services.keys) }

  /// Returns the addresses that have appeared or disappeared, or whose entry in ``movable`` or ``tcpPorts`` has changed.
  mutating func update(in pass: Pass) -> Set<IPAddress> {
    var (affected, changed) = (Set<IPAddress>(), Set<IPAddress>())
    for (key, old) in pass.changes {
      let (before, after) = (old?.addresses ?? [], pass.services[key]?.addresses ?? [])
      affected.formUnion(before + after)
      for address in Set(before).symmetricDifference(after) {
        let others = services[address, default: []].filter { $0 != key }
        let users = after.contains(address) ? others + [key] : others
        services[address] = users.isEmpty ? nil : users
        if others.isEmpty { changed.insert(address) }
      }
    }
    let nodeAddresses = pass.overview.cluster.nodeAddresses
    if pass.hasNewOverview, exchange(&self.nodeAddresses, with: nodeAddresses) != nodeAddresses {
      affected.formUnion(services.keys)
    }
    for address in affected {
      let users = services[address, default: []].compactMap { pass.services[$0] }
      let isMovable = !users.isEmpty && nodeAddresses[address] == nil
      let port = isMovable ? users.compactMap(\.tcpPort).min() : nil
      if movable.contains(address) != isMovable || tcpPorts[address] != port {
        changed.insert(address)
        movable.set(address, isMember: isMovable)
        tcpPorts[address] = port
      }
      // An unchanged set keeps its storage, which makes the comparison with its copies free.
      let flags = (
        users.contains(where: \.isAnnounced), users.contains(where: \.isAnnouncedOnLayer2)
      )
      if flags != (announced.contains(address), announcedOnLayer2.contains(address)) {
        announced.set(address, isMember: flags.0)
        announcedOnLayer2.set(address, isMember: flags.1)
      }
    }
    return changed
  }
}
