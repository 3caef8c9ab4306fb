/// The sender of a ping. The ack is sent to this address.
package struct PingOrigin: Hashable, Sendable {
  package var address: MemberAddress
  package var node: String
}

/// Asks a member for an ``Message/ack(sequenceNumber:payload:)``.
///
/// The MessagePack keys are `Node` and `SeqNo`. Newer members add `SourceAddr`, `SourceNode` and `SourcePort`. `Node`
/// names the receiver. Unless it is empty, a member with a different name drops the ping.
package struct Ping: Hashable, Sendable {
  package var sequenceNumber: UInt32
  package var node: String
  package var origin: PingOrigin?
}

extension Ping {
  init(reading reader: inout MessagePackReader) throws(WireError) {
    self.init(sequenceNumber: 0, node: "", origin: nil)
    var source = OriginFields()
    for _ in 0..<(try reader.readMapHeader()) {
      switch try reader.readKey() {
      case "Node": node = try reader.readString(limit: Limits.maximumNodeNameLength)
      case "SeqNo": sequenceNumber = try reader.readInteger()
      case let key: try source.read(key, &reader)
      }
    }
    origin = source.origin
  }

  func encode(into bytes: inout [UInt8]) {
    bytes.appendMapHeader(count: origin == nil ? 2 : 5)
    bytes.append(key: "Node", text: node)
    bytes.append(key: "SeqNo", unsigned: sequenceNumber)
    origin?.encode(into: &bytes)
  }
}

/// Asks a third member to ping a target that did not respond to a direct ping.
///
/// MessagePack keys: `Nack` (whether to send a ``Message/nack(sequenceNumber:)`` if the target does not respond),
/// `Node`, `Port` (0 means the receiver's own port), `SeqNo`, the three source fields of ``Ping``, and `Target`.
package struct IndirectPing: Hashable, Sendable {
  package var sequenceNumber: UInt32
  package var target: MemberAddress
  package var node: String
  package var wantsNack: Bool
  package var origin: PingOrigin?
}

extension IndirectPing {
  init(reading reader: inout MessagePackReader) throws(WireError) {
    var target: [UInt8]?
    var port: UInt16 = 0
    var sequenceNumber: UInt32 = 0
    var node = ""
    var wantsNack = false
    var source = OriginFields()
    for _ in 0..<(try reader.readMapHeader()) {
      switch try reader.readKey() {
      case "Nack": wantsNack = try reader.readBool()
      case "Node": node = try reader.readString(limit: Limits.maximumNodeNameLength)
      case "Port": port = try reader.readInteger()
      case "SeqNo": sequenceNumber = try reader.readInteger()
      case "Target": target = try reader.readRaw(limit: 16)
      case let key: try source.read(key, &reader)
      }
    }
    guard let target = MemberAddress(bytes: target ?? [], port: port) else { throw .malformed }
    self.init(
      sequenceNumber: sequenceNumber, target: target, node: node, wantsNack: wantsNack,
      origin: source.origin)
  }

  func encode(into bytes: inout [UInt8]) {
    bytes.appendMapHeader(count: origin == nil ? 5 : 8)
    bytes.append(key: "Nack", boolean: wantsNack)
    bytes.append(key: "Node", text: node)
    bytes.append(key: "Port", unsigned: UInt32(target.port))
    bytes.append(key: "SeqNo", unsigned: sequenceNumber)
    origin?.encode(into: &bytes)
    bytes.append(key: "Target", raw: target.bytes)
  }
}

extension PingOrigin {
  fileprivate func encode(into bytes: inout [UInt8]) {
    bytes.append(key: "SourceAddr", raw: address.bytes)
    bytes.append(key: "SourceNode", text: node)
    bytes.append(key: "SourcePort", unsigned: UInt32(address.port))
  }
}

/// Collects the `Source…` fields while a message is being decoded.
private struct OriginFields {
  private var address: [UInt8] = []
  private var port: UInt16 = 0
  private var node = ""

  /// Reads the value of a source field, or skips the value of an unknown field.
  mutating func read(_ key: String, _ reader: inout MessagePackReader) throws(WireError) {
    switch key {
    case "SourceAddr": address = try reader.readRaw(limit: 16) ?? []
    case "SourceNode": node = try reader.readString(limit: Limits.maximumNodeNameLength)
    case "SourcePort": port = try reader.readInteger()
    default: try reader.skipValue()
    }
  }

  /// The origin, or nil if the fields contain no usable address. The ack then goes to the sender of the datagram.
  var origin: PingOrigin? {
    guard port > 0 else { return nil }
    return MemberAddress(bytes: address, port: port).map { PingOrigin(address: $0, node: node) }
  }
}
