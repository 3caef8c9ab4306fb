import Testing

@testable import Membership

/// Checks that every recorded datagram and stream decodes and encodes back to the same bytes.
struct RecordingTests {
  struct CaptureFile: CustomTestStringConvertible {
    var name: String
    var port = 7946
    var label = ""
    var keys: [GossipKey] = []
    /// The number of messages of each type, as counted by an independent decoder.
    var expectedMessageCounts: [String: Int]
    var expectedStreamCounts: [String: Int]
    /// The number of recorded streams that are rejected because of a label mismatch.
    var rejectedStreamCount = 0

    var testDescription: String { name }

    /// Tries each key in turn, and returns the first wire format with which the closure decodes its message.
    func firstFormat(thatDecodes: (WireFormat) throws(WireError) -> Void) throws -> WireFormat {
      var format = WireFormat()
      format.label = Array(label.utf8)
      var problem: WireError?
      for key in keys.isEmpty ? [nil] : keys.map(Optional.init) {
        format.cipher = GossipCipher(keys: key.map { [$0] } ?? [])
        do {
          try thatDecodes(format)
          return format
        } catch {
          problem = error
        }
      }
      throw try #require(problem)
    }
  }

  static let files = [
    CaptureFile(
      name: "plain",
      expectedMessageCounts: [
        "alive": 108, "ping": 273, "ack": 251, "indirectPing": 11, "suspect": 24, "nack": 11,
        "dead": 36,
      ],
      expectedStreamCounts: ["pushPull": 28]),
    CaptureFile(
      name: "encrypted", keys: [GossipKey(secret: Array("c3dpZnQtbWV0YWxsYi1rMQ".utf8))],
      expectedMessageCounts: [
        "alive": 60, "ping": 174, "ack": 164, "indirectPing": 5, "suspect": 11, "nack": 5,
        "dead": 26,
      ],
      expectedStreamCounts: ["pushPull": 16]),
    CaptureFile(
      name: "label-encrypted", label: "blue",
      keys: ["wire-label-key-1", "wire-label-key-0-thirty-two-byte"]
        .compactMap { GossipKey(bytes: Array($0.utf8)) },
      expectedMessageCounts: [
        "alive": 36, "ping": 53, "ack": 46, "indirectPing": 13, "user": 2, "suspect": 12, "nack": 5,
        "dead": 16,
      ],
      expectedStreamCounts: ["pushPull": 8, "ping": 8, "error": 4, "ack": 4, "user": 2]),
    CaptureFile(
      name: "label-plain", label: "blue",
      expectedMessageCounts: ["alive": 16, "ping": 8, "ack": 8, "user": 1, "dead": 3],
      expectedStreamCounts: ["pushPull": 2, "user": 1], rejectedStreamCount: 1),
    CaptureFile(
      name: "alertmanager", port: 9094,
      expectedMessageCounts: [
        "ping": 121, "alive": 56, "ack": 109, "user": 9, "indirectPing": 6, "suspect": 12,
        "nack": 6, "dead": 29,
      ],
      expectedStreamCounts: ["pushPull": 20, "user": 2]),
  ]

  @Test(arguments: files)
  func `Every datagram decodes and encodes back to the same bytes`(file: CaptureFile) throws {
    var counts: [String: Int] = [:]
    for datagram in try Recording(file.name, port: file.port).datagrams {
      let bytes = datagram.bytes
      let format = try file.firstFormat { format throws(WireError) in
        _ = try format.decodeDatagram(bytes)
      }
      let read = try format.decodeDatagram(bytes)
      #expect(read.errors == [], "frame \(datagram.frameNumber)")
      for message in read.messages { counts["\(message.type)", default: 0] += 1 }

      // Compression is deterministic, so only the checksum flag and the nonce have to be taken from the recording.
      let opened = try format.open(datagram: bytes).bytes
      let hasChecksum = opened.first == MessageType.checksum.rawValue
      let parts = read.messages.map(\.encoded)
      let message = parts.count == 1 ? parts[0] : CompoundMessage.encode(parts)
      var nonce = RecordedNonceGenerator(datagram: bytes, headerLength: format.labelHeader.count)
      let written = format.encodeDatagram(message, withChecksum: hasChecksum, using: &nonce)
      #expect(written == bytes, "frame \(datagram.frameNumber)")
    }
    #expect(counts == file.expectedMessageCounts)
  }

