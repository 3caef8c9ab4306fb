/// The open connections of a server, grouped by client.
///
/// A new connection is never rejected, because it may carry a kubelet probe or a webhook call. Instead, a client
/// that exceeds the per-client limit loses its oldest connection. If the total limit is exceeded, the client with
/// the most connections loses its oldest one.
struct ConnectionTable: Sendable {
  /// The network address of a client.
  typealias Client = String

  private let limits: ConnectionLimits
  /// The connection IDs of each client, oldest first.
  private var connectionIDsByClient: [Client: [UInt64]] = [:]
  private(set) var count = 0
  private var lastConnectionID: UInt64 = 0

  init(_ limits: ConnectionLimits) { self.limits = limits }

  /// Adds a connection and returns its ID. If another connection was evicted to make room, the caller must close
  /// the connection identified by `evictedID`.
  mutating func add(from client: Client) -> (id: UInt64, evictedID: UInt64?) {
    lastConnectionID += 1
    connectionIDsByClient[client, default: []].append(lastConnectionID)
    count += 1
    let clientConnections = connectionIDsByClient[client] ?? []
    if clientConnections.count > limits.perClient {
      return (lastConnectionID, evictOldest(of: client))
    }
    guard count > limits.total else { return (lastConnectionID, nil) }
    let busiest = connectionIDsByClient.max {
      ($0.value.count, $1.value.first ?? 0) < ($1.value.count, $0.value.first ?? 0)
    }
    return (lastConnectionID, busiest.flatMap { evictOldest(of: $0.key) })
  }

  private mutating func evictOldest(of client: Client) -> UInt64? {
    let first = connectionIDsByClient[client]?.first
    if let first { remove(first, from: client) }
    return first
  }

  /// Removes a closed connection.
  mutating func remove(_ id: UInt64, from client: Client) {
    guard let index = connectionIDsByClient[client]?.firstIndex(of: id) else { return }
    connectionIDsByClient[client]?.remove(at: index)
    if connectionIDsByClient[client]?.isEmpty == true { connectionIDsByClient[client] = nil }
    count -= 1
  }
}

/// A server's connection limits and idle timeout.
package struct ConnectionLimits: Sendable, Hashable {
  package var total: Int
  /// The maximum number of connections from one IP address.
  package var perClient: Int
  /// The idle timeout. It also limits how long a client may take to send a request head or read a response.
  package var idleTimeout: Duration

  package init(total: Int, perClient: Int, idleTimeout: Duration) {
    self.total = total
    self.perClient = perClient
    self.idleTimeout = idleTimeout
  }

  /// Returns these limits, reduced if necessary so that connections use at most a quarter of the process's file
  /// descriptors.
  func scaled(toDescriptorLimit descriptorLimit: Int) -> ConnectionLimits {
    var limits = self
    limits.total = max(4, min(total, descriptorLimit / 4))
    limits.perClient = max(2, min(perClient, limits.total / 2))
    return limits
  }

  /// The limits for metrics and health endpoints. Closing idle connections is safe, because Prometheus reconnects.
  package static let monitoring = ConnectionLimits(
    total: 128, perClient: 32, idleTimeout: .seconds(60))
}
