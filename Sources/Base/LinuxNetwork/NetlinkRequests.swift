import CLinuxNetwork

extension [UInt8] {
  /// Creates the bytes of an integer in host byte order.
  package init(hostOrder value: some FixedWidthInteger) {
    self = Swift.withUnsafeBytes(of: value) { Array($0) }
  }

  mutating func append(hostOrder value: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: value) { append(contentsOf: $0) }
  }
}

extension NetlinkHeader {
  /// Returns a request that consists of a header and the payload. NLM_F_REQUEST is added to `flags`.
  static func encodeRequest(type: Int, flags: Int32, sequence: UInt32, payload: [UInt8]) -> [UInt8]
  {
    var bytes: [UInt8] = []
    bytes.append(hostOrder: UInt32(16 + payload.count))
    bytes.append(hostOrder: UInt16(type))
    bytes.append(hostOrder: UInt16(truncatingIfNeeded: flags | NLM_F_REQUEST))
    bytes.append(hostOrder: sequence)
    bytes.append(hostOrder: UInt32(0))
    return bytes + payload
  }
}

extension OwnedDescriptor {
  /// Sends a request to the kernel. The descriptor must be a netlink socket.
  func sendNetlink(_ request: [UInt8], operation: String) throws(LinuxError) {
    try LinuxError.check(cln_route_send(rawValue, request, UInt32(request.count)), operation)
  }
}
