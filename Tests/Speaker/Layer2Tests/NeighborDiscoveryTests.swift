import NetworkAddresses
import Testing

@testable import Layer2

@Suite struct NeighborDiscoveryTests {
  private func ipv6Packet(in frame: WireRecording.Frame) -> [UInt8] {
    Array(frame.withoutFlowLabel.dropFirst(14))
  }

  /// A recorded solicitation that includes the source link-layer address option.
  private var solicitation: [UInt8] {
    WireRecording.neighborDiscoveryFrames(type: 135).map(ipv6Packet).first { $0.count == 72 } ?? []
  }

  /// Recomputes the checksum of a modified packet, so that the decoder reports the modified field instead of a checksum
  /// error.
  private func withValidChecksum(_ packet: [UInt8]) -> [UInt8] {
    var packet = packet
    (packet[42], packet[43]) = (0, 0)
    var sum = packet.count - 40 + 58
    for offset in stride(from: 8, to: packet.count, by: 2) {
      sum += Int(packet[offset]) << 8 | Int(packet[offset + 1])
    }
    while sum >> 16 != 0 { sum = sum & 0xffff + sum >> 16 }
    (packet[42], packet[43]) = (UInt8(~sum >> 8 & 0xff), UInt8(~sum & 0xff))
    return packet
  }

  private func decode(_ bytes: [UInt8]) throws(NeighborDiscoveryError) -> NeighborSolicitation {
    try NeighborSolicitation(decoding: bytes.span.bytes)
  }

  @Test func `Every recorded solicitation encodes back to the same bytes`() throws {
    let frames = WireRecording.neighborDiscoveryFrames(type: 135)
    #expect(frames.count > 10)
    var encoded = 0
    for bytes in frames.map(ipv6Packet) where bytes[7] == 255 {
      var again: [UInt8] = []
      try decode(bytes).encode(into: &again)
      #expect(again == bytes)
      encoded += 1
    }
    #expect(encoded == frames.count - 1, "one was crafted with hop limit 64")
  }

  @Test func `Every recorded advertisement encodes back to the same bytes`() throws {
    let frames = WireRecording.neighborDiscoveryFrames(type: 136)
    #expect(frames.count > 50)
    for bytes in frames.map(ipv6Packet) {
      var again: [UInt8] = []
      try NeighborAdvertisement(decoding: bytes.span.bytes).encode(into: &again)
      #expect(again == bytes)
    }
  }

