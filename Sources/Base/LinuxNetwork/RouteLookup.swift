import CLinuxNetwork
package import NetworkAddresses

/// The route to a destination in the kernel's current routing tables (`ip route get`).
package struct RouteLookup: Hashable, Sendable {
  /// The index of the egress interface.
  package var interfaceIndex: Int32
  /// Whether packets go through a gateway, which means that the destination is not on-link.
  package var hasGateway: Bool
  /// Whether the destination is an address of this host.
  package var isLocal: Bool

  /// Queries the kernel in the calling thread's network namespace. The call does not block.
  ///
  /// - Parameters:
  ///   - source: A local source address, which policy routing rules may match.
  ///   - device: The index of the VRF or interface that packets must use.
  package init(
    to destination: IPAddress, from source: IPAddress? = nil, device: Int32? = nil
  ) throws(LinuxError) {
    let socket = try OwnedDescriptor(cln_route_socket(0), "open route socket")
    let request = Self.encodeRequest(to: destination, from: source, device: device)
    try socket.sendNetlink(request, operation: "send route request")
    var buffer = [UInt8](repeating: 0, count: 1 << 13)
    let length = cln_route_receive(socket.rawValue, &buffer, UInt32(buffer.count))
    let count = min(Int(try LinuxError.check(length, "read route")), buffer.count)
    self = try Self(decoding: buffer.span.bytes.extracting(0..<count))
  }

  /// Encodes an RTM_GETROUTE request: a struct nlmsghdr, a struct rtmsg, and the attributes.
  static func encodeRequest(to destination: IPAddress, from source: IPAddress?, device: Int32?)
    -> [UInt8]
  {
    var attributes = NetfilterWriter()
    attributes.writeAttribute(RTA_DST, destination.bytes)
    if let source { attributes.writeAttribute(RTA_SRC, source.bytes) }
    if let device { attributes.writeAttribute(RTA_OIF, [UInt8](hostOrder: device)) }
    let width = UInt8(destination.family.bitWidth)
    // Set the family and the destination and source prefix lengths. The other fields are zero.
    let fields: [UInt8] = [destination.family.socketFamilyByte, width, source == nil ? 0 : width]
    let payload = fields + [UInt8](repeating: 0, count: 9) + attributes.bytes
    return NetlinkHeader.encodeRequest(type: RTM_GETROUTE, flags: 0, sequence: 1, payload: payload)
  }

  /// Decodes the kernel's response.
  init(decoding datagram: RawSpan) throws(LinuxError) {
    guard let type = datagram.hostUInt16(at: 4), datagram.byteCount >= 28 else {
      throw LinuxError("read route", code: EBADMSG)
    }
    guard Int(type) == Int(RTM_NEWROUTE) else {
      let code = Int32(truncatingIfNeeded: datagram.hostUInt32(at: 16) ?? 0)
      throw LinuxError("look up route", code: code < 0 ? 0 &- code : EBADMSG)
    }
    let attributes = NetlinkAttributes(datagram, from: 28)
    guard let range = attributes[Int(RTA_OIF.rawValue)],
      let interface = datagram.extracting(range).hostUInt32(at: 0)
    else { throw LinuxError("look up route", code: EBADMSG) }
    self.interfaceIndex = Int32(truncatingIfNeeded: interface)
    // RTA_VIA is a gateway in the other address family.
    hasGateway =
      attributes[Int(RTA_GATEWAY.rawValue)] != nil || attributes[Int(RTA_VIA.rawValue)] != nil
    isLocal = datagram.byte(at: 16 + 7) == UInt8(RTN_LOCAL)
  }
}
