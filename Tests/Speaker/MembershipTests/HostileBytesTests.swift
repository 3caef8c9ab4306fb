import SeededRandomness
import Testing

@testable import Membership

/// Checks that decoding arbitrary bytes terminates with an error or a value, and that any decoded value can be encoded
/// again.
struct HostileBytesTests {
  private let recordedDatagrams: [[UInt8]]
  private let encryptedFormat: WireFormat
  private let plaintextFormat = WireFormat()

  init() throws {
    var format = WireFormat()
    let key = try #require(GossipKey(bytes: Array(repeating: 1, count: 32)))
    format.cipher = GossipCipher(keys: [key])
    self.encryptedFormat = format
    recordedDatagrams = try Recording("plain").datagrams.prefix(300).map(\.bytes)
  }

  private func runDecoders(on bytes: [UInt8]) {
    if let messages = try? plaintextFormat.decodeDatagram(bytes) {
      for message in messages.messages { _ = message.encoded }
    }
    _ = try? encryptedFormat.decodeDatagram(bytes)
    for isInitiator in [false, true] {
      for format in [plaintextFormat, encryptedFormat] {
        var decoder = StreamDecoder(format: format, isInitiator: isInitiator)
        let half = bytes.count / 2
        if (try? decoder.receive(Array(bytes[..<half]))) != nil {
          _ = try? decoder.receive(Array(bytes[half...]))
        }
      }
    }
  }

  @Test(arguments: 0..<sampleSize(of: 8))
  func `Random bytes do not crash the decoders`(seed: Int) {
    var generator = SeededGenerator(seed: UInt64(seed))
    for _ in 0..<2000 {
      var bytes = generator.bytes(.random(in: 0...80, using: &generator))
      // Start with a valid message type.
      if let first = bytes.first { bytes[0] = first % 14 }
      runDecoders(on: bytes)
    }
  }

  @Test(arguments: 0..<sampleSize(of: 8))
  func `Mutated recordings do not crash the decoders`(seed: Int) {
    var generator = SeededGenerator(seed: UInt64(1000 + seed))
    for _ in 0..<2000 {
      guard var bytes = recordedDatagrams.randomElement(using: &generator) else { continue }
      // Remove the checksum, which would reject almost every mutation.
      if bytes.first == MessageType.checksum.rawValue { bytes.removeFirst(5) }
      for _ in 0..<Int.random(in: 1...4, using: &generator) {
        guard let index = bytes.indices.randomElement(using: &generator) else { break }
        switch Int.random(in: 0..<4, using: &generator) {
        case 0: bytes[index] = .random(in: 0...255, using: &generator)
        case 1: bytes[index] ^= 1 << UInt8.random(in: 0..<8, using: &generator)
        case 2: bytes.removeSubrange(index...)
        default: bytes.insert(contentsOf: bytes[..<index], at: index)
        }
      }
      runDecoders(on: bytes)
      runDecoders(on: CompressedMessage.encode(bytes))
      runDecoders(on: CompoundMessage.encode([bytes, bytes]))
    }
  }

  @Test(arguments: 0..<sampleSize(of: 8))
  func `Random LZW codes decompress or throw`(seed: Int) {
    var generator = SeededGenerator(seed: UInt64(2000 + seed))
    for _ in 0..<500 {
      _ = try? LZW.decompress(generator.bytes(.random(in: 0...400, using: &generator)), limit: 4096)
    }
  }
}
