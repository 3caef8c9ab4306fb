/// The sender's complete member table, sent over a stream. The receiver responds with its own table.
///
/// The encoding is a map with `Join`, `Nodes` (the row count) and `UserStateLen`, then one map per ``Row``, then the
/// application's state, which this implementation does not use.
package struct PushPull: Hashable, Sendable {
  /// Whether the sender is joining the cluster.
  package var isJoin: Bool
  package var rows: [Row]
  package var userState: [UInt8] = []

  /// One member and its state. MessagePack keys: `Addr`, `Incarnation`, `Meta`, `Name`, `Port`, `State`, `Vsn`.
  package struct Row: Hashable, Sendable {
    package var alive: Alive
    package var state: MemberState
  }

  func encode(into bytes: inout [UInt8]) {
    bytes.appendMapHeader(count: 3)
    bytes.append(key: "Join", boolean: isJoin)
    bytes.append(key: "Nodes", signed: rows.count)
    bytes.append(key: "UserStateLen", signed: userState.count)
    for row in rows { row.alive.encode(into: &bytes, pushPullState: row.state) }
    bytes.append(contentsOf: userState)
  }
}

extension PushPull.Row {
  /// Decodes a row. Returns nil if the row is well formed but unusable, for example because it has no address. The
  /// caller can still decode the remaining rows.
  init?(reading reader: inout MessagePackReader) throws(WireError) {
    var address: [UInt8]?
    var port: UInt16 = 0
    var incarnation: UInt32 = 0
    var name = ""
    var metadata: [UInt8]?
    var state: MemberState?
    var versions: ProtocolVersions?
    for _ in 0..<(try reader.readMapHeader()) {
      switch try reader.readKey() {
      case "Addr": address = try reader.readRaw()
      case "Incarnation": incarnation = try reader.readInteger()
      case "Meta": metadata = try reader.readRaw()
      case "Name": name = try reader.readString(limit: Limits.maximumNodeNameLength)
      case "Port": port = try reader.readInteger()
      case "State": state = MemberState(rawValue: try reader.readInteger(as: Int.self))
      case "Vsn": versions = try ProtocolVersions(reading: &reader)
      default: try reader.skipValue()
      }
    }
    guard let address = MemberAddress(bytes: address ?? [], port: port), let state, !name.isEmpty,
      metadata?.count ?? 0 <= Limits.maximumMetadataSize
    else { return nil }
    alive = Alive(
      incarnation: incarnation, node: name, address: address, metadata: metadata, versions: versions
    )
    self.state = state
  }
}

/// Decodes a table incrementally as its bytes arrive, without decoding a complete row twice.
struct PushPullReader {
  private struct Header {
    var isJoin = false
    var rowCount = 0
    var userStateLength = 0
  }

  private var header: Header?
  private var decodedRowCount = 0
  private var rows: [PushPull.Row] = []

  /// Decodes all complete items at the start of `bytes` and sets `consumed` to their length. Returns the table once it
  /// is complete.
  mutating func read(_ bytes: RawSpan, consumed: inout Int) throws(WireError) -> PushPull? {
    var reader = MessagePackReader(bytes)
    consumed = 0
    do throws(WireError) {
      if header == nil { header = try readHeader(&reader) }
      guard let header else { return nil }
      consumed = reader.offset
      while decodedRowCount < header.rowCount {
        if let row = try PushPull.Row(reading: &reader) { rows.append(row) }
        decodedRowCount += 1
        consumed = reader.offset
      }
      let userState = try reader.readBytes(count: header.userStateLength)
      consumed = reader.offset
      return PushPull(isJoin: header.isJoin, rows: rows, userState: userState)
    } catch .truncated {
      // An incomplete row is parsed again whenever more bytes arrive, so limit its size.
      guard
        decodedRowCount == header?.rowCount || bytes.byteCount - consumed <= Limits.maximumRowSize
      else {
        throw .tooLarge(limit: Limits.maximumRowSize)
      }
      return nil
    }
  }

  private func readHeader(_ reader: inout MessagePackReader) throws(WireError) -> Header {
    var header = Header()
    for _ in 0..<(try reader.readMapHeader()) {
      switch try reader.readKey() {
      case "Join": header.isJoin = try reader.readBool()
      case "Nodes": header.rowCount = try reader.readInteger()
      case "UserStateLen": header.userStateLength = try reader.readInteger()
      default: try reader.skipValue()
      }
    }
    guard header.rowCount >= 0, header.userStateLength >= 0 else { throw .malformed }
    guard header.userStateLength <= Limits.maximumStreamMessageSize else {
      throw .tooLarge(limit: Limits.maximumStreamMessageSize)
    }
    return header
  }
}
