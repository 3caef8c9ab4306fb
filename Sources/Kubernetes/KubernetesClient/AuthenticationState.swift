/// Tracks whether the API server has stopped accepting a client's credentials.
///
/// This happens when the ServiceAccount of a running Pod is deleted or recreated. Occasional 401 responses are normal,
/// for example when a token is rotated.
struct AuthenticationState: Sendable {
  /// How long 401 responses must persist before the client reports an authentication failure.
  static let gracePeriod = Duration.seconds(30)

  private var firstRejectionTime: ContinuousClock.Instant?
  private(set) var hasFailed = false

  mutating func record(status: Int, at now: ContinuousClock.Instant) {
    // A server error can come from a proxy, so it does not show whether the credentials are valid.
    guard status < 500 else { return }
    guard status == 401 else {
      self = Self()
      return
    }
    let first = firstRejectionTime ?? now
    firstRejectionTime = first
    hasFailed = first.duration(to: now) >= Self.gracePeriod
  }
}
