/// The body of a `suspect` or `dead` message, which reports that a member is unresponsive.
///
/// A member that reports itself as dead is leaving gracefully. MessagePack keys: `From`, `Incarnation`, `Node`.
package struct Accusation: Hashable, Sendable {
  package var incarnation: UInt32
  package var node: String
  package var accuser: String
}

extension Accusation {
  init(reading reader: inout MessagePackReader) throws(WireError) {
    self.init(incarnation: 0, node: "", accuser: "")
    for _ in 0..<(try reader.readMapHeader()) {
      switch try reader.readKey() {
      case "From": accuser = try reader.readString(limit: Limits.maximumNodeNameLength)
      case "Incarnation": incarnation = try reader.readInteger()
      case "Node": node = try reader.readString(limit: Limits.maximumNodeNameLength)
      default: try reader.skipValue()
      }
    }
    guard !node.isEmpty else { throw .malformed }
  }

  func encode(into bytes: inout [UInt8]) {
    bytes.appendMapHeader(count: 3)
    bytes.append(key: "From", text: accuser)
    bytes.append(key: "Incarnation", unsigned: incarnation)
    bytes.append(key: "Node", text: node)
  }
}
