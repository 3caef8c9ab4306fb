package import BGP
package import KubernetesAPI

/// A BGP session field that speakers report and `metallb peers -o wide` prints.
package struct SessionDetail: Sendable {
  /// All fields, in column order. To add a session field, add an entry here.
  package static let all: [SessionDetail] = [
    // The negotiated hold time, in seconds.
    .init("holdTime", column: "HOLD") {
      $0.negotiated.map { .integer($0.holdTime.components.seconds) }
    },
    // The number of times that the session was lost.
    .init("flaps", column: "FLAPS") {
      $0.counterValue($0.sessionCount - ($0.state == .established ? 1 : 0))
    },
  ]

  /// The key of the longest time that the router needs to detect a dead node. Every table of sessions shows it.
  package static let detectionTimeKey = "detectionTime"

  /// This field's key in the `details` of a speaker's response. Keys may be added but never renamed.
  package let key: String
  package let column: String
  private let value: @Sendable (PeerStatus) -> JSONValue?

  /// - Parameter value: Returns the field's value, or nil if it is unknown.
  private init(
    _ key: String, column: String,
    value: @escaping @Sendable (PeerStatus) -> JSONValue?
  ) {
    self.key = key
    self.column = column
    self.value = value
  }

  /// Returns a JSON object that maps the key of each known field to its value.
  ///
  /// - Parameter bfdDetectionTime: The router's BFD detection time, or nil unless BFD is up.
  package static func values(of status: PeerStatus, bfdDetectionTime: Duration? = nil) -> JSONValue
  {
    var values = JSONValue.object(
      JSONObject(all.compactMap { detail in detail.value(status).map { (detail.key, $0) } }))
    if let holdTime = status.negotiated?.holdTime {
      values[detectionTimeKey] = .string(detectionTime(holdTime: holdTime, bfd: bfdDetectionTime))
    }
    return values
  }

  /// Returns the shorter of the enabled timers as text, such as `900ms`, or `never` if there is none.
  package static func detectionTime(holdTime: Duration, bfd: Duration?) -> String {
    [holdTime, bfd ?? .zero].filter { $0 > .zero }.min()?.goDurationString ?? "never"
  }
}

extension PeerStatus {
  /// Wraps a number derived from the counters. Returns nil for an FRR session, whose counters are not available to the
  /// speaker.
  fileprivate func counterValue(_ number: Int) -> JSONValue? {
    hasCounters ? .integer(Int64(max(0, number))) : nil
  }
}
