import NetworkAddresses

/// A message that is sent over a stream.
enum StreamMessage: Hashable, Sendable {
  case ping(Ping)
  case ack(sequenceNumber: UInt32)
  case pushPull(PushPull)
  /// An application-defined message, which is read and discarded. It consists of a map with the key `UserMsgLen`,
  /// followed by that many bytes.
  case user
  /// The reason why the peer rejected a message. MessagePack key: `Error`.
  case error(String)

  /// The type byte and the body. The result is empty for a user message, because those are never sent.
  var encoded: [UInt8] {
    switch self {
    case .ping(let ping): return Message.ping(ping).encoded
    case .ack(let sequenceNumber): return Message.ack(sequenceNumber: sequenceNumber).encoded
    case .pushPull(let table):
      var bytes = [MessageType.pushPull.rawValue]
      table.encode(into: &bytes)
      return bytes
    case .user: return []
    case .error(let text):
      var bytes = [MessageType.error.rawValue]
      bytes.appendMapHeader(count: 1)
      bytes.append(key: "Error", text: text)
      return bytes
    }
  }
}

/// Decodes one message from a stream as its bytes arrive. Each side of a stream sends exactly one message.
///
/// Decoding takes linear time regardless of how the input is split into chunks. Memory use is bounded by
/// ``Limits/maximumStreamMessageSize``. A member table is decoded row by row, a user message is discarded as it
/// arrives, and any other message is buffered until it is complete.
struct StreamDecoder {
  private enum State {
    /// Expecting the label, which is sent only if the peer opened the connection.
    case label
    /// Expecting the message's type byte and, for an encrypted message, its header.
    case start
    case pushPull(PushPullReader)
    case user(remaining: Int)
    /// Expecting the unencrypted body of any other kind of message.
    case message(MessageType)
    case finished
  }

  private let format: WireFormat
  private var state: State
  private var buffer: [UInt8] = []
  private var consumedByteCount = 0
  /// The key that decrypted the message, if any.
  private(set) var key: GossipKey.Form?

  /// Creates a decoder. An inbound stream starts with the peer's label, if it has one.
  init(format: WireFormat, isInitiator: Bool) {
    self.format = format
    state = isInitiator ? .start : .label
  }

  /// Consumes bytes and returns the message once it is complete. Later bytes are ignored.
  mutating func receive(_ bytes: [UInt8]) throws(WireError) -> StreamMessage? {
    if case .finished = state { return nil }
    if case .user(let remaining) = state {
      return skipUserBytes(bytes.count, remaining: remaining)
    }
    buffer.append(contentsOf: bytes)
    let message = try decodeNext()
    // Rows that have already been decoded and removed from the buffer also count toward the limit.
    guard consumedByteCount + buffer.count <= Limits.maximumStreamMessageSize else {
      throw .tooLarge(limit: Limits.maximumStreamMessageSize)
    }
    if message != nil { state = .finished }
    return message
  }

  private mutating func decodeNext() throws(WireError) -> StreamMessage? {
    switch state {
    case .label:
      guard try readLabel() else { return nil }
      state = .start
      return try decodeNext()
    case .start: return try readMessageType()
    case .pushPull(var reader):
      let table = try read(&reader)
      state = .pushPull(reader)
      return table
    case .message(let type):
      do throws(WireError) {
        return try decodeBody(type, buffer[...])
      } catch .truncated {
        guard type == .compressed || buffer.count <= Limits.maximumRowSize else {
          throw .tooLarge(limit: Limits.maximumRowSize)
        }
        return nil
      }
    case .user, .finished: return nil
    }
  }

  /// Reads and checks the label. Returns false while the label is incomplete.
  private mutating func readLabel() throws(WireError) -> Bool {
    guard !buffer.isEmpty else { return false }
    do throws(WireError) {
      let length = try format.validateLabelHeader(of: buffer)
      buffer.removeFirst(length)
      return true
    } catch .truncated {
      return false
    }
  }

  private mutating func readMessageType() throws(WireError) -> StreamMessage? {
    guard let first = buffer.first else { return nil }
    guard let type = MessageType(rawValue: first) else { throw .unexpectedType(first) }
    if type == .encrypted {
      guard let cipher = format.cipher else { throw .noKey }
      return try readEncrypted(cipher)
    }
    guard format.cipher == nil || !format.verifiesIncoming else { throw .notEncrypted }
    switch type {
    case .pushPull: state = .pushPull(PushPullReader())
    case .ping, .ack, .user, .compressed, .error: state = .message(type)
    case .indirectPing, .suspect, .alive, .dead, .compound, .encrypted, .nack, .checksum, .label:
      throw .unexpectedType(first)
    }
    buffer.removeFirst()
    return try decodeNext()
  }

