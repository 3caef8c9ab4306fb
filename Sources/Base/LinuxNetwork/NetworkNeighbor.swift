import CLinuxNetwork
package import NetworkAddresses

/// An entry in the kernel's neighbor table, as described by RTM_NEWNEIGH.
package struct NetworkNeighbor: Hashable, Sendable {
  package var address: IPAddress
  package var macAddress: MACAddress
  /// The index of the interface through which the neighbor is reached.
  package var interfaceIndex: Int32

  /// Returns the neighbors in the calling thread's network namespace. Entries may be missing if many change during the
  /// call.
  package static func all() throws(LinuxError) -> [NetworkNeighbor] {
    let socket = try OwnedDescriptor(cln_route_socket(0), "open route socket")
    let request = RouteRequest.neighbors.encode(sequence: 1)
    var neighbors: [NetworkNeighbor] = []
    try socket.exchange(request, "read neighbor table") { type, payload in
      guard case .neighbor(let neighbor)? = RouteMessage.Body.decode(type: type, payload: payload)
      else { return }
      neighbors.append(neighbor)
    }
    return neighbors
  }
}