  @Test(arguments: files)
  func `Every stream decodes and encodes back to the same bytes`(file: CaptureFile) throws {
    var counts: [String: Int] = [:]
    var refused = 0
    for stream in try Recording(file.name, port: file.port).streams {
      var message: StreamMessage?
      let format: WireFormat
      do {
        format = try file.firstFormat { format throws(WireError) in
          var decoder = StreamDecoder(format: format, isInitiator: !stream.isInitiator)
          message = try decoder.receive(stream.bytes)
        }
      } catch let error as WireError where error == .labelMismatch {
        refused += 1
        continue
      }
      switch try #require(message, "frame \(stream.frameNumber)") {
      case .user:
        counts["user", default: 0] += 1
        continue
      case .ping: counts["ping", default: 0] += 1
      case .ack: counts["ack", default: 0] += 1
      case .pushPull: counts["pushPull", default: 0] += 1
      case .error: counts["error", default: 0] += 1
      }
      let header = stream.isInitiator ? format.labelHeader : []
      var nonce = RecordedNonceGenerator(datagram: stream.bytes, headerLength: header.count + 5)
      var encoded = try #require(message).encoded
      if file.name == "alertmanager", case .pushPull(let table) = message,
        table.userState.count > 127
      {
        // Alertmanager's older MessagePack library writes `int` fields above 127 as unsigned numbers.
        let key = Array("UserStateLen".utf8)
        let start = try #require(encoded.indices.first { encoded[$0...].starts(with: key) })
        encoded[start + key.count] = 0xcd
      }
      let written = format.encodeStreamMessage(encoded, using: &nonce)
      #expect(header + written == stream.bytes, "frame \(stream.frameNumber)")
    }
    #expect(counts == file.expectedStreamCounts)
    #expect(refused == file.rejectedStreamCount)
  }

  @Test(arguments: files)
  func `A stream decodes correctly from chunks of any size`(file: CaptureFile) throws {
    for stream in try Recording(file.name, port: file.port).streams {
      for size in [1, 2, 7, 64] {
        var complete: StreamMessage?
        let format = try? file.firstFormat { format throws(WireError) in
          var decoder = StreamDecoder(format: format, isInitiator: !stream.isInitiator)
          complete = try decoder.receive(stream.bytes)
        }
        guard let format else { continue }
        var decoder = StreamDecoder(format: format, isInitiator: !stream.isInitiator)
        var messages: [StreamMessage] = []
        for start in stride(from: 0, to: stream.bytes.count, by: size) {
          let end = min(start + size, stream.bytes.count)
          if let message = try decoder.receive(Array(stream.bytes[start..<end])) {
            messages.append(message)
          }
        }
        #expect(messages == [try #require(complete)], "frame \(stream.frameNumber) by \(size)")
      }
    }
  }

  /// A generator that returns the nonce of a recorded message, which follows its header and version byte.
  struct RecordedNonceGenerator: RandomNumberGenerator {
    private var words: [UInt64]

    init(datagram: [UInt8], headerLength: Int) {
      let nonce = datagram.dropFirst(headerLength + 1).prefix(12)
      words = [
        nonce.prefix(8).reduce(0) { $0 << 8 | UInt64($1) },
        nonce.dropFirst(8).reduce(0) { $0 << 8 | UInt64($1) },
      ]
    }

    mutating func next() -> UInt64 {
      words.isEmpty ? 0 : words.removeFirst()
    }
  }
}
