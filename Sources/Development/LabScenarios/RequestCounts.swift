internal import KubernetesAPI

/// The number of requests that a client started, and how many of them received no response.
struct RequestCounts: Sendable, Hashable {
  var attempts: Int64 = 0
  /// The requests whose connection no node accepted, because the address had no owner.
  var failedToConnect: Int64 = 0
  /// The requests whose connection was open when the address moved. The connection state remains on the old node, so
  /// the connection breaks no matter how fast the failover is.
  var interrupted: Int64 = 0

  static func += (left: inout RequestCounts, right: RequestCounts) {
    left.attempts += right.attempts
    left.failedToConnect += right.failedToConnect
    left.interrupted += right.interrupted
  }

  var lossText: String { "\(failedToConnect) failed to connect, \(interrupted) interrupted" }
  var text: String { "\(attempts) requests, \(lossText)" }

  var json: JSONValue {
    [
      "attempts": .integer(attempts), "lost": .integer(failedToConnect),
      "broken": .integer(interrupted),
    ]
  }
}

extension [RequestCounts] {
  var total: RequestCounts { reduce(into: RequestCounts(), +=) }
}
