import NetworkAddresses

/// A message that is sent in a datagram.
package enum Message: Hashable, Sendable {
  case ping(Ping)
  case indirectPing(IndirectPing)
  /// The response to a ping. MessagePack keys: `Payload`, `SeqNo`.
  case ack(sequenceNumber: UInt32, payload: [UInt8]?)
  /// The response to an indirect ping whose target did not respond. MessagePack keys: `SeqNo`.
  case nack(sequenceNumber: UInt32)
  case suspect(Accusation)
  case alive(Alive)
  case dead(Accusation)
  /// An application-defined message. This implementation neither sends nor forwards these.
  case user([UInt8])

  static func ack(sequenceNumber: UInt32) -> Message {
    .ack(sequenceNumber: sequenceNumber, payload: nil)
  }

  /// Decodes the body that follows the type byte. Like other implementations, it ignores trailing bytes.
  init(type: MessageType, _ body: RawSpan) throws(WireError) {
    var reader = MessagePackReader(body)
    switch type {
    case .ping: self = .ping(try Ping(reading: &reader))
    case .indirectPing: self = .indirectPing(try IndirectPing(reading: &reader))
    case .ack:
      let (sequenceNumber, payload) = try Self.readAckFields(&reader)
      self = .ack(sequenceNumber: sequenceNumber, payload: payload)
    case .nack: self = .nack(sequenceNumber: try Self.readAckFields(&reader).sequenceNumber)
    case .suspect: self = .suspect(try Accusation(reading: &reader))
    case .alive: self = .alive(try Alive(reading: &reader))
    case .dead: self = .dead(try Accusation(reading: &reader))
    case .user: self = .user(try reader.readBytes(count: body.byteCount))
    case .pushPull, .compound, .compressed, .encrypted, .checksum, .error, .label:
      throw .unexpectedType(type.rawValue)
    }
  }

  private static func readAckFields(
    _ reader: inout MessagePackReader
  ) throws(WireError) -> (sequenceNumber: UInt32, payload: [UInt8]?) {
    var sequenceNumber: UInt32 = 0
    var payload: [UInt8]?
    for _ in 0..<(try reader.readMapHeader()) {
      switch try reader.readKey() {
      case "Payload": payload = try reader.readRaw()
      case "SeqNo": sequenceNumber = try reader.readInteger()
      default: try reader.skipValue()
      }
    }
    return (sequenceNumber, payload)
  }

  var type: MessageType {
    switch self {
    case .ping: .ping
    case .indirectPing: .indirectPing
    case .ack: .ack
    case .nack: .nack
    case .suspect: .suspect
    case .alive: .alive
    case .dead: .dead
    case .user: .user
    }
  }

  /// The encoded message, which consists of the type byte and the body.
  var encoded: [UInt8] {
    var bytes = [type.rawValue]
    switch self {
    case .ping(let ping): ping.encode(into: &bytes)
    case .indirectPing(let ping): ping.encode(into: &bytes)
    case .ack(let sequenceNumber, let payload):
      bytes.appendMapHeader(count: 2)
      bytes.append(key: "Payload", raw: payload)
      bytes.append(key: "SeqNo", unsigned: sequenceNumber)
    case .nack(let sequenceNumber):
      bytes.appendMapHeader(count: 1)
      bytes.append(key: "SeqNo", unsigned: sequenceNumber)
    case .suspect(let accusation), .dead(let accusation): accusation.encode(into: &bytes)
    case .alive(let alive): alive.encode(into: &bytes)
    case .user(let payload): bytes.append(contentsOf: payload)
    }
    return bytes
  }
}

/// A message in a compressed wrapper. MessagePack keys: `Algo` (0, LZW), `Buf`.
enum CompressedMessage {
  static func encode(_ message: [UInt8]) -> [UInt8] {
    let buffer = LZW.compress(message)
    var bytes = [MessageType.compressed.rawValue]
    bytes.appendMapHeader(count: 2)
    bytes.append(key: "Algo", unsigned: 0)
    bytes.append(key: "Buf", raw: buffer)
    return bytes
  }

  /// Decodes the body that follows the type byte and decompresses it to at most `limit` bytes.
  ///
  /// Only the two known keys are allowed, so that decoding an incomplete stream fails early and cheaply.
  static func decode(_ body: RawSpan, limit: Int) throws(WireError) -> [UInt8] {
    var reader = MessagePackReader(body)
    var algorithm: UInt8 = 0
    var buffer: [UInt8]?
    guard try reader.readMapHeader() == 2 else { throw .malformed }
    for _ in 0..<2 {
      switch try reader.readKey() {
      case "Algo": algorithm = try reader.readInteger()
      case "Buf" where buffer == nil: buffer = try reader.readRaw(limit: limit)
      default: throw .malformed
      }
    }
    guard algorithm == 0, let buffer else { throw .malformed }
    do throws(WireError) {
      return try LZW.decompress(buffer, limit: limit)
    } catch .truncated {
      // The whole buffer has arrived, so truncated LZW data means that the message is malformed.
      throw .malformed
    }
  }
}

/// A container for several messages. It consists of the type byte, the number of parts (u8), the length of each part
/// (u16), and then the parts.
enum CompoundMessage {
  /// The overhead in bytes per part and per compound message.
  static let partOverhead = 2
  static let headerOverhead = 2
  static let maximumPartCount = Int(UInt8.max)

  /// Encodes at most 255 parts of at most 65,535 bytes each.
  static func encode(_ parts: [[UInt8]]) -> [UInt8] {
    var bytes = [MessageType.compound.rawValue, UInt8(truncatingIfNeeded: parts.count)]
    for part in parts { bytes.append(bigEndian: UInt16(truncatingIfNeeded: part.count)) }
    for part in parts { bytes.append(contentsOf: part) }
    return bytes
  }

  /// Decodes the body that follows the type byte. Truncated parts are dropped.
  static func decode(_ body: ArraySlice<UInt8>) throws(WireError) -> [ArraySlice<UInt8>] {
    guard let count = body.first.map(Int.init) else { throw .truncated }
    let lengths = body.dropFirst()
    guard lengths.count >= 2 * count else { throw .truncated }
    var parts: [ArraySlice<UInt8>] = []
    var rest = lengths.dropFirst(2 * count)
    for index in 0..<count {
      let offset = lengths.startIndex + 2 * index
      let length = Int(lengths[offset]) << 8 | Int(lengths[offset + 1])
      guard length <= rest.count else { break }
      parts.append(rest.prefix(length))
      rest = rest.dropFirst(length)
    }
    return parts
  }
}
