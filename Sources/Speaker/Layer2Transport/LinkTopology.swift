import LinuxNetwork
import NetworkAddresses

/// The relations between the interfaces of a node: masters and their ports, and VLANs and their parents.
///
/// A bridge keeps its carrier as long as any port has one, and an Open vSwitch bridge always does. This type finds
/// out whether such an interface is cut off from the physical network. It reports a failure only if that is certain.
struct LinkTopology {
  private let interfacesByIndex: [Int32: NetworkInterface]
  private let portsByMaster: [Int32: [NetworkInterface]]

  /// The kinds of ports that lead to the physical network. A NIC has no kind.
  private static let uplinkKinds: Set<String?> = [nil, "dsa", "bond", "team", "vlan", "macvlan"]
  /// The kinds of ports that normally lead to a container or a virtual machine on this node.
  private static let guestKinds: Set<String?> = ["veth", "netkit", "tun", "dummy"]

  init(_ interfaces: [NetworkInterface]) {
    interfacesByIndex = Dictionary(interfaces.map { ($0.index, $0) }) { first, _ in first }
    portsByMaster = interfaces.reduce(into: [:]) { ports, interface in
      if let master = interface.master { ports[master, default: []].append(interface) }
    }
  }

  subscript(index: Int32) -> NetworkInterface? { interfacesByIndex[index] }

  /// Returns the bridge, bond, VRF or Open vSwitch datapath that an interface belongs to.
  func master(of interface: NetworkInterface) -> NetworkInterface? {
    interface.master.flatMap { self[$0] }
  }

  /// Returns the names of an interface's uplinks if all of them have failed, and otherwise an empty array.
  func failedUplinks(of interface: NetworkInterface) -> [String] {
    failedUplinks(of: interface, visited: []).sorted()
  }

  /// - Parameter visited: The interfaces above this one. Open vSwitch can have ports that are built on its own bridges.
  private func failedUplinks(of interface: NetworkInterface, visited: Set<Int32>) -> [String] {
    guard !visited.contains(interface.index) else { return [] }
    let visited = visited.union([interface.index])
    var ports: [NetworkInterface]
    switch interface.kind {
    case "vlan", "macvlan", "ipvlan":
      let parent = interface.parent.flatMap { self[$0] }
      return parent.map { failedUplinks(of: $0, visited: visited) } ?? []
    case "bridge", "bond", "team":
      ports = portsByMaster[interface.index] ?? []
    case "openvswitch":
      // The kernel has one datapath for all bridges, and does not record to which bridge a port belongs.
      ports = portsByMaster.filter { self[$0.key]?.kind == "openvswitch" }.flatMap(\.value)
      // A bridge that has the MAC address of a NIC stands in for that NIC. Tunnels belong to other bridges.
      let uplinks = ports.filter { Self.uplinkKinds.contains($0.kind) }
      if uplinks.contains(where: { $0.macAddress == interface.macAddress }) { ports = uplinks }
    default: return []
    }
    // Any port that is not a guest, such as a tunnel, may be the path to the clients.
    let hasPath = ports.contains {
      !Self.guestKinds.contains($0.kind) && $0.flags.contains(.running)
        && failedUplinks(of: $0, visited: visited).isEmpty
    }
    return hasPath ? [] : ports.filter { Self.uplinkKinds.contains($0.kind) }.map(\.name)
  }
}
