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
    // The number of prefixes that the peer has announced.
    .init("received", column: "RECEIVED", appearsInJSON: true) {
      $0.counterValue($0.counters.receivedAnnouncements - $0.counters.receivedWithdrawals)
    },
    // The number of times that the session was lost.
    .init("flaps", column: "FLAPS") {
      $0.counterValue($0.sessionCount - ($0.state == .established ? 1 : 0))
    },
  ]

  /// This field's key in the `details` of a speaker's response. Keys may be added but never renamed.
  package let key: String
  package let column: String
  /// Whether `metallb peers -o json` also prints the field, under ``key``.
  package let appearsInJSON: Bool
  private let value: @Sendable (PeerStatus) -> JSONValue?

  /// - Parameter value: Returns the field's value, or nil if it is unknown.
  private init(
    _ key: String, column: String, appearsInJSON: Bool = false,
    value: @escaping @Sendable (PeerStatus) -> JSONValue?
  ) {
    self.key = key
    self.column = column
    self.appearsInJSON = appearsInJSON
    self.value = value
  }

  /// Returns a JSON object that maps the key of each known field to its value.
  package static func values(of status: PeerStatus) -> JSONValue {
    .object(JSONObject(all.compactMap { detail in detail.value(status).map { (detail.key, $0) } }))
  }
}

extension PeerStatus {
  /// Wraps a number derived from the counters. Returns nil for an FRR session, whose counters are not available to the
  /// speaker.
  fileprivate func counterValue(_ number: Int) -> JSONValue? {
    hasCounters ? .integer(Int64(max(0, number))) : nil
  }
}
