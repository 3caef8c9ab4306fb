package import NetworkAddresses

/// One frame from a capture.
package struct CapturedFrame: Sendable, Hashable {
  /// The kernel's capture timestamp, in wall-clock time since the Unix epoch.
  package var time: Duration
  /// The captured bytes of the frame, starting with the destination MAC address.
  package var bytes: [UInt8]
}

/// An incremental parser for pcap streams (draft-ietf-opsawg-pcap). It supports both byte orders, and microsecond and
/// nanosecond timestamps.
package struct PcapParser: Sendable {
  private var buffer: [UInt8] = []
  private var header: Header?

  private struct Header {
    var isBigEndian: Bool
    var nanosecondsPerUnit: Int64
  }

  /// The maximum frame size. No link carries larger frames, so a larger length is treated as corruption.
  private static let maximumFrameLength = 1 << 18

  package init() {}

  /// Appends bytes and returns any frames that are now complete. Throws `LabError.malformedCapture` if the data is
  /// not a pcap stream. The parser cannot be used after an error.
  package mutating func append(_ bytes: some Sequence<UInt8>) throws(LabError) -> [CapturedFrame] {
    buffer.append(contentsOf: bytes)
    if header == nil {
      guard buffer.count >= 24 else { return [] }
      header = try Self.parseHeader(buffer)
      buffer.removeFirst(24)
    }
    guard let header else { return [] }
    var frames: [CapturedFrame] = []
    var offset = 0
    while buffer.count - offset >= 16 {
      let length = Int(uint32(at: offset + 8, header))
      guard length <= Self.maximumFrameLength else {
        throw .malformedCapture("unexpected frame length of \(length) bytes")
      }
      guard buffer.count - offset - 16 >= length else { break }
      let seconds = Int64(uint32(at: offset, header))
      let fraction = Int64(uint32(at: offset + 4, header)) * header.nanosecondsPerUnit
      let start = offset + 16
      frames.append(
        CapturedFrame(
          time: .seconds(seconds) + .nanoseconds(fraction),
          bytes: Array(buffer[start..<start + length])))
      offset = start + length
    }
    buffer.removeFirst(offset)
    return frames
  }

  private static func parseHeader(_ bytes: [UInt8]) throws(LabError) -> Header {
    switch Array(bytes[0..<4]) {
    case [0xa1, 0xb2, 0xc3, 0xd4]: return Header(isBigEndian: true, nanosecondsPerUnit: 1000)
    case [0xd4, 0xc3, 0xb2, 0xa1]: return Header(isBigEndian: false, nanosecondsPerUnit: 1000)
    case [0xa1, 0xb2, 0x3c, 0x4d]: return Header(isBigEndian: true, nanosecondsPerUnit: 1)
    case [0x4d, 0x3c, 0xb2, 0xa1]: return Header(isBigEndian: false, nanosecondsPerUnit: 1)
    default: throw .malformedCapture("the pcap header is missing")
    }
  }

  private func uint32(at offset: Int, _ header: Header) -> UInt32 {
    let bytes = buffer[offset..<offset + 4]
    return header.isBigEndian
      ? bytes.reduce(0) { $0 << 8 | UInt32($1) }
      : bytes.reversed().reduce(0) { $0 << 8 | UInt32($1) }
  }
}

/// An ARP packet in an Ethernet frame (RFC 826). This type does not use MetalLB's ARP parser, so a bug in that
/// parser cannot hide a malformed packet from the tests.
package struct ObservedARP: Sendable, Hashable {
  package enum Operation: Sendable, Hashable {
    case request, reply
    case other(UInt16)
  }

  package var frameSource: MACAddress
  package var frameDestination: MACAddress
  package var operation: Operation
  package var senderMAC: MACAddress
  package var senderAddress: IPv4Address
  package var targetAddress: IPv4Address

  /// Whether the packet is a gratuitous ARP (RFC 5227 §1.2), whose sender and target addresses are the same.
  package var isGratuitous: Bool { senderAddress == targetAddress }

  /// Returns nil unless the frame contains ARP for IPv4 over Ethernet.
  package init?(frame: [UInt8]) {
    // Ethernet: destination, source, type. ARP: types 1 and 0x0800, lengths 6 and 4.
    guard frame.count >= 42, frame[12..<20] == [0x08, 0x06, 0, 1, 0x08, 0, 6, 4],
      let destination = MACAddress(bytes: frame[0..<6]),
      let source = MACAddress(bytes: frame[6..<12]),
      let senderMAC = MACAddress(bytes: frame[22..<28]),
      let senderAddress = IPv4Address(bytes: frame[28..<32]),
      let targetAddress = IPv4Address(bytes: frame[38..<42])
    else { return nil }
    frameSource = source
    frameDestination = destination
    switch UInt16(frame[20]) << 8 | UInt16(frame[21]) {
    case 1: operation = .request
    case 2: operation = .reply
    case let number: operation = .other(number)
    }
    self.senderMAC = senderMAC
    self.senderAddress = senderAddress
    self.targetAddress = targetAddress
  }
}
