import BGPSimulation
import Foundation
import Testing

@testable import BGPMessages

/// A message from `Fixtures/recorded-messages.txt`.
struct RecordedMessage: Sendable, CustomTestStringConvertible {
  var recording: String
  var time: String
  var format: MessageFormat
  var bytes: [UInt8]

  var testDescription: String { "\(recording) at \(time) s" }

  static let all: [RecordedMessage] = {
    guard
      let url = Bundle.module.url(
        forResource: "Fixtures/recorded-messages", withExtension: "txt"),
      let text = try? String(contentsOf: url, encoding: .utf8)
    else { return [] }
    return text.split(separator: "\n").map { line in
      let fields = line.split(separator: " ")
      return RecordedMessage(
        recording: String(fields[0]), time: String(fields[1]),
        format: MessageFormat(
          hasFourOctetASNumbers: fields[2].hasPrefix("4")),
        bytes: hex(String(fields[3])))
    }
  }()

  var type: UInt8 { bytes[18] }
}

/// Parses hexadecimal digits into bytes, ignoring whitespace.
func hex(_ text: String) -> [UInt8] {
  var bytes: [UInt8] = []
  var high: UInt8?
  for digit in text.utf8 {
    guard let value = Character(UnicodeScalar(digit)).hexDigitValue.map(UInt8.init) else {
      continue
    }
    if let first = high {
      bytes.append(first << 4 | value)
      high = nil
    } else {
      high = value
    }
  }
  return bytes
}

/// Returns a message that consists of a header and the given body.
func message(_ type: UInt8, _ body: [UInt8]) -> [UInt8] {
  let length = 19 + body.count
  return Array(repeating: 0xff, count: 16)
    + [UInt8(truncatingIfNeeded: length >> 8), UInt8(truncatingIfNeeded: length), type] + body
}

/// Decodes a single message. Returns nil if the bytes are incomplete.
func decode(
  _ bytes: [UInt8], _ format: MessageFormat = MessageFormat()
) throws(NotificationMessage) -> BGPMessage? {
  var stream = MessageStream()
  stream.append(bytes)
  guard let raw = try stream.next(format) else { return nil }
  return try BGPMessage(decoding: raw)
}

/// Decodes an UPDATE as a router would.
func decodeUpdate(_ bytes: [UInt8], _ format: MessageFormat) throws -> UpdateMessage? {
  var stream = MessageStream()
  stream.append(bytes)
  return try stream.next(format).flatMap { UpdateMessage(decoding: $0, format: format) }
}

extension BGPMessage {
  /// Returns the encoded message, or nil for an UPDATE.
  func encoded() -> [UInt8]? {
    var bytes: [UInt8] = []
    switch self {
    case .open(let open): open.encode(into: &bytes)
    case .update: return nil
    case .notification(let notification): notification.encode(into: &bytes)
    case .keepalive: KeepaliveMessage.encode(into: &bytes)
    case .routeRefresh(let request): request.encode(into: &bytes)
    }
    return bytes
  }
}

extension UpdateMessage {
  /// Encodes the message together with its attributes.
  func encode(_ format: MessageFormat, into bytes: inout [UInt8]) {
    var encoded: [UInt8] = []
    attributes.encode(format, into: &encoded)
    encode(attributes: encoded, into: &bytes)
  }
}
