import NetworkAddresses
import SeededRandomness
import Testing

@testable import BFD

struct EchoFrameTests {
  private static func decode(_ bytes: [UInt8]) -> EchoFrame? {
    EchoFrame(decoding: bytes.span.bytes)
  }

  /// A Control packet from 02:00:00:00:00:02 to 02:00:00:00:00:01.
  private static func controlFrame(_ source: String, _ destination: String) throws -> EchoFrame {
    var frame = try #require(decode(bytes(returnedEchoHex)))
    frame.destinationMAC = try #require(MACAddress("02:00:00:00:00:01"))
    frame.sourceMAC = try #require(MACAddress("02:00:00:00:00:02"))
    frame.source = try #require(IPAddress(source))
    frame.destination = try #require(IPAddress(destination))
    frame.content = .control
    return frame
  }

  /// An echo packet sent by FRR 8.4.4 and looped back by the peer's kernel.
  private static let returnedEchoHex =
    "12d79b6ea9b00a53ca08630c080045c00034e0810000fe11aeb50a600c010a600c010ec90ec9"
    + "0020608701180000585a78520000000000000eaf000000000002745d"

  private static func bytes(_ hex: String) -> [UInt8] {
    let digits = Array(hex.utf8)
    return stride(from: 0, to: digits.count, by: 2).compactMap {
      UInt8(String(decoding: digits[$0..<$0 + 2], as: UTF8.self), radix: 16)
    }
  }

  @Test func `A returned echo packet is decoded`() throws {
    let frame = try #require(Self.decode(Self.bytes(Self.returnedEchoHex)))
    #expect(frame.source == IPAddress("10.96.12.1"))
    #expect(frame.destination == frame.source)
    #expect(frame.timeToLive == 254)
    // FRR puts its discriminator at the same offset.
    #expect(frame.content == .echo(session: 0x585a_7852))
  }

  /// The expected checksums were computed by an independent implementation in another language.
  @Test(arguments: [
    (
      "10.96.12.2", "10.96.12.1",
      "020000000002020000000001080045c0002400000000ff118e470a600c010a600c010ec90ec9"
        + "00104bc60108000012345678"
    ),
    (
      "fd98::2", "fd98::1",
      "02000000000202000000000186dd6c000000001011fffd980000000000000000000000000001"
        + "fd9800000000000000000000000000010ec90ec900107d540108000012345678"
    ),
  ])
  func `An echo packet is sent to the peer's MAC address and the local IP address`(
    peer: String, localAddress: String, expected: String
  ) throws {
    let controlFrame = try Self.controlFrame(peer, localAddress)
    var bytes: [UInt8] = []
    let frame = EchoFrame(toSenderOf: controlFrame, session: 0x1234_5678)
    frame.encode(into: &bytes)
    #expect(bytes == Self.bytes(expected))
    #expect(Self.decode(bytes) == frame)
  }

  @Test func `Truncated and random frames do not crash the decoder`() {
    let complete = Self.bytes(Self.returnedEchoHex)
    for length in 0..<complete.count {
      _ = Self.decode(Array(complete.prefix(length)))
    }
    var generator = SeededGenerator(seed: 1)
    for _ in 0..<50_000 {
      var bytes = complete
      for _ in 0..<3 {
        bytes[Int.random(in: 12..<bytes.count, using: &generator)] = .random(
          in: 0...255, using: &generator)
      }
      _ = Self.decode(Array(bytes.prefix(.random(in: 0...bytes.count, using: &generator))))
    }
  }
}
