import LinuxNetwork

/// Limits the work that netlink notifications cause, so that neither a burst of new Pods nor a flapping interface keeps
/// the speaker busy.
///
/// Each turn of reading notifications has a cost, which is paid off as time passes. Notifications are read immediately
/// until the unpaid cost exceeds an allowance. After that, they wait in the kernel between turns.
struct NotificationThrottle {
  /// The cost of publishing new interfaces, which makes the speaker reconcile its Services and update its peers.
  private static let publicationCost = Duration.milliseconds(500)
  /// The cost of each second that a turn takes. A long burst gets a tenth of the thread's time.
  private static let timeCostFactor = 10
  private static let allowance = Duration.seconds(10)
  /// The longest pause, and so the longest additional time to notice that an interface has lost its carrier.
  static let maximumPause = Duration.milliseconds(500)

  private var paidOffTime: ContinuousClock.Instant?

  /// Records a turn that has just ended. Returns the time of the next turn, or nil if it need not wait.
  mutating func recordTurn(
    duration: Duration, didPublish: Bool, now: ContinuousClock.Instant
  ) -> ContinuousClock.Instant? {
    let cost = duration * Self.timeCostFactor + (didPublish ? Self.publicationCost : .zero)
    let debt = max(.zero, (paidOffTime ?? now) - now) + cost
    let pause = min(debt - Self.allowance, Self.maximumPause)
    paidOffTime = now + Self.allowance + pause
    return pause > .zero ? now + pause : nil
  }
}

extension [InterfaceTable.Change] {
  /// Returns the last change of each interface. If the interface was without carrier in between, the last such change
  /// is also kept, so that its addresses are announced again.
  func coalesced() -> Self {
    var lastChanges: [Int32: Int] = [:]
    var lastOutages: [Int32: Int] = [:]
    for (position, change) in enumerated() {
      lastChanges[change.index] = position
      if case .updated(let interface) = change, interface.flags.contains(.running) { continue }
      lastOutages[change.index] = position
    }
    return Set(lastChanges.values).union(lastOutages.values).sorted().map { self[$0] }
  }
}
