import SeededRandomness
import Testing

@testable import Membership

struct StreamDecoderTests {
  private func makeTable(rowCount: Int, userStateLength: Int = 0) throws -> PushPull {
    PushPull(
      isJoin: true,
      rows: try (0..<rowCount).map { index in
        let host = "10.0.\(index / 250).\(index % 250)"
        return PushPull.Row(
          name: "node\(index)", address: try address(host),
          metadata: index % 2 == 0 ? nil : [1, 2], incarnation: UInt32(index),
          state: try #require(MemberState(rawValue: index % 4)),
          versions: index % 5 == 0 ? nil : ProtocolVersions())
      },
      userState: [UInt8](repeating: 3, count: userStateLength))
  }

  /// Returns a wire format for every combination of compression, encryption and label.
  private func allFormats() throws -> [WireFormat] {
    let key = try #require(GossipKey(bytes: Array(repeating: 1, count: 32)))
    var formats: [WireFormat] = []
    for compresses in [false, true] {
      for cipher in [nil, GossipCipher(keys: [key])] {
        for label in ["", "blue"] {
          var format = WireFormat()
          format.isCompressionEnabled = compresses
          format.cipher = cipher
          format.label = Array(label.utf8)
          formats.append(format)
        }
      }
    }
    return formats
  }

  @Test func `A message decodes with every framing and every chunk size`() throws {
    let messages: [StreamMessage] = [
      .pushPull(try makeTable(rowCount: 0)),
      .pushPull(try makeTable(rowCount: 300, userStateLength: 1000)),
      .ping(Ping(sequenceNumber: 3, node: "n", origin: nil)), .ack(sequenceNumber: 3),
      .error("no"),
    ]
    var generator = SeededGenerator(seed: 1)
    for format in try allFormats() {
      for message in messages {
        let sent =
          format.labelHeader + format.encodeStreamMessage(message.encoded, using: &generator)
        for size in [1, 13, sent.count] {
          var decoder = StreamDecoder(format: format, isInitiator: false)
          var read: [StreamMessage] = []
          for start in stride(from: 0, to: sent.count, by: size) {
            let piece = Array(sent[start..<min(start + size, sent.count)])
            if let message = try decoder.receive(piece) { read.append(message) }
          }
          #expect(read == [message])
          #expect(try decoder.receive([1, 2, 3]) == nil)
        }
      }
    }
  }

  @Test func `A truncated message never completes`() throws {
    var generator = SeededGenerator(seed: 2)
    for format in try allFormats() {
      let sent =
        format.labelHeader
        + format.encodeStreamMessage(
          StreamMessage.pushPull(try makeTable(rowCount: 3)).encoded, using: &generator)
      for length in 0..<sent.count {
        var decoder = StreamDecoder(format: format, isInitiator: false)
        #expect(try decoder.receive(Array(sent.prefix(length))) == nil)
      }
    }
  }