  private mutating func readEncrypted(_ cipher: GossipCipher) throws(WireError) -> StreamMessage? {
    guard buffer.count >= 5 else { return nil }
    let length = Int(bigEndianBytes: buffer[1..<5])
    guard length <= Limits.maximumStreamMessageSize - 5 else {
      throw .tooLarge(limit: Limits.maximumStreamMessageSize)
    }
    guard buffer.count >= 5 + length else { return nil }
    let opened = try cipher.open(
      buffer[5..<5 + length], authenticating: buffer[..<5] + format.label)
    key = opened.key
    return try decodeMessage(opened.plaintext)
  }

  private mutating func read(_ reader: inout PushPullReader) throws(WireError) -> StreamMessage? {
    var count = 0
    let table = try reader.read(buffer.span.bytes, consumed: &count)
    buffer.removeFirst(count)
    consumedByteCount += count
    return table.map(StreamMessage.pushPull)
  }

  private mutating func skipUserBytes(_ count: Int, remaining: Int) -> StreamMessage? {
    state = count < remaining ? .user(remaining: remaining - count) : .finished
    return count < remaining ? nil : .user
  }

  /// Decodes a message whose bytes have all arrived.
  private mutating func decodeMessage(_ bytes: [UInt8]) throws(WireError) -> StreamMessage {
    guard let first = bytes.first else { throw .malformed }
    guard let type = MessageType(rawValue: first) else { throw .unexpectedType(first) }
    do throws(WireError) {
      guard let message = try decodeBody(type, bytes.dropFirst()) else { throw WireError.malformed }
      return message
    } catch .truncated {
      throw .malformed
    }
  }

  /// Decodes the body of a message. Returns nil for an incomplete user message or member table, and throws
  /// `truncated` for any other incomplete message.
  private mutating func decodeBody(
    _ type: MessageType, _ body: ArraySlice<UInt8>
  ) throws(WireError) -> StreamMessage? {
    switch type {
    case .compressed:
      let expanded = try CompressedMessage.decode(
        body.span.bytes, limit: Limits.maximumStreamMessageSize)
      guard expanded.first != MessageType.compressed.rawValue else { throw .nestedTooDeep }
      return try decodeMessage(expanded)
    case .pushPull:
      var reader = PushPullReader()
      var count = 0
      return try reader.read(body.span.bytes, consumed: &count).map(StreamMessage.pushPull)
    case .ping, .ack:
      switch try Message(type: type, body.span.bytes) {
      case .ping(let ping): return .ping(ping)
      case .ack(let sequenceNumber, _): return .ack(sequenceNumber: sequenceNumber)
      case .indirectPing, .nack, .suspect, .alive, .dead, .user: return nil
      }
    case .user:
      var reader = MessagePackReader(body.span.bytes)
      let length = try Self.readValue(forKey: "UserMsgLen", &reader) { reader throws(WireError) in
        try reader.readInteger(as: Int.self)
      }
      guard let length, length >= 0 else { throw .malformed }
      return skipUserBytes(body.count - reader.offset, remaining: length)
    case .error:
      var reader = MessagePackReader(body.span.bytes)
      let text = try Self.readValue(forKey: "Error", &reader) { reader throws(WireError) in
        try reader.readString(limit: 4096)
      }
      return .error(text ?? "")
    case .indirectPing, .suspect, .alive, .dead, .compound, .encrypted, .nack, .checksum, .label:
      throw .unexpectedType(type.rawValue)
    }
  }

  /// Reads a map and returns the value of one key, or nil if the key is missing.
  private static func readValue<Value>(
    forKey wanted: String, _ reader: inout MessagePackReader,
    _ read: (inout MessagePackReader) throws(WireError) -> Value
  ) throws(WireError) -> Value? {
    var value: Value?
    for _ in 0..<(try reader.readMapHeader()) {
      if try reader.readKey() == wanted {
        value = try read(&reader)
      } else {
        try reader.skipValue()
      }
    }
    return value
  }
}
