internal import KubernetesAPI

/// The number of requests that a client started, and how many of them received no response.
struct RequestCounts: Sendable, Hashable {
  var attempts: Int64 = 0
  /// The number of requests that failed to connect because no node owned the address.
  var failedToConnect: Int64 = 0
  /// The number of requests that were in flight when the address moved. Their connection state remains on the old
  /// node, so they fail no matter how fast the failover is.
  var interrupted: Int64 = 0

  var text: String {
    "\(attempts) requests, \(failedToConnect) failed to connect, \(interrupted) interrupted"
  }

  var json: JSONValue {
    [
      "attempts": .integer(attempts), "lost": .integer(failedToConnect),
      "broken": .integer(interrupted),
    ]
  }
}
