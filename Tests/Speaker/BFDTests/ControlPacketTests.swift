import SeededRandomness
import Testing

@testable import BFD

struct ControlPacketTests {
  @Test(arguments: BFDRecording.allNames)
  func `Packets captured from real routers round-trip unchanged`(recording: String) throws {
    for datagram in try BFDRecording(recording).datagrams {
      let packet = try ControlPacket(decoding: datagram.payload.span.bytes)
      var bytes: [UInt8] = []
      packet.encode(into: &bytes)
      #expect(bytes == datagram.payload)
    }
  }

  @Test func `Every field is encoded at the position that the RFC specifies`() throws {
    var packet = ControlPacket(
      diagnostic: .neighborSignaledDown, state: .up, isPoll: true, detectMult: 5,
      myDiscr: 0x0102_0304, yourDiscr: 0x0506_0708, desiredMinTxInterval: 300_000,
      requiredMinRxInterval: 1_000_000, requiredMinEchoRxInterval: 50_000)
    var bytes: [UInt8] = []
    packet.encode(into: &bytes)
    #expect(
      bytes == [
        0x23, 0xe0, 5, 24, 1, 2, 3, 4, 5, 6, 7, 8, 0, 4, 0x93, 0xe0, 0, 0x0f, 0x42, 0x40, 0, 0,
        0xc3, 0x50,
      ])
    (packet.isPoll, packet.isFinal, packet.isControlPlaneIndependent, packet.isDemand) =
      (false, true, true, true)
    packet.state = .down
    bytes = []
    packet.encode(into: &bytes)
    #expect(bytes[1] == 0x5a)
    #expect(try ControlPacket(decoding: bytes.span.bytes) == packet)
  }

  /// Each test case violates one rule of RFC 5880 §6.8.6.
  @Test(
    arguments: [
      ([0: 0x00], DropReason.version), ([0: 0x40], .version), ([3: 23], .length),
      ([3: 25], .length), ([2: 0], .detectMult), ([1: 0xc1], .multipoint),
      ([1: 0xc4], .authentication), ([7: 0], .discriminator), ([11: 0], .discriminator),
    ] as [([Int: UInt8], DropReason)])
  func `An invalid packet is dropped with the matching reason`(
    change: [Int: UInt8], reason: DropReason
  ) {
    var bytes: [UInt8] = [0x20, 0xc0, 3, 24, 0, 0, 0, 1, 0, 0, 0, 2]
    bytes += [UInt8](repeating: 0, count: 12)
    #expect(throws: Never.self) { try ControlPacket(decoding: bytes.span.bytes) }
    for (offset, value) in change { bytes[offset] = value }
    #expect(throws: reason) { try ControlPacket(decoding: bytes.span.bytes) }
  }

  @Test func `Your Discriminator may be zero only in the Down and AdminDown states`() throws {
    for state in BFDSessionState.allCases {
      var bytes: [UInt8] = []
      ControlPacket(state: state, myDiscr: 1, yourDiscr: 0).encode(into: &bytes)
      let isAccepted = (try? ControlPacket(decoding: bytes.span.bytes)) != nil
      #expect(isAccepted == (state == .down || state == .adminDown))
    }
  }

  @Test func `Truncated and random bytes do not crash the decoder`() throws {
    var bytes: [UInt8] = []
    ControlPacket(state: .up, myDiscr: 1, yourDiscr: 2).encode(into: &bytes)
    for length in 0..<bytes.count {
      let truncated = Array(bytes.prefix(length))
      #expect(throws: DropReason.truncated) { try ControlPacket(decoding: truncated.span.bytes) }
    }
    var generator = SeededGenerator(seed: 1)
    for _ in 0..<sampleSize(of: 100_000) {
      let count = Int.random(in: 0...40, using: &generator)
      var bytes = (0..<count).map { _ in UInt8.random(in: 0...255, using: &generator) }
      // Use a valid version and length so that more packets pass the first checks.
      if count > 3 { (bytes[0], bytes[3]) = (bytes[0] & 0x1f | 0x20, 24) }
      guard let packet = try? ControlPacket(decoding: bytes.span.bytes) else { continue }
      var again: [UInt8] = []
      packet.encode(into: &again)
      #expect(again == Array(bytes.prefix(24)))
    }
  }
}
