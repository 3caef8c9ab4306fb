import Membership
import NIOCore

/// The TCP connections of a member, and their limits.
///
/// The state machine limits the number and duration of inbound connections. This table limits the connections per host
/// and the total memory of incomplete messages.
///
/// The caller closes connections, because closing a channel calls back synchronously.
struct StreamTable {
  /// The maximum number of inbound connections from one host.
  static let maximumConnectionsPerHost = 16
  /// The maximum number of bytes received on all open inbound connections combined.
  static let maximumInboundBytes = 16 << 20

  private struct Entry {
    var channel: any Channel
    /// The remote address of an inbound connection.
    var host: String?
    var bytesReceived = 0
    var isFinishing = false
    var isInputClosed = false
  }

  private var entries: [StreamID: Entry] = [:]
  private var connectionCountsByHost: [String: Int] = [:]
  private var inboundByteCount = 0

  var count: Int { entries.count }

  func canAccept(from host: String) -> Bool {
    connectionCountsByHost[host, default: 0] < Self.maximumConnectionsPerHost
  }

  /// Adds a connection.
  ///
  /// - Parameter host: The host that opened the connection, or nil for an outbound connection.
  mutating func add(_ id: StreamID, _ channel: any Channel, from host: String?) {
    entries[id] = Entry(channel: channel, host: host)
    if let host { connectionCountsByHost[host, default: 0] += 1 }
  }

  /// Counts received bytes. Returns false if the limit is exceeded, in which case the caller must close the connection.
  mutating func recordReceivedBytes(_ count: Int, on id: StreamID) -> Bool {
    guard let entry = entries[id], entry.host != nil else { return true }
    entries[id]?.bytesReceived += count
    inboundByteCount += count
    return inboundByteCount <= Self.maximumInboundBytes
  }

  /// Records that the peer has finished sending. Returns the channel to close, or nil while a response is being
  /// written.
  mutating func inputClosed(_ id: StreamID) -> (any Channel)? {
    entries[id]?.isInputClosed = true
    guard let entry = entries[id], !entry.isFinishing else { return nil }
    return entry.channel
  }

  /// Records that the final response is being sent. Returns the channel and the close mode to use afterward.
  ///
  /// While the peer is still sending, only the output is closed. A full close could reset the connection before the
  /// peer has read the response.
  mutating func finish(_ id: StreamID) -> (channel: any Channel, closing: CloseMode)? {
    entries[id]?.isFinishing = true
    return entries[id].map { ($0.channel, $0.isInputClosed ? .all : .output) }
  }

  mutating func remove(_ id: StreamID) -> (any Channel)? {
    guard let entry = entries.removeValue(forKey: id) else { return nil }
    if let host = entry.host {
      inboundByteCount -= entry.bytesReceived
      let left = connectionCountsByHost[host, default: 1] - 1
      connectionCountsByHost[host] = left > 0 ? left : nil
    }
    return entry.channel
  }

  mutating func removeAll() -> [any Channel] {
    defer { self = StreamTable() }
    return entries.values.map(\.channel)
  }
}
