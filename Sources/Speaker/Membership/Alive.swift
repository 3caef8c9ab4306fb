/// The message that a member sends to announce that it is alive. All other members forward the message.
///
/// MessagePack keys: `Addr`, `Incarnation`, `Meta`, `Node`, `Port`, `Vsn`.
package struct Alive: Hashable, Sendable {
  package var incarnation: UInt32
  package var node: String
  package var address: MemberAddress
  /// The member's metadata, at most ``Limits/maximumMetadataSize`` bytes. A member without metadata may send either nil
  /// or an empty value.
  package var metadata: [UInt8]?
  package var versions: ProtocolVersions?
}

extension Alive {
  init(reading reader: inout MessagePackReader) throws(WireError) {
    var address: [UInt8] = []
    var port: UInt16 = 0
    var incarnation: UInt32 = 0
    var node = ""
    var metadata: [UInt8]?
    var versions: ProtocolVersions?
    for _ in 0..<(try reader.readMapHeader()) {
      switch try reader.readKey() {
      case "Addr": address = try reader.readRaw(limit: 16) ?? []
      case "Incarnation": incarnation = try reader.readInteger()
      case "Meta": metadata = try reader.readRaw(limit: Limits.maximumMetadataSize)
      case "Node": node = try reader.readString(limit: Limits.maximumNodeNameLength)
      case "Port": port = try reader.readInteger()
      case "Vsn": versions = try ProtocolVersions(reading: &reader)
      default: try reader.skipValue()
      }
    }
    guard let address = MemberAddress(bytes: address, port: port), !node.isEmpty else {
      throw .malformed
    }
    self.init(
      incarnation: incarnation, node: node, address: address, metadata: metadata,
      versions: versions)
  }

  /// Appends the MessagePack encoding.
  ///
  /// - Parameter state: If not nil, encodes a row of a ``PushPull``, which adds `State` and renames `Node` to `Name`.
  func encode(into bytes: inout [UInt8], pushPullState state: MemberState? = nil) {
    bytes.appendMapHeader(count: state == nil ? 6 : 7)
    bytes.append(key: "Addr", raw: address.bytes)
    bytes.append(key: "Incarnation", unsigned: incarnation)
    bytes.append(key: "Meta", raw: metadata)
    bytes.append(key: state == nil ? "Node" : "Name", text: node)
    bytes.append(key: "Port", unsigned: UInt32(address.port))
    if let state {
      bytes.append(key: "State", signed: state.rawValue)
    }
    bytes.append(key: "Vsn", raw: versions?.bytes)
  }
}