  @Test func `Unusable rows are skipped`() throws {
    let good = StreamMessage.pushPull(try makeTable(rowCount: 1)).encoded
    // A row without an address, a row with an invalid state, and an empty map.
    let odd =
      bytes("06 83 a44a6f696e c2 a54e6f646573 04 ac5573657253746174654c656e 00")
      + bytes("81 a44e616d65 a16e")
      + bytes("83 a44e616d65 a16e a441646472 a40a000001 a55374617465 09") + [0x80]
    // Drop the header of the valid table.
    let sent = odd + good.dropFirst(1 + 1 + 5 + 1 + 6 + 1 + 13 + 1)
    var decoder = StreamDecoder(format: WireFormat(), isInitiator: true)
    #expect(
      try decoder.receive(sent)
        == .pushPull(PushPull(isJoin: false, rows: try makeTable(rowCount: 1).rows)))
  }

  @Test func `User messages are read completely and discarded`() throws {
    let header = bytes("08 81 aa557365724d73674c656e ce00400000")
    var decoder = StreamDecoder(format: WireFormat(), isInitiator: false)
    #expect(try decoder.receive(header) == nil)
    for _ in 0..<1023 {
      #expect(try decoder.receive([UInt8](repeating: 1, count: 4096)) == nil)
    }
    #expect(try decoder.receive([UInt8](repeating: 1, count: 4095)) == nil)
    #expect(try decoder.receive([1]) == .user)

    var singleChunk = StreamDecoder(format: WireFormat(), isInitiator: false)
    #expect(try singleChunk.receive(bytes("08 81 aa557365724d73674c656e 02 0909")) == .user)
    var compressed = StreamDecoder(format: WireFormat(), isInitiator: false)
    var generator = SeededGenerator(seed: 3)
    let sent = WireFormat().encodeStreamMessage(
      bytes("08 81 aa557365724d73674c656e 02 0909"), using: &generator)
    #expect(try compressed.receive(sent) == .user)
  }

  struct InvalidStream: CustomTestStringConvertible {
    var testDescription: String
    var bytes: [UInt8]
    var expectedError: WireError
    var label = ""
    var hasKey = false
  }

  static let invalidStreams: [InvalidStream] = [
    InvalidStream(
      testDescription: "datagram-only type", bytes: bytes("04 80"),
      expectedError: .unexpectedType(4)),
    InvalidStream(testDescription: "unknown type", bytes: [77], expectedError: .unexpectedType(77)),
    InvalidStream(
      testDescription: "second label", bytes: bytes("f40162 f40162"),
      expectedError: .unexpectedType(244), label: "b"),
    InvalidStream(
      testDescription: "no label", bytes: [6], expectedError: .labelMismatch, label: "b"),
    InvalidStream(
      testDescription: "wrong label", bytes: bytes("f40163 06"), expectedError: .labelMismatch),
    InvalidStream(
      testDescription: "empty label", bytes: bytes("f400 06"), expectedError: .malformed),
    InvalidStream(testDescription: "encrypted", bytes: bytes("0a 00000020"), expectedError: .noKey),
    InvalidStream(
      testDescription: "unencrypted", bytes: [6], expectedError: .notEncrypted, hasKey: true),
    InvalidStream(
      testDescription: "too long", bytes: bytes("0a 00400000"),
      expectedError: .tooLarge(limit: Limits.maximumStreamMessageSize), hasKey: true),
    InvalidStream(
      testDescription: "wrong key", bytes: bytes("0a 0000001e") + Array(repeating: 1, count: 30),
      expectedError: .notDecryptable, hasKey: true),
    InvalidStream(
      testDescription: "truncated ciphertext", bytes: bytes("0a 00000001 01"),
      expectedError: .notDecryptable, hasKey: true),
    InvalidStream(
      testDescription: "negative number of rows",
      bytes: bytes("06 81 a54e6f646573 ff"), expectedError: .malformed),
    InvalidStream(
      testDescription: "user state beyond the limit",
      bytes: bytes("06 81 ac557365725374617465 4c656e ce7fffffff"),
      expectedError: .tooLarge(limit: Limits.maximumStreamMessageSize)),
    InvalidStream(
      testDescription: "negative length of a user message",
      bytes: bytes("08 81 aa557365724d73674c656e ff"), expectedError: .malformed),
    InvalidStream(
      testDescription: "compressed twice",
      bytes: CompressedMessage.encode(CompressedMessage.encode(bytes("0d 80"))),
      expectedError: .nestedTooDeep),
    InvalidStream(
      testDescription: "truncated message in a compressed payload",
      bytes: CompressedMessage.encode(bytes("06 83 a44a6f696e")), expectedError: .malformed),
    InvalidStream(
      testDescription: "empty compressed payload", bytes: CompressedMessage.encode([]),
      expectedError: .malformed),
    InvalidStream(
      testDescription: "decompression bomb",
      bytes: CompressedMessage.encode(
        [UInt8](repeating: 6, count: Limits.maximumStreamMessageSize + 1)),
      expectedError: .tooLarge(limit: Limits.maximumStreamMessageSize)),
  ]

  @Test(arguments: invalidStreams)
  func `Invalid streams are rejected with the expected error`(rejection: InvalidStream) throws {
    var format = WireFormat()
    format.label = Array(rejection.label.utf8)
    if rejection.hasKey {
      let key = try #require(GossipKey(bytes: Array(repeating: 1, count: 32)))
      format.cipher = GossipCipher(keys: [key])
    }
    var decoder = StreamDecoder(format: format, isInitiator: false)
    #expect(throws: rejection.expectedError) { try decoder.receive(rejection.bytes) }
  }

  @Test func `A stream with an endless value is rejected at the size limit`() throws {
    let heads = [
      "06 81 a44a6f696e",  // a header with a missing value
      "06 81 a54e6f646573 7f 8f",  // a row of many pairs
      "0d 8f",  // an error with many pairs
      "09 82 a4416c676f 00 a3427566 db00400000",  // a buffer of 4 MiB
    ]
    for head in heads {
      var decoder = StreamDecoder(format: WireFormat(), isInitiator: false)
      #expect(throws: WireError.self) {
        _ = try decoder.receive(bytes(head))
        // Send an endless series of nested single-element arrays.
        for _ in 0..<(Limits.maximumStreamMessageSize / 4096 + 2) {
          _ = try decoder.receive([UInt8](repeating: 0x91, count: 4096))
        }
      }
    }
  }

  @Test func `A table of many small rows is rejected at the size limit`() throws {
    var decoder = StreamDecoder(format: WireFormat(), isInitiator: false)
    #expect(throws: WireError.tooLarge(limit: Limits.maximumStreamMessageSize)) {
      _ = try decoder.receive(bytes("06 81 a54e6f646573 ce7fffffff"))
      for _ in 0..<(Limits.maximumStreamMessageSize / 65_536 + 2) {
        _ = try decoder.receive([UInt8](repeating: 0x80, count: 65_536))
      }
    }
  }
}
