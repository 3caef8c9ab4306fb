import NetworkAddresses

/// The message header (RFC 4271 §4.1): a 16-byte marker of all ones, the two-byte total length, and the type.
package enum MessageHeader {
  package static let length = 19

  static func encode(_ type: MessageType, bodyLength: Int, into bytes: inout [UInt8]) {
    bytes.append(contentsOf: repeatElement(0xff, count: 16))
    bytes.append(bigEndian: UInt16(truncatingIfNeeded: length + bodyLength))
    bytes.append(type.rawValue)
  }
}

package enum MessageType: UInt8, Sendable, Hashable, CaseIterable {
  case open = 1
  case update = 2
  case notification = 3
  case keepalive = 4
  /// A ROUTE-REFRESH message (RFC 2918).
  case routeRefresh = 5

  /// Returns the valid lengths of this message type, including the header.
  fileprivate func validLengths(for format: MessageFormat) -> ClosedRange<Int> {
    switch self {
    // RFC 8654 §4: extended messages do not apply to OPEN.
    case .open: 29...4096
    case .update: 23...format.maximumLength
    case .notification: 21...format.maximumLength
    case .keepalive: 19...19
    case .routeRefresh: 23...23
    }
  }
}

/// A message whose header has been validated and whose body has not been parsed yet.
package struct RawMessage: Sendable, Hashable {
  package var type: MessageType
  package var body: ArraySlice<UInt8>
}

/// Splits a connection's byte stream into messages. It buffers at most one incomplete message.
package struct MessageStream: Sendable {
  private var buffer: [UInt8] = []
  private var readerIndex = 0

  package init() {}

  /// Appends received bytes. The caller must drain all messages with ``next(_:)`` before appending again.
  package mutating func append(_ bytes: [UInt8]) {
    guard readerIndex < buffer.count else {
      buffer = bytes
      readerIndex = 0
      return
    }
    buffer.removeFirst(readerIndex)
    readerIndex = 0
    buffer.append(contentsOf: bytes)
  }

  /// Returns the next message, or nil if more bytes are needed.
  ///
  /// - Throws: The NOTIFICATION to send in response. The stream cannot be used afterward.
  package mutating func next(_ format: MessageFormat) throws(NotificationMessage) -> RawMessage? {
    var header = buffer[readerIndex...]
    guard let marker = header.popFirst(16), let length = header.popInteger(UInt16.self),
      let number = header.popFirst()
    else { return nil }
    // Validate the header (RFC 4271 §6.1).
    guard marker.allSatisfy({ $0 == 0xff }) else { throw .notSynchronized }
    guard MessageHeader.length...format.maximumLength ~= Int(length) else {
      throw .badMessageLength(length)
    }
    guard let type = MessageType(rawValue: number) else { throw .badMessageType(number) }
    guard type.validLengths(for: format).contains(Int(length)) else {
      throw .badMessageLength(length)
    }
    let end = readerIndex + Int(length)
    guard end <= buffer.count else { return nil }
    defer { readerIndex = end }
    return RawMessage(type: type, body: buffer[readerIndex + MessageHeader.length..<end])
  }
}
