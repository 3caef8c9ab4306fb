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
    try socket.sendNetlink(request, operation: "send route request")
    var neighbors: [NetworkNeighbor] = []
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let length = cln_route_receive(socket.rawValue, &buffer, UInt32(buffer.count))
      // The kernel generates the dump synchronously during each read, so there is no need to wait for data.
      let count = min(Int(try LinuxError.check(length, "read neighbor table")), buffer.count)
      for message in RouteMessage.decode(buffer.span.bytes.extracting(0..<count)) {
        switch message.body {
        case .neighbor(let neighbor): neighbors.append(neighbor)
        case .done: return neighbors
        case .acknowledgment(let code) where code != 0:
          throw LinuxError("read neighbor table", code: code)
        case .acknowledgment, .link, .linkRemoved, .address, .addressRemoved, .other: continue
        }
      }
    }
  }
}