  @Test func `The fields of a solicitation are decoded`() throws {
    let decoded = try decode(solicitation)
    #expect(
      decoded
        == NeighborSolicitation(
          source: try ipv6("fe80::ff:fe00:64"), destination: try ipv6("ff02::1:ff00:1000"),
          target: try ipv6("fd98::1000"), sourceLinkLayerAddress: mac(0x64)))
  }

  @Test func `Each advertisement flag is encoded in the right bit`() throws {
    for (flags, bits) in [(0, 0x80), (1, 0x40), (2, 0x20)] as [(Int, UInt8)] {
      let advertisement = NeighborAdvertisement(
        source: try ipv6("fe80::1"), destination: try ipv6("fe80::2"), isRouter: flags == 0,
        isSolicited: flags == 1, isOverride: flags == 2, target: try ipv6("fd98::1"),
        targetLinkLayerAddress: nil)
      var bytes: [UInt8] = []
      advertisement.encode(into: &bytes)
      #expect(bytes[44] == bits)
      #expect(try NeighborAdvertisement(decoding: bytes.span.bytes) == advertisement)
    }
  }

  @Test func `Every incomplete packet is rejected as truncated`() {
    for length in 0..<solicitation.count {
      #expect(throws: NeighborDiscoveryError.truncated(actual: length)) {
        try decode(Array(solicitation.prefix(length)))
      }
    }
  }

  struct RuleViolation: CustomTestStringConvertible {
    var testDescription: String
    var expectedError: NeighborDiscoveryError
    var corruptPacket: @Sendable (inout [UInt8]) -> Void
  }

  @Test(arguments: [
    RuleViolation(testDescription: "hop limit below 255", expectedError: .hopLimit(254)) {
      $0[7] = 254
    },
    RuleViolation(testDescription: "code", expectedError: .code(1)) { $0[41] = 1 },
    RuleViolation(testDescription: "multicast target", expectedError: .multicastTarget) {
      $0[48] = 0xff
    },
    RuleViolation(testDescription: "option of length 0", expectedError: .option) { $0[65] = 0 },
    RuleViolation(testDescription: "option past the end", expectedError: .option) { $0[65] = 2 },
    RuleViolation(
      testDescription: "unspecified source with option", expectedError: .unspecifiedSource
    ) {
      $0.replaceSubrange(8..<24, with: [UInt8](repeating: 0, count: 16))
    },
    RuleViolation(testDescription: "IPv4", expectedError: .notNeighborDiscovery) { $0[0] = 0x40 },
    RuleViolation(testDescription: "UDP", expectedError: .notNeighborDiscovery) { $0[6] = 17 },
    RuleViolation(testDescription: "advertisement", expectedError: .notNeighborDiscovery) {
      $0[40] = 136
    },
  ])
  func `Each violation of RFC 4861 throws the matching error`(rule: RuleViolation) {
    var bytes = solicitation
    rule.corruptPacket(&bytes)
    #expect(throws: rule.expectedError) { try decode(withValidChecksum(bytes)) }
  }

  @Test func `Any single-bit error in the message is detected`() {
    for bit in 0..<32 * 8 {
      var bytes = solicitation
      bytes[40 + bit / 8] ^= 1 << UInt8(bit % 8)
      #expect(throws: NeighborDiscoveryError.self) { try decode(bytes) }
    }
    var bytes = solicitation
    bytes[60] ^= 1
    #expect(throws: NeighborDiscoveryError.checksum) { try decode(bytes) }
  }

  @Test func `Duplicate address detection goes to the solicited-node group`() throws {
    let target = try ipv6("fd98::1000")
    let probe = NeighborSolicitation(
      source: .unspecified, destination: target.solicitedNodeGroup, target: target,
      sourceLinkLayerAddress: nil)
    var bytes: [UInt8] = []
    probe.encode(into: &bytes)
    #expect(try decode(bytes) == probe)
    var unicast = probe
    unicast.destination = target
    bytes = []
    unicast.encode(into: &bytes)
    #expect(throws: NeighborDiscoveryError.unspecifiedSource) { try decode(bytes) }
  }

  @Test func `A multicast advertisement with the solicited flag is rejected`() throws {
    let advertisement = NeighborAdvertisement(
      source: try ipv6("fe80::1"), destination: .allNodes, isSolicited: true, isOverride: true,
      target: try ipv6("fd98::1"), targetLinkLayerAddress: mac(1))
    var bytes: [UInt8] = []
    advertisement.encode(into: &bytes)
    #expect(throws: NeighborDiscoveryError.solicitedMulticast) {
      try NeighborAdvertisement(decoding: bytes.span.bytes)
    }
  }

  @Test func `Unknown options are skipped, and the first known option is used`() throws {
    let options: [UInt8] = [14, 1, 1, 2, 3, 4, 5, 6] + [1, 1, 2, 0, 0, 0, 0, 7]
    var bytes = Array(solicitation.prefix(64)) + options + [1, 1, 2, 0, 0, 0, 0, 8]
    bytes[5] = UInt8(bytes.count - 40)
    #expect(try decode(withValidChecksum(bytes)).sourceLinkLayerAddress == mac(7))
  }

  @Test func `The solicited-node group and its MAC address derive from the low bits`() throws {
    let group = try ipv6("fd98::12ab:cdef").solicitedNodeGroup
    #expect(group.description == "ff02::1:ffab:cdef")
    #expect(group.multicastMACAddress.description == "33:33:ff:ab:cd:ef")
    #expect(IPv6Address.allNodes.multicastMACAddress.description == "33:33:00:00:00:01")
  }
}
