/// The time for which new connections fail after a node has crashed.
package struct FailoverForecast: Sendable, Hashable {
  /// The step that takes longest. The raw values appear in JSON output and in metrics.
  package enum Limit: String, Sendable, Hashable, CaseIterable {
    /// The speakers have to detect the crash.
    case detection
    /// Kubernetes has to detect the crash, and remove the node's Pods from the endpoints.
    case endpoints
    /// A Pod with a UDP or SCTP port stays ready while its node may still return.
    case patience
    /// A router's hold timer has to expire.
    case holdTime
    /// A router's BFD timer has to expire.
    case bfd
    /// No other node can take over.
    case singleNode
    case unknown
  }

  /// An upper bound, or nil if the time is unknown or has no bound.
  package let seconds: Int?
  package let limit: Limit
  /// The reason for the time, as a clause that follows "because".
  package let cause: String
  /// The one change that would shorten the time, as an instruction.
  package let remedy: String?

  package init(seconds: Int?, _ limit: Limit, because cause: String, remedy: String? = nil) {
    (self.seconds, self.limit, self.cause, self.remedy) = (seconds, limit, cause, remedy)
  }

  /// Whether the time is known, and short enough that most clients only retry.
  package var isFast: Bool { seconds.map { $0 <= 10 } ?? false }

  /// Describes the forecast, such as `up to 91 s, because peer router has no BFD; to shorten it, enable BFD`.
  package var text: String {
    let time =
      seconds.map { "up to \($0) s" } ?? (limit == .unknown ? "unknown" : "minutes or longer")
    return "\(time), because \(cause)" + (remedy.map { "; to shorten it, \($0)" } ?? "")
  }
}

extension [FailoverForecast?] {
  /// The forecast of the step that ends last. A step without a bound outlasts an unknown one, and that outlasts the others.
  package var slowest: FailoverForecast? {
    func rank(_ forecast: FailoverForecast) -> Int {
      forecast.seconds ?? (forecast.limit == .unknown ? .max - 1 : .max)
    }
    return compactMap(\.self).max { rank($0) < rank($1) }
  }
}
