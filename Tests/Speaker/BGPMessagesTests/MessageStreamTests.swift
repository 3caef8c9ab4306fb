import NetworkAddresses
import SeededRandomness
import Testing

@testable import BGPMessages

struct MessageStreamTests {
  private let format = MessageFormat(hasExtendedMessages: true)

  private func messages(in chunks: [[UInt8]]) throws -> [RawMessage] {
    var stream = MessageStream()
    var messages: [RawMessage] = []
    for chunk in chunks {
      stream.append(chunk)
      while let message = try stream.next(format) {
        messages.append(RawMessage(type: message.type, body: ArraySlice(Array(message.body))))
      }
    }
    return messages
  }

  @Test(arguments: [1, 2, 18, 19, 20, 23, 100, 10_000])
  func `Messages are reassembled regardless of how the stream is segmented`(size: Int) throws {
    let bytes = RecordedMessage.all.flatMap(\.bytes)
    let chunks = stride(from: 0, to: bytes.count, by: size).map {
      Array(bytes[$0..<min($0 + size, bytes.count)])
    }
    let found = try messages(in: chunks)
    #expect(found.map(\.type.rawValue) == RecordedMessage.all.map(\.type))
    #expect(
      found.map { Array($0.body) } == RecordedMessage.all.map { Array($0.bytes.dropFirst(19)) })
  }

  struct BadHeader: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var bytes: [UInt8]
    var notification: NotificationMessage
    var format = MessageFormat()
  }

  @Test(arguments: [
    BadHeader(
      testDescription: "marker", bytes: Array(repeating: 0xfe, count: 16) + [0, 19, 4],
      notification: NotificationMessage(code: 1, subcode: 1)),
    BadHeader(
      testDescription: "18 bytes", bytes: Array(repeating: 0xff, count: 16) + [0, 18, 4],
      notification: NotificationMessage(code: 1, subcode: 2, data: [0, 18])),
    BadHeader(
      testDescription: "4097 bytes", bytes: Array(repeating: 0xff, count: 16) + [16, 1, 2],
      notification: NotificationMessage(code: 1, subcode: 2, data: [16, 1])),
    BadHeader(
      testDescription: "type 0", bytes: message(0, []),
      notification: NotificationMessage(code: 1, subcode: 3, data: [0])),
    BadHeader(
      testDescription: "type 9", bytes: message(9, []),
      notification: NotificationMessage(code: 1, subcode: 3, data: [9])),
    BadHeader(
      testDescription: "KEEPALIVE with a body", bytes: message(4, [0]),
      notification: NotificationMessage(code: 1, subcode: 2, data: [0, 20])),
    BadHeader(
      testDescription: "short OPEN", bytes: message(1, Array(repeating: 0, count: 9)),
      notification: NotificationMessage(code: 1, subcode: 2, data: [0, 28])),
    BadHeader(
      testDescription: "short UPDATE", bytes: message(2, [0, 0, 0]),
      notification: NotificationMessage(code: 1, subcode: 2, data: [0, 22])),
    BadHeader(
      testDescription: "short NOTIFICATION", bytes: message(3, [6]),
      notification: NotificationMessage(code: 1, subcode: 2, data: [0, 20])),
    BadHeader(
      testDescription: "long ROUTE-REFRESH", bytes: message(5, [0, 1, 0, 1, 0]),
      notification: NotificationMessage(code: 1, subcode: 2, data: [0, 24])),
    BadHeader(
      testDescription: "OPEN above 4096 bytes",
      bytes: Array(repeating: 0xff, count: 16) + [16, 1, 1],
      notification: NotificationMessage(code: 1, subcode: 2, data: [16, 1]),
      format: MessageFormat(hasExtendedMessages: true)),
  ])
  func `An invalid header produces the matching NOTIFICATION (RFC 4271 section 6.1)`(
    header: BadHeader
  ) {
    #expect(throws: header.notification) { try decode(header.bytes, header.format) }
  }

  @Test func `Extended messages are accepted when negotiated (RFC 8654)`() throws {
    let body: [UInt8] = [0, 0, 0, 0] + (0..<1000).flatMap { _ in [32, 192, 0, 2, 1] as [UInt8] }
    #expect(try decode(message(2, body), format) == .update)
  }

  @Test func `Arbitrary bytes never trap`() {
    var generator = SeededGenerator(seed: 7)
    let recorded = RecordedMessage.all
    for _ in 0..<20_000 {
      guard var bytes = recorded.randomElement(using: &generator)?.bytes else { return }
      // Mutating valid messages exercises more of the decoder than random bytes do.
      for _ in 0..<Int.random(in: 1...6, using: &generator) {
        let offset = Int.random(in: 18..<bytes.count, using: &generator)
        bytes[offset] = UInt8.random(in: 0...255, using: &generator)
      }
      guard let message = try? decode(bytes), let encoded = message.encoded() else { continue }
      // Every accepted message must round-trip.
      #expect((try? decode(encoded)) == message)
    }
    for _ in 0..<2000 {
      let body = (0..<Int.random(in: 0...200, using: &generator)).map { _ in
        UInt8.random(in: 0...255, using: &generator)
      }
      for type in 1...5 as ClosedRange<UInt8> { _ = try? decode(message(type, body)) }
    }
  }
}
