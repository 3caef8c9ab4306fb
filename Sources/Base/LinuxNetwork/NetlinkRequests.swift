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

  /// Sends a request, and passes each message of the response to `body`. The kernel responds synchronously.
  func exchange(
    _ request: [UInt8], _ operation: String, ignoring ignoredErrors: [Int32] = [],
    _ body: (_ type: UInt16, _ payload: RawSpan) -> Void = { _, _ in }
  ) throws(LinuxError) {
    try sendNetlink(request, operation: operation)
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let length = cln_route_receive(rawValue, &buffer, UInt32(buffer.count))
      let count = min(Int(try LinuxError.check(length, operation)), buffer.count)
      let datagram = buffer.span.bytes.extracting(0..<count)
      for header in NetlinkHeader.decodeAll(in: datagram) {
        let payload = datagram.extracting(header.payloadRange)
        guard [NLMSG_DONE, NLMSG_ERROR].contains(Int32(header.type)) else {
          body(header.type, payload)
          continue
        }
        // Both messages start with a negative errno or 0.
        let code = 0 &- Int32(truncatingIfNeeded: payload.hostUInt32(at: 0) ?? 0)
        if code == 0 || ignoredErrors.contains(code) { return }
        throw LinuxError(operation, code: code)
      }
    }
  }
}
