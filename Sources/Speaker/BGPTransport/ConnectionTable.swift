import BGP
import NIOCore

/// All connections, including those that are being opened or closed.
struct ConnectionTable {
  private struct Entry {
    var channel: any Channel
    /// Whether the state machine has closed the connection.
    var isClosing = false
  }

  private var entries: [ConnectionID: Entry] = [:]

  var isEmpty: Bool { entries.isEmpty }

  /// The channel of a connection, or nil if the connection is unknown or is being closed.
  subscript(id: ConnectionID) -> (any Channel)? {
    entries[id].flatMap { $0.isClosing ? nil : $0.channel }
  }

  /// The connections that are not being closed.
  var openConnections: [(id: ConnectionID, channel: any Channel)] {
    entries.filter { !$0.value.isClosing }.map { ($0.key, $0.value.channel) }
  }

  mutating func add(_ id: ConnectionID, _ channel: any Channel) {
    entries[id] = Entry(channel: channel)
  }

  mutating func beginClosing(_ id: ConnectionID) -> (any Channel)? {
    defer { entries[id]?.isClosing = true }
    return self[id]
  }

  /// Removes a closed connection and returns whether to notify the state machine. No notification is needed if the
  /// state machine requested the close.
  mutating func remove(_ id: ConnectionID) -> Bool {
    entries.removeValue(forKey: id).map { !$0.isClosing } ?? false
  }

  mutating func removeAll() -> [any Channel] {
    defer { entries = [:] }
    return entries.values.map(\.channel)
  }
}
