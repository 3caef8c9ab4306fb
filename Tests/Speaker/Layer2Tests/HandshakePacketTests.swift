import NetworkAddresses
import Testing

@testable import Layer2

@Suite struct HandshakePacketTests {
  private static let ipv4: [UInt8] = [
    0x45, 0, 0, 44, 0, 0, 0x40, 0, 64, 6, 0, 0, 192, 0, 2, 1, 192, 0, 2, 2,
  ]
  private static let ipv6: [UInt8] = [0x60, 0, 0, 0, 0, 24, 6, 64] + repeatElement(0x20, count: 32)

  /// Returns a segment with the sequence number 7, the acknowledgment number 8, and an MSS option of 1021.
  private static func segment(flags: UInt8, words: UInt8 = 6) -> [UInt8] {
    [0, 1, 0, 80, 0, 0, 0, 7, 0, 0, 0, 8, words << 4, flags, 0, 0, 0, 0, 0, 0, 2, 4, 3, 0xfd]
  }

  /// Returns an ICMP error that quotes the first eight bytes of a SYN.
  private static func error(_ header: [UInt8], type: UInt8, code: UInt8) -> [UInt8] {
    var outer = header
    if header == ipv4 { outer[9] = 1 } else { outer[6] = 58 }
    let message: [UInt8] = [type, code, 0, 0, 0, 0, 0, 0]
    return outer + message + header + segment(flags: 2).prefix(8)
  }

  private static let packets: [([UInt8], HandshakePacket.Kind?)] = [
    (ipv4 + segment(flags: 2), .syn(maximumSegmentSize: 1021)),
    // The padding of a frame is not an option.
    (ipv4 + segment(flags: 2, words: 5), .syn(maximumSegmentSize: nil)),
    (ipv6 + segment(flags: 0x12), .synAck), (ipv6 + segment(flags: 0x14), .reset),
    (ipv4 + segment(flags: 0x04), nil), (ipv4 + segment(flags: 0x10), nil),
    (error(ipv4, type: 3, code: 13), .unreachable(code: 13)),
    (error(ipv6, type: 1, code: 1), .unreachable(code: 1)),
    (error(ipv4, type: 5, code: 1), nil), (error(ipv6, type: 3, code: 0), nil),
  ]

  @Test(arguments: packets)
  func `Decodes the packets of a handshake and tolerates truncation`(
    bytes: [UInt8], kind: HandshakePacket.Kind?
  ) {
    let packet = HandshakePacket(decoding: bytes.span.bytes)
    #expect(packet?.kind == kind)
    for count in 0...bytes.count {
      let part = Array(bytes.prefix(count))
      let number = HandshakePacket(decoding: part.span.bytes)?.initialSequenceNumber
      #expect(number == nil || number == 7)
    }
  }
}
